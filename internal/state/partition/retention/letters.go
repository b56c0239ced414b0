package retention

import (
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/state/dead"
	"github.com/elasticcode/flow/internal/state/partition/values"
)

// PutLetter adds a dead letter.
func PutLetter(ctx *apply.Context, l dead.Letter) {
	dead.Put(ctx.Tx, l)
	ctx.Partition.Dead++
}

// DropLetter removes a dead letter unless it was already retried or dropped.
func DropLetter(ctx *apply.Context, l dead.Letter) {
	if dead.Has(ctx.Tx, l) {
		values.DropNames(ctx, dead.EditedTo(ctx.Tx, l))
		dead.Drop(ctx.Tx, l)
		ctx.Partition.Dead--
	}
}
