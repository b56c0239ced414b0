package partition

import (
	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/partition/actordata"
	"github.com/elasticcode/flow/internal/state/partition/actorindex"
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/batches"
	"github.com/elasticcode/flow/internal/state/partition/calls"
	"github.com/elasticcode/flow/internal/state/partition/durable"
	"github.com/elasticcode/flow/internal/state/partition/gates"
	"github.com/elasticcode/flow/internal/state/partition/ratelimits"
	"github.com/elasticcode/flow/internal/state/partition/retention"
	"github.com/elasticcode/flow/internal/state/partition/schedules"
	"github.com/elasticcode/flow/internal/state/partition/sinks"
	"github.com/elasticcode/flow/internal/state/partition/slots"
	"github.com/elasticcode/flow/internal/state/partition/state/actor"
	"github.com/elasticcode/flow/internal/state/partition/state/processor"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/internal/state/partition/workflows"
	"github.com/elasticcode/flow/internal/state/shard"
	"github.com/elasticcode/flow/messages"
)

// configureProcessor takes what the model says of a processor. Slots that run
// another commit than the processor's get no new calls.
func configureProcessor(ctx *apply.Context, c *messages.ConfigureProcessor) (*messages.Reply, *messages.Error) {
	if refusal := apply.CheckID("configure", "processor", c.Processor); refusal != nil {
		return nil, refusal
	}
	p := ctx.Processor(c.Processor)
	c = p.WithSwitches(ctx.Now, c)
	limited := p.Config.GetRatelimit()
	if ctx.Partition.Level >= messages.LevelJournalChecks {
		p.AddSources(ctx.Tx, ctx.Now, c)
	}
	p.Replaced(ctx.Tx, ctx.Partition.Level, ctx.Now, c)
	if p.Config.GetCanary().GetId() != c.Canary.GetId() {
		processor.DropCounts(ctx.Tx, p.ID)
	}
	calls.WatchWithdrawn(ctx, p.Config, c)
	calls.WatchMethods(ctx, p, c)
	durable.WatchVersions(ctx, p, c)
	if p.Config.GetCommit() != c.Commit && len(actor.ClassNames(ctx.Tx, p.ID)) > 0 {
		actordata.AllChanged(ctx)
	}
	opened := p.Config.GetLenders()
	p.Config, p.Leaving = c, false
	durable.SendSources(ctx, p, opened)
	slots.StartLending(ctx, p, opened)
	p.SaveConfig(ctx.Tx)
	p.Credits.Limit(int(c.Concurrency))
	p.Credits.SetStrict(c.Strict)
	p.Credits.LimitCalls(int(c.CallLimit))
	if c.Ratelimit != limited {
		ratelimits.SetProcessorRate(ctx, p, c.Ratelimit)
	}
	for _, l := range ctx.SlotsOf(p) {
		ctx.UpdateCredit(l)
	}
	ctx.MarkReady(p)
	actorindex.ResumeIndexLoads(ctx, p.ID)
	return &messages.Reply{}, nil
}

// configureSocket takes what the model says of a socket. A socket that is being
// deleted goes on being deleted.
func configureSocket(ctx *apply.Context, c *messages.ConfigureSocket) (*messages.Reply, *messages.Error) {
	if c.Socket == messages.WorkflowSocket && ctx.Partition.Level >= messages.LevelWorkflowSinks {
		workflows.Configure(ctx, c)
		return &messages.Reply{}, nil
	}
	refusal := apply.CheckID("configure", "socket", c.Socket)
	if refusal == nil {
		refusal = apply.CheckID("configure", "processor", c.Processor)
	}
	if refusal != nil {
		return nil, refusal
	}
	k, ok := ctx.Socket(c.Socket)
	if ok && k.Stage == socket.Queue {
		return nil, messages.Errorf(messages.Conflict, "configure", "socket "+c.Socket, "internal error: the ID already belongs to a queue")
	}
	if !ok {
		k = ctx.NewSocket(c.Socket)
	}
	fresh := !ok || k.Stage == socket.Removed
	if fresh {
		k.Stage = socket.Open
		ctx.Processor(c.Processor).Sockets++
	} else if k.Config.Processor != c.Processor {
		ctx.Processor(c.Processor).Sockets++
		old := ctx.Processor(k.Config.Processor)
		old.Turns.Leave(k.Number)
		old.Sockets--
	}
	ctx.Rewire(k, c)
	if c.Ratelimit != k.Config.Ratelimit {
		ratelimits.SetSocketRate(ctx, k, c.Ratelimit)
	}
	if k.Counts.Ended() > 0 && !proto.Equal(k.Config.GetRetention(), c.Retention) {
		retention.SweepAt(ctx, k, ctx.Now)
	}
	old, timeout, into := k.Config.Schedule, k.Config.GateTimeout, k.Config.Sinks
	if fresh {
		old = nil
	}
	unheard := !ok || k.Config.Processor == "" // it may have been expected already
	if !fresh && !unheard && c.Kind != k.Config.Kind {
		calls.KindChanging(ctx, k)
	}
	c.LatestKey = k.Config.LatestKey
	if shard.Version(c.Route) != shard.Version(k.Config.Route) {
		c.LatestKey = ctx.Partition.Latest
	}
	before, rules := k.Config, k.Config.Keys
	k.Config = c
	durable.IndexWebhook(ctx, k.Number, before, c)
	calls.BindClass(ctx, k)
	schedules.Change(ctx, k, old)
	sinks.Configured(ctx, k, into)
	if unheard {
		ctx.LearnFullTargets(k)
	}
	if !c.Ordered {
		k.Holder = socket.Holder{}
	}
	k.SaveConfig(ctx.Tx) // from here on, a new socket can be found by its number
	if !proto.Equal(rules, c.Keys) {
		calls.RulesChanged(ctx, k.Number, rules)
	}
	calls.LimitChanged(ctx, k, before)
	durable.ConfigureAnswers(ctx, k, before.Route)
	if c.GateTimeout != timeout {
		gates.ChangeTimeout(ctx, k, 0, ctx.MaxWork())
	}
	gates.Reconcile(ctx, k, ctx.MaxWork())
	ctx.Settle(k)
	if !proto.Equal(before.GetRetention(), c.Retention) {
		if _, ok := ctx.Socket(messages.BatchSocket(k.ID)); ok {
			retention.SweepAt(ctx, batches.Socket(ctx, k), ctx.Now)
		}
	}
	if steps, ok := ctx.Socket(messages.StepSocket(k.ID)); ok && steps.Stage != socket.Removed {
		return configureSocket(ctx, durable.StepConfig(c))
	}
	return &messages.Reply{}, nil
}
