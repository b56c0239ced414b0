package retention

import (
	"github.com/elasticcode/flow/internal/partition/apply"
	"github.com/elasticcode/flow/internal/partition/state/dead"
	"github.com/elasticcode/flow/internal/partition/values"
)

// PutLetter adds a letter.
func PutLetter(ctx *apply.Context, l dead.Letter) {
	dead.Put(ctx.Tx, l)
	ctx.Partition.Dead++
}

// DropLetter takes a letter away, if it was not sent again or dropped before.
func DropLetter(ctx *apply.Context, l dead.Letter) {
	if dead.Has(ctx.Tx, l) {
		values.DropNames(ctx, dead.EditedTo(ctx.Tx, l))
		dead.Drop(ctx.Tx, l)
		ctx.Partition.Dead--
	}
}
