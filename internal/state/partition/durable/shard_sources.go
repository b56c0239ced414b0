package durable

import (
	"slices"

	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/state/processor"
	"github.com/elasticcode/flow/internal/state/partition/values"
	"github.com/elasticcode/flow/messages"
)

// A shard recognizes a rollback past a patch by the order in which code has arrived. A new shard has not seen the
// earlier code, so it gets that order from home.

// SendSources sends home's sources to the shards that a new configuration opens. before has the previous ones.
func SendSources(ctx *apply.Context, p *processor.Processor, before []uint32) {
	open := p.Config.Lenders
	if len(open) <= max(len(before), 1) || messages.GroupID(open[0]) != ctx.Group {
		return
	}
	sources := p.Sources(ctx.Tx, ctx.Now)
	for _, to := range open[1:] {
		if len(sources.Sources) > 1 && !slices.Contains(before, to) {
			values.Mail(ctx, messages.GroupID(to), &messages.CopySources{Processor: p.ID, Sources: sources.Encode()})
		}
	}
}

// CopySources stores the sources of a processor's home.
func CopySources(ctx *apply.Context, m *messages.CopySources) *messages.Reply {
	p := ctx.Processor(m.Processor)
	if p.Config == nil { // it has been removed
		return ctx.Unchanged(&messages.Reply{})
	}
	if sources := p.Sources(ctx.Tx, ctx.Now); sources.Adopt(m.Sources) {
		sources.Save(ctx.Tx)
	}
	return &messages.Reply{}
}
