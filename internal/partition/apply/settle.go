package apply

import (
	"github.com/elasticcode/flow/internal/fault/plant"
	"github.com/elasticcode/flow/internal/partition/state/processor"
	"github.com/elasticcode/flow/internal/partition/state/slot"
	"github.com/elasticcode/flow/internal/partition/state/socket"
)

// UpdateCredit tells a slot's processor how many calls it holds now, and whether it
// takes another.
func (ctx *Context) UpdateCredit(l *slot.Slot) {
	p := ctx.Processor(l.Processor)
	open := (len(l.Leases) < int(l.Window) || len(l.Leases) == int(l.Window) && plant.On(plant.CreditTwice)) && p.Config != nil && l.Commit == p.Config.Commit
	p.Credits.Set(l.Index, len(l.Leases), open, l.Spare)
	if open || p.Config.GetConcurrency() > 0 { // one that holds no call any more lets another slot have one
		ctx.MarkReady(p)
	}
}

// Settle puts a socket into its processor's ring, or takes it out, as it has
// calls to lease or not. It follows every change of a socket.
func (ctx *Context) Settle(k *socket.Socket) {
	p := ctx.Processor(k.Config.Processor)
	if k.Leasable() {
		p.Turns.Join(k.Number)
		ctx.MarkReady(p)
	} else {
		p.Turns.Leave(k.Number)
	}
	ctx.signalFull(k)
}

// MarkReady notes that a processor may have a call and a credit for it.
func (ctx *Context) MarkReady(p *processor.Processor) {
	for _, r := range ctx.Ready {
		if r == p {
			return
		}
	}
	ctx.Ready = append(ctx.Ready, p)
}
