package partition

import (
	"cmp"

	"github.com/elasticcode/flow/internal/fault/plant"
	"github.com/elasticcode/flow/internal/state/partition/actordata"
	"github.com/elasticcode/flow/internal/state/partition/actorindex"
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/calls"
	"github.com/elasticcode/flow/internal/state/partition/durable"
	"github.com/elasticcode/flow/internal/state/partition/gates"
	"github.com/elasticcode/flow/internal/state/partition/limits"
	"github.com/elasticcode/flow/internal/state/partition/moves"
	"github.com/elasticcode/flow/internal/state/partition/ratelimits"
	"github.com/elasticcode/flow/internal/state/partition/retention"
	"github.com/elasticcode/flow/internal/state/partition/schedules"
	"github.com/elasticcode/flow/internal/state/partition/sinks"
	"github.com/elasticcode/flow/internal/state/partition/slots"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/timer"
	"github.com/elasticcode/flow/internal/state/partition/values"
	"github.com/elasticcode/flow/internal/state/partition/workflows"
	"github.com/elasticcode/flow/messages"
)

// tick fires the timers that are due, up to a bound. What is left is due still:
// NextTimer says so.
func tick(ctx *apply.Context, t *messages.Tick) *messages.Reply {
	reply := &messages.Reply{}
	if min(ctx.Partition.Wake, ctx.Partition.WakeDeferred) > ctx.Now && !ctx.HasOverdue() { // finish fires deadlines
		return ctx.Unchanged(reply)
	}
	ctx.Wall = cmp.Or(t.Wall, ctx.Now)
	fireDue(ctx, timer.Main)
	fireDue(ctx, timer.Deferred)
	ctx.Ends = ctx.Ends[:0] // a Tick has a budget of its own
	retention.SweepDue(ctx, ctx.Cap(retention.MaxSweep))
	return reply
}

// fireDue fires the timers of a range that are due, up to apply.MaxWork.
func fireDue(ctx *apply.Context, r timer.Range) {
	wake := ctx.Partition.WakeOf(r)
	if *wake > ctx.Now {
		return
	}
	due, next := r.Due(ctx.Tx, *wake, ctx.Now, ctx.MaxWork())
	*wake = timer.Never // timers that are set while others fire lower it again
	done := 0
	for i := range due {
		if done >= ctx.MaxWork() {
			next = due[i].At
			break
		}
		if !timer.IsSet(ctx.Tx, due[i]) {
			continue // one that fired before it has ended what it was for
		}
		timer.Drop(ctx.Tx, due[i])
		done += fire(ctx, due[i], ctx.MaxWork()-done)
	}
	*wake = min(*wake, next)
}

// fire does what a timer says, on up to budget calls, and gives on how many.
func fire(ctx *apply.Context, t timer.Timer, budget int) int {
	switch t.Kind {
	case timer.Retry:
		calls.Retry(ctx, t.Number())
	case timer.Expire:
		if plant.On(plant.ExpiredStarts) {
			return 1
		}
		calls.Expire(ctx, call.Place{Seq: t.Number()})
	case timer.ExpireBlock:
		return calls.ExpireBlock(ctx, t.Number(), budget)
	case timer.CallDeadline:
		calls.DeadlinePassed(ctx, t.Number())
	case timer.BlockDeadline:
		return calls.BlockDeadlinePassed(ctx, t, budget)
	case timer.Drain:
		return calls.Drain(ctx, ctx.SocketByNumber(uint32(t.Number())), t.From(), budget)
	case timer.Dispatch:
		ctx.MarkReady(ctx.Processor(t.Target))
	case timer.Loans:
		slots.ReviewLoans(ctx, ctx.Processor(t.Target))
	case timer.Withdrawn:
		calls.InterruptWithdrawn(ctx, t)
	case timer.Pace:
		ratelimits.WakeSocket(ctx, ctx.SocketByNumber(uint32(t.Number())))
	case timer.AllPace:
		ratelimits.WakeProcessor(ctx, ctx.Processor(t.Target))
	case timer.Leave:
		gates.Expire(ctx, t.Number())
	case timer.Workflow:
		workflows.Continue(ctx, t.Number())
	case timer.Alarm:
		workflows.Ring(ctx, t.Number(), t.Part())
	case timer.Tend:
		return gates.Reconcile(ctx, ctx.SocketByNumber(uint32(t.Number())), budget)
	case timer.Retime:
		return gates.ChangeTimeout(ctx, ctx.SocketByNumber(uint32(t.Number())), t.Arrival(), budget)
	case timer.DropValue:
		return values.Drop(ctx, t)
	case timer.DropBlob:
		values.DropBlob(ctx, t)
	case timer.DropChunkBlobs:
		return values.DropChunkBlobs(ctx, t)
	case timer.DropUpload:
		return values.DropUpload(ctx, t)
	case timer.Sweep:
		ctx.SocketByNumber(uint32(t.Number())) // it is loaded: SweepDue sees that its time has come
	case timer.Forget:
		return retention.Forget(ctx, budget)
	case timer.CutLine:
		sinks.Cut(ctx, uint32(t.Number()))
	case timer.Clear:
		return retention.ClearArrivals(ctx, budget)
	case timer.CompactMetrics:
		return ctx.CompactMetrics(t)
	case timer.CallDue:
		calls.Due(ctx, t.Number())
	case timer.Key:
		calls.KeyDue(ctx, t)
	case timer.Rekey:
		return calls.Rekey(ctx, t, budget)
	case timer.Limit:
		limits.Due(ctx, t)
	case timer.Places:
		limits.Review(ctx, t)
	case timer.LimitKeys:
		return limits.SweepKeys(ctx, t, budget)
	case timer.LimitCalls:
		return calls.RequeueLimited(ctx, t, budget)
	case timer.MissingMethod:
		return calls.SweepMethod(ctx, t, budget)
	case timer.Replace:
		return calls.ContinueReplacing(ctx, t, budget)
	case timer.Followers:
		return calls.EndFollowers(ctx, t, budget)
	case timer.ForceSteps:
		return max(1, calls.ForceSteps(ctx, t.Number(), t.From()))
	case timer.ActorExpiry:
		calls.ExpireActor(ctx, t)
	case timer.StartExpiry:
		return calls.StartExpiry(ctx, t, budget)
	case timer.PurgeClass:
		return calls.PurgeClass(ctx, t, budget)
	case timer.MoveActors:
		return moves.MoveActors(ctx, t, budget)
	case timer.RelayHeldReads:
		return moves.RelayHeldReads(ctx, t, budget)
	case timer.AdmitHeld:
		return moves.AdmitHeld(ctx, t, budget)
	case timer.FindCycle:
		return calls.StartCycleSearch(ctx, t)
	case timer.BuildIndex:
		return actorindex.BuildIndex(ctx, t, budget)
	case timer.LoadIndex:
		calls.LoadIndex(ctx, t)
	case timer.DropIndex:
		return actorindex.DropIndex(ctx, t, budget)
	case timer.PurgeMaps:
		return actordata.PurgeMaps(ctx, t, budget)
	case timer.DropActorStream:
		return actordata.DropActorStream(ctx, t.Number())
	case timer.ForgetDeletion:
		actordata.ForgetDeletion(ctx, t)
	case timer.DropSchedules:
		return schedules.DropNamed(ctx, uint32(t.Number()), string(t.Value), budget)
	case timer.DropItems:
		return retention.DropItems(ctx, t.Number(), budget)
	case timer.ResumeStalled:
		return durable.ResumeStalled(ctx, t, budget)
	case timer.Deadline, timer.StopChildren, timer.CancelCut, timer.SweepJournal, timer.FailAsks, timer.Broadcast,
		timer.DeliverMatch, timer.BackfillAnswers, timer.ProbeAgain:
		return durable.Fire(ctx, t)
	default:
		apply.Fail("unknown timer kind %d", t.Kind)
	}
	return 1
}
