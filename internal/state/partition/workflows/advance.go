package workflows

import (
	"slices"

	"github.com/elasticcode/flow/internal/fault/plant"
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/calls"
	"github.com/elasticcode/flow/internal/state/partition/idempotency"
	"github.com/elasticcode/flow/internal/state/partition/lineage"
	"github.com/elasticcode/flow/internal/state/partition/plugs"
	"github.com/elasticcode/flow/internal/state/partition/retention"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/timer"
	"github.com/elasticcode/flow/internal/state/partition/state/workflow"
	"github.com/elasticcode/flow/internal/state/partition/values"
	"github.com/elasticcode/flow/internal/state/storedtext"
	"github.com/elasticcode/flow/messages"
)

// Advance handles workflow events until none are left. Events raised meanwhile are queued instead
// of handled recursively.
func Advance(ctx *apply.Context) {
	budget := ctx.Cap(workflow.Work)
	if plant.On(plant.SecondFailure) {
		slices.Reverse(ctx.Workflows)
	}
	for len(ctx.Workflows) > 0 {
		event := ctx.Workflows[0]
		ctx.Workflows = ctx.Workflows[1:]
		ended, remote := event.Ended, event.Home != 0 && event.Home != ctx.Group
		if !remote && ended.GetStep().GetSupervised() && ended.Step.Request == 0 {
			calls.StepStopped(ctx, event.Place, ended.Step)
		}
		switch {
		case ended != nil && remote:
			if !plant.On(plant.StepEndLost) {
				values.Mail(ctx, event.Home, ended)
			}
		case len(ended.GetRelay()) > 0 && ended.Next != nil:
			passRelayed(ctx, ended)
		case len(ended.GetRelay()) > 0:
			calls.EndRelayed(ctx, ended)
		case ended.GetStep().GetRequest() != 0:
			ctx.Journals.ChildEnded(ctx, ended)
		case ended != nil && ended.Step.GetAnswers():
			endAnswered(ctx, event.Place, ended)
		case event.Answer != nil:
			answer(ctx, event.Place, event.Answer)
		case ended.GetNext() != nil:
			nextRound(ctx, event.Place, ended, &budget)
		case !event.Cancels.IsZero():
			calls.CancelID(ctx, event.Cancels, storedtext.ParentCancelled.At(ctx.Partition.Level), event.Force)
		case ended != nil && !workflow.Readable(ctx.Tx, event.Place):
			// A stopped step reports late, and retention has dropped its workflow, or the parent that had the tree.
		case workflow.Known(ctx.Tx, event.Place): // its record may have been dropped since
			do := event.Do
			if ended != nil {
				do = func(e *workflow.Engine) workflow.Out {
					e.Call = workflow.Outcome{State: ended.State, Taken: ended.Taken}
					return e.Ended(workflow.Step{Part: ended.Step.GetPart(), Member: ended.Step.GetMember()}, ended.Result, ended.Error)
				}
			}
			e := open(ctx, event.Place, &budget)
			if e.Level >= messages.LevelStepOrigins {
				e.Source = ended.GetCall()
			}
			applyOutput(ctx, event.Place, do(e))
		}
	}
}

func open(ctx *apply.Context, place uint64, budget *int) *workflow.Engine {
	e := workflow.Open(ctx.Tx, values.OfWorkflows{Ctx: ctx}, place, ctx.Now, budget)
	e.Level, e.Cache = ctx.Partition.Level, &ctx.Recent.Pages
	e.MaxStops, e.MaxDeletes = ctx.Cap(e.MaxStops), ctx.Cap(e.MaxDeletes)
	return e
}

// applyOutput performs the actions that a workflow requested.
func applyOutput(ctx *apply.Context, place uint64, out workflow.Out) {
	if out.More {
		scheduleContinue(ctx, place)
	}
	for _, other := range out.Wake {
		scheduleContinue(ctx, other)
	}
	for _, a := range out.Alarms {
		if t := timer.AlarmOf(a.At, place, a.Part); a.Off {
			timer.Drop(ctx.Tx, t)
		} else {
			ctx.SetTimer(t)
		}
	}
	for _, w := range out.Waits {
		deliverEarly(ctx, place, w)
	}
	if len(out.Steer)+len(out.Begin)+len(out.Stop) == 0 && out.End == nil {
		return
	}
	home := load(ctx, place)
	for _, s := range out.Steer {
		to := partitionOf(ctx, workflow.PartOf(ctx.Tx, place, s.Part))
		SteerStep(ctx, messages.StepID(home.ID(), s.Part, s.Member, to), out.Paused)
	}
	for _, b := range out.Begin {
		begin(ctx, home, b)
	}
	for _, s := range out.Stop {
		stop(ctx, home, s, out.Force)
	}
	if out.End != nil {
		end(ctx, home, out.End)
	}
}

// scheduleContinue sets an immediate timer to continue a workflow.
func scheduleContinue(ctx *apply.Context, place uint64) {
	ctx.SetTimer(timer.Timer{At: ctx.Now, Kind: timer.Workflow, Target: timer.Seq(place)})
}

func load(ctx *apply.Context, place uint64) *call.Record {
	rec, ok := ctx.Recent.Calls.Take(ctx.Tx, place)
	if !ok {
		apply.Fail("workflow %d has no call", place)
	}
	return rec
}

// end moves a workflow to its terminal state. An on_error handler starts as a separate workflow
// that nothing waits for.
func end(ctx *apply.Context, rec *call.Record, e *workflow.End) {
	k := socketOf(ctx)
	if e.Carryover != nil {
		pass(ctx, k, rec)
		return
	}
	if e.Failure == nil {
		rec.Note(ctx.Now, call.Postrun, "")
		calls.Terminate(ctx, k, rec, messages.CallState_FINISHED, plugs.Ending{Result: e.Result})
		return
	}
	rec.Note(ctx.Now, call.Postrun, e.Failure.Type)
	rec.Error = e.Failure
	calls.Terminate(ctx, k, rec, messages.CallState_FAILED, plugs.Ending{})
	parts := workflow.OnError(ctx.Tx, rec.Seq)
	if len(parts) == 0 {
		return
	}
	why := workflow.Told(e.Failure)
	id := idempotency.UnusedIfReused(ctx, rec.ID(), messages.StepID(rec.ID(), 0, 0, ctx.Group))
	other := accept(ctx, id, lineage.Submitted(rec.Call, nil, &messages.Enqueue{Arguments: &messages.Arguments{Positional: [][]byte{[]byte("null"), why}},
		Owner: rec.Owner, Priority: rec.Priority, Tags: ctx.ChildTags(rec.Call, nil)}), rec.Name+" on_error")
	other.Hops = rec.Hops + 1
	ctx.Recent.Calls.Put(ctx.Tx, other)
	workflow.StoreTree(ctx.Tx, values.OfWorkflows{Ctx: ctx}, other.Seq, parts, 0, workflow.Load(ctx.Tx, rec.Seq).Pinned)
	start(ctx, other, why)
}

// Continue resumes the work that exceeded the previous command's budget.
func Continue(ctx *apply.Context, place uint64) {
	ctx.QueueWorkflowEvent(place, (*workflow.Engine).Continue)
	if k := socketOf(ctx); k.Counts.Ended() > 0 {
		retention.SweepAt(ctx, k, ctx.Now) // retention may have been waiting for this workflow
	}
}

// Ring notifies a workflow that the timer of a part has fired.
func Ring(ctx *apply.Context, place uint64, part uint32) {
	ctx.QueueWorkflowEvent(place, func(e *workflow.Engine) workflow.Out { return e.Ring(part) })
}
