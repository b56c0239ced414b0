package partition

import (
	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/calls"
	"github.com/elasticcode/flow/internal/state/partition/durable"
	"github.com/elasticcode/flow/internal/state/partition/gates"
	"github.com/elasticcode/flow/internal/state/partition/limits"
	"github.com/elasticcode/flow/internal/state/partition/queues"
	"github.com/elasticcode/flow/internal/state/partition/ratelimits"
	"github.com/elasticcode/flow/internal/state/partition/schedules"
	"github.com/elasticcode/flow/internal/state/partition/slots"
	"github.com/elasticcode/flow/internal/state/partition/state/limit"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/internal/state/partition/storedcode"
	"github.com/elasticcode/flow/internal/state/storedtext"
	"github.com/elasticcode/flow/messages"
)

// removeSocket begins the end of a socket: it takes no calls any more, and goes
// when it holds none. By force, those it holds are cancelled, some at a time.
// Removing a socket that is not there does nothing, so that it can be repeated.
func removeSocket(ctx *apply.Context, r *messages.RemoveSocket) *messages.Reply {
	k, ok := ctx.Socket(r.Socket)
	if ok && k.Config.Drained && r.Force {
		k.SetDrained(false)
		k.SaveConfig(ctx.Tx)
		return &messages.Reply{}
	}
	if !ok || k.Stage >= socket.Forced {
		return ctx.Unchanged(&messages.Reply{})
	}
	if k.Stage == socket.Open {
		schedules.DropNamed(ctx, k.Number, "", ctx.MaxWork())
	}
	k.Stage = socket.Draining
	if r.Force {
		k.Stage = socket.Forced
	}
	if to := r.RenamedTo.GetSocket(); to != "" && len(to) <= apply.MaxID && to != k.ID && queues.RenamedTo(ctx, to) == nil { // names form no cycle
		k.Config = proto.CloneOf(k.Config) // the original is shared with a cache
		k.Config.RenamedTo = r.RenamedTo
	}
	k.SaveConfig(ctx.Tx)
	gates.Reconcile(ctx, k, ctx.MaxWork())
	ctx.Settle(k)
	if r.Force {
		calls.Drain(ctx, k, 0, ctx.MaxWork())
	}
	return &messages.Reply{}
}

// removeProcessor ends a processor, at the latest with the last of its sockets. Those that are to go when their
// calls have ended go now: nothing would run these any more.
func removeProcessor(ctx *apply.Context, r *messages.RemoveProcessor) *messages.Reply {
	p := ctx.Processor(r.Processor)
	if p.Config == nil {
		return ctx.Unchanged(&messages.Reply{})
	}
	p.Leaving = true
	if ctx.Partition.Level >= messages.LevelLeaving && p.Sockets > 0 {
		for _, k := range socket.All(ctx.Tx) {
			if k.Stage == socket.Draining && k.Config.Processor == p.ID {
				removeSocket(ctx, &messages.RemoveSocket{Socket: k.ID, Force: true})
			}
		}
	}
	return &messages.Reply{}
}

// removeEmpty removes the sockets and processors that were to go and are empty. It
// says whether slots were taken back: their calls may be leased elsewhere.
func removeEmpty(ctx *apply.Context) (again bool) {
	for _, i := range ctx.Sockets.Touched {
		removeIfEmpty(ctx, i.Value)
	}
	for _, i := range ctx.Processors.Touched {
		p := i.Value
		if !p.Leaving || p.Sockets > 0 {
			continue
		}
		for _, l := range ctx.SlotsOf(p) {
			slots.Reclaim(ctx, l, storedtext.ProcessorRemoved.At(ctx.Partition.Level))
			again = true
		}
		calls.WatchMethods(ctx, p, nil)
		slots.DropLoans(ctx, p)
		p.Config, p.Leaving = nil, false
		calls.RemoveClasses(ctx, p.ID)
		limits.RemoveAll(ctx, p.ID)
		storedcode.DeleteAll(ctx, p.ID)
		ratelimits.SetProcessorRate(ctx, p, "")
	}
	return again
}

// removeIfEmpty removes a socket that is being deleted and has no calls. The socket of its steps follows it.
func removeIfEmpty(ctx *apply.Context, k *socket.Socket) {
	if k.Stage != socket.Draining && k.Stage != socket.Forced || !k.Empty() {
		return
	}
	if k.Stage == socket.Draining && k.Config.Route != nil && ctx.Partition.Level >= messages.Level080 {
		k.SetDrained(true)
	}
	k.Stage = socket.Removed
	if k.Config.Ratelimit != "" && ctx.Partition.Level >= messages.LevelRateCleanup {
		ratelimits.SetSocketRate(ctx, k, "")
		k.Config = proto.CloneOf(k.Config) // the original is shared with a cache
		k.Config.Ratelimit = ""            // or the next save would store the rate limit again
	}
	k.SaveConfig(ctx.Tx)
	k.ForgetKinds(ctx.Tx)
	limit.ForgetEstimates(ctx.Tx, k.Number)
	durable.IndexWebhook(ctx, k.Number, k.Config, nil)
	ctx.DropMetrics(k)
	ctx.Processor(k.Config.Processor).Sockets--
	calls.RulesChanged(ctx, k.Number, k.Config.Keys)
	if steps, ok := ctx.Socket(messages.StepSocket(k.ID)); ok && steps.Stage == socket.Open {
		steps.Stage = socket.Draining
		steps.SaveConfig(ctx.Tx)
		removeIfEmpty(ctx, steps)
	}
}
