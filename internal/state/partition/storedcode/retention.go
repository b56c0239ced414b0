package storedcode

import (
	"slices"
	"time"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/state/journal"
	"github.com/elasticcode/flow/internal/state/partition/state/processor"
	"github.com/elasticcode/flow/internal/state/partition/values"
	"github.com/elasticcode/flow/messages"
)

// Grace is how long a commit stays after it was stored or replaced. The pins of workflows are known
// only after a sweep.
const Grace = 24 * time.Hour

// Unused returns the stored commits of a processor that the partition does not need. The model may
// still need them for a rollback or a pending update.
func Unused(view kv.View, id string, now int64) []string {
	stored := commits(view, id)
	if len(stored) == 0 {
		return nil
	}
	since, config := now-Grace.Microseconds(), processor.Load(view, id, nil).Config
	codes := append(processor.ReplacedSince(view, id, since), config.GetCode(), config.GetCanary().GetCode())
	for _, pin := range journal.Pins(view, id) {
		codes = append(codes, pin.Code)
	}
	needed := map[string]bool{}
	for _, code := range append(codes, processor.PinnedCode(view, id)...) {
		needed[messages.RepositoryCommit(code.GetCommit())] = true
	}
	return slices.DeleteFunc(stored, func(commit string) bool {
		h, _ := loadHead(view, id, commit)
		return needed[commit] || h.created > since
	})
}

func prune(ctx *apply.Context, c *messages.PruneCode) *messages.Reply {
	for _, commit := range Unused(ctx.Tx, c.Processor, ctx.Now) {
		if slices.Contains(c.Commits, commit) {
			deleteCommit(ctx, c.Processor, commit)
		}
	}
	return &messages.Reply{}
}

// DeleteAll deletes the stored commits of a processor.
func DeleteAll(ctx *apply.Context, id string) {
	for _, commit := range commits(ctx.Tx, id) {
		deleteCommit(ctx, id, commit)
	}
}

func deleteCommit(ctx *apply.Context, id, commit string) {
	h, _ := loadHead(ctx.Tx, id, commit)
	values.DropNames(ctx, messages.UnpackBlobs(h.blob))
	for _, build := range suffixes(ctx.Tx, key(records, id, commit)) {
		ctx.Tx.Delete(key(records, id, commit+build))
	}
	ctx.Tx.Delete(key(packs, id, commit))
	ctx.Tx.Delete(key(heads, id, commit))
}
