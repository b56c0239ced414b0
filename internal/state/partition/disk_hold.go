package partition

import (
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/state/processor"
	"github.com/elasticcode/flow/messages"
)

// setDiskHold stops or resumes the dispatch of calls. Results are never refused and can submit further
// calls, so only a stop of new attempts keeps them from filling the disk.
func setDiskHold(ctx *apply.Context, c *messages.SetDiskHold) *messages.Reply {
	if ctx.Partition.Level < messages.LevelDiskHold || ctx.Partition.DiskHold == c.On {
		return ctx.Unchanged(&messages.Reply{})
	}
	if ctx.Partition.DiskHold = c.On; !c.On {
		ctx.Processors.Write(func(p *processor.Processor) { p.SaveState(ctx.Tx) }) // for the scan
		for _, p := range processor.All(ctx.Tx) {
			ctx.MarkReady(ctx.Processor(p.ID))
		}
	}
	return &messages.Reply{}
}

// DiskHold reports whether a partition is in a disk hold, and whether all its replicas support one.
func DiskHold(view kv.View) (on, supported bool) {
	p := apply.LoadPartition(view)
	return p.DiskHold, p.Level >= messages.LevelDiskHold
}

func (w *waits) inDiskHold() bool {
	if w.diskHold == nil {
		on, _ := DiskHold(w.view)
		w.diskHold = &on
	}
	return *w.diskHold
}
