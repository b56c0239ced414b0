package workflows

import (
	"cmp"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/calls"
	"github.com/elasticcode/flow/internal/state/partition/idempotency"
	"github.com/elasticcode/flow/internal/state/partition/overload"
	"github.com/elasticcode/flow/internal/state/partition/retention"
	"github.com/elasticcode/flow/internal/state/partition/sinks"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/internal/state/partition/state/stateindex"
	"github.com/elasticcode/flow/internal/state/partition/state/workflow"
	"github.com/elasticcode/flow/internal/state/partition/values"
	"github.com/elasticcode/flow/internal/state/shard"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/tree"
)

// Commands lists the commands for workflow steps.
var Commands = []apply.Command{apply.On(Start), apply.On(BeginStep), apply.Always(EndedStep)}

const op = "run workflow"

// Start accepts a workflow and starts its first steps in the same command.
func Start(ctx *apply.Context, m *messages.StartWorkflow) (*messages.Reply, *messages.Error) {
	c := m.GetCall()
	id, refusal := calls.ReadID(ctx, c.GetId(), 1)
	if refusal != nil {
		return nil, refusal
	}
	m, unreadable := unpacked(ctx, m)
	if reply, refusal, known := idempotency.AnswerWrapperAsCall(ctx, id, m); known {
		return reply, refusal
	}
	if reply, refusal, known := idempotency.AnswerRepeated(ctx, id, messages.ScopeOf(messages.WorkflowSocket, c.Owner), c.Content); known {
		return idempotency.RequireRunTags(ctx, c.RunTags, reply, refusal)
	}
	if unreadable != nil {
		return nil, unreadable
	}
	if refusal := checkStart(ctx, id, m); refusal != nil {
		return nil, refusal
	}
	keepShards(ctx, m)
	old, refusal := before(ctx, m)
	if refusal != nil {
		return nil, refusal
	}
	rec := accept(ctx, id, c, m.Name)
	workflow.StoreTree(ctx.Tx, values.OfWorkflows{Ctx: ctx}, rec.Seq, m.Parts, m.OnError, pinnedBy(ctx, m))
	if old != 0 {
		workflow.Takes(ctx.Tx, values.OfWorkflows{Ctx: ctx}, rec.Seq, old, m.Rerun)
		inheritPlugs(ctx, rec, call.At(ctx.Tx, call.Place{Seq: old}))
		RunsAgain(ctx, m.Rerun.Of, rec.Id)
	}
	start(ctx, rec, inputOf(c))
	return apply.Enqueued(id, messages.CallState_RUNNING, false), nil
}

// pinnedBy returns the model index that selects a workflow's code. It is unused below LevelPins,
// where older releases run the current code.
func pinnedBy(ctx *apply.Context, m *messages.StartWorkflow) uint64 {
	switch old, ok := call.Find(ctx.Tx, messages.CallIDFrom(m.GetRerun().GetOf())); {
	case ctx.Partition.Level < messages.LevelPins:
		return 0
	case m.GetRerun().GetSameCode() && ok:
		return workflow.Load(ctx.Tx, old.Seq).Pinned
	}
	return m.Pinned
}

// before returns the position of the workflow that is being rerun, or 0 if this is not a rerun.
func before(ctx *apply.Context, m *messages.StartWorkflow) (uint64, *messages.Error) {
	if m.Rerun == nil {
		return 0, nil
	}
	old := messages.CallIDFrom(m.Rerun.Of)
	place, ok := call.Find(ctx.Tx, old)
	if !ok || !workflow.Known(ctx.Tx, place.Seq) {
		return 0, messages.Errorf(messages.NotFound, op, old.String(), "the workflow does not exist or is no longer stored").WithHint("run it again as a new workflow")
	}
	if !workflow.Load(ctx.Tx, place.Seq).Over {
		return 0, messages.Errorf(messages.Conflict, op, old.String(), "the workflow is still running").WithHint("stop it with `flowcli workflow cancel`")
	}
	if refusal := checkNotRerun(ctx, m, workflow.Load(ctx.Tx, place.Seq)); refusal != nil {
		return 0, refusal
	}
	rec := call.At(ctx.Tx, place)
	return place.Seq, cmp.Or(checkPlugs(ctx, m, rec), checkResultsKept(ctx, m, rec))
}

// checkResultsKept rejects a rerun that needs results that were dropped. It checks only this partition; a step
// in another partition fails when its result is missing.
func checkResultsKept(ctx *apply.Context, m *messages.StartWorkflow, old *call.Record) *messages.Error {
	at, err := tree.PlacesOf(m.Parts, old.Error.GetPath())
	if err != nil || old.Error == nil && len(m.Rerun.From) == 0 {
		return nil // the workflow was cancelled, or a different tree failed
	}
	failed := at[0].Part
	if len(m.Rerun.From) > 0 {
		at = m.Rerun.From
	}
	for _, n := range workflow.Taken(m.Parts, m.Rerun, at[0].Part) {
		// Older releases require these results too, and all replicas must reject the same commands.
		if ctx.Partition.Level >= messages.LevelStepOrigins && replaced(m.Parts, n, at[0].Part) {
			continue
		}
		if messages.GroupID(m.Parts[n].Partition) != ctx.Group {
			continue
		}
		id := messages.StepID(old.ID(), n, 0, ctx.Group)
		if _, ok := call.Find(ctx.Tx, id); !ok {
			if ctx.Partition.Level >= messages.LevelUnbegun && old.State != messages.CallState_FINISHED && n >= failed {
				if _, dropped := retention.Remembered(ctx, id, 1); !dropped {
					continue // the original never reached this step, so the rerun runs it
				}
			}
			path := tree.PathOf(m.Parts, n)
			return messages.Errorf(messages.Gone, op, old.ID().String(), "the result of %s is no longer stored, and later steps need it", tree.Place(path)).
				WithHint("to compute that result again, rerun with --from %s", path)
		}
	}
	return nil
}

// replaced reports whether a step is inside a part whose or_else contains the later part. A rerun
// goes straight to that or_else, and the step may never have run.
func replaced(parts []*messages.Part, step, later uint32) bool {
	for parts[step].End <= later && parts[step].Parent != step {
		step = parts[step].Parent
	}
	return parts[step].Kind == messages.PartKind_PART_OR_ELSE
}

// Again reruns a failed workflow from the failed step, or from the start if whole is set. The
// arguments are as for Start. It reports whether the workflow has a tree; a map member has none of
// its own.
func Again(ctx *apply.Context, old *call.Record, c *messages.Enqueue, whole bool) bool {
	parts, onError := workflow.Parts(ctx.Tx, old.Seq)
	if len(parts) == 0 {
		return false
	}
	rec := accept(ctx, messages.CallIDFrom(c.Id), c, old.Name)
	workflow.StoreTree(ctx.Tx, values.OfWorkflows{Ctx: ctx}, rec.Seq, parts, onError, 0)
	if !whole {
		workflow.Takes(ctx.Tx, values.OfWorkflows{Ctx: ctx}, rec.Seq, old.Seq, &messages.Rerun{Of: old.Id})
	}
	inheritPlugs(ctx, rec, old)
	RunsAgain(ctx, old.Id, rec.Id)
	start(ctx, rec, inputOf(c))
	return true
}

// inputOf returns the input of a workflow. Its first argument is the document.
func inputOf(c *messages.Enqueue) []byte {
	if given := c.GetArguments().GetPositional(); len(given) > 1 {
		return given[1]
	}
	return nil
}

// checkStart rejects a workflow that cannot run. A node without workflow support would stop on it.
func checkStart(ctx *apply.Context, id messages.CallID, m *messages.StartWorkflow) *messages.Error {
	subject := func() string { return m.Name }
	if ctx.Partition.Level < messages.LevelWorkflows {
		return messages.Errorf(messages.Unavailable, op, m.Name, "workflows are not available until the upgrade of %s is complete", ctx.Group.Name()).
			WithHint("try again shortly; if the error persists, run `flowcli upgrade check`")
	}
	isProbe := m.Call.GetRoute() == shard.DuplicatesOnly // it may have no tree, and never starts
	if reason := workflow.InvalidTreeReason(ctx.Partition.Level, m.Parts, m.OnError); reason != "" && !isProbe {
		return messages.Errorf(messages.Invalid, op, m.Name, "%s", reason)
	}
	if refusal := calls.CheckArguments(ctx, id, op, subject, m.Call.GetArguments()); refusal != nil {
		return refusal
	}
	if refusal := checkAnchor(ctx, m); refusal != nil {
		return refusal
	}
	brought := append(m.Call.GetArguments().References(), workflow.References(m.Parts)...)
	if refusal := values.CheckPresent(ctx, op, subject, append(brought, messages.References(m.GetRerun().GetInput())...)); refusal != nil {
		return refusal
	}
	for _, p := range workflow.First(m.Parts) {
		if k, ok := ctx.Socket(p.Socket); ok && messages.GroupID(p.Partition) == ctx.Group {
			if refusal := overload.CheckRoom(ctx, k); refusal != nil {
				return refusal
			}
		}
	}
	return nil
}

// accept creates the call that represents a workflow. The call waits for its steps, not in a
// mailbox.
func accept(ctx *apply.Context, id messages.CallID, c *messages.Enqueue, name string) *call.Record {
	k := socketOf(ctx)
	rec := calls.Accept(ctx, k, id, c, call.Size(c.Arguments))
	if name != "" {
		rec.Name = call.Cut(name, messages.MaxName)
	}
	rec.State = messages.CallState_QUEUED
	stateindex.Wait(ctx.Tx, k.Number, rec.Seq)
	ctx.Enter(k, rec.State, rec.Size)
	ctx.Recent.Calls.Put(ctx.Tx, rec)
	return rec
}

func start(ctx *apply.Context, rec *call.Record, input []byte) {
	source := rec.Taskparent // set for a map member
	ctx.QueueWorkflowEvent(rec.Seq, func(e *workflow.Engine) workflow.Out {
		if e.Level >= messages.LevelStepOrigins {
			e.Source = source
		}
		return e.Start(input)
	})
}

// Configure sets the sinks and the retention of workflows. Their socket has no other settings.
func Configure(ctx *apply.Context, c *messages.ConfigureSocket) {
	k := socketOf(ctx)
	before := k.Config
	k.Config = &messages.ConfigureSocket{Socket: messages.WorkflowSocket, Name: messages.WorkflowSocket, Sinks: c.Sinks}
	if ctx.Partition.Level >= messages.LevelWorkflowRetention {
		k.Config.Retention = c.Retention
	}
	if k.Counts.Ended() > 0 && !proto.Equal(before.Retention, k.Config.Retention) {
		retention.SweepAt(ctx, k, ctx.Now)
	}
	sinks.Configured(ctx, k, before.Sinks)
	k.SaveConfig(ctx.Tx)
}

// socketOf returns the socket whose calls are workflows, and creates it on first use.
func socketOf(ctx *apply.Context) *socket.Socket {
	k, ok := ctx.Socket(messages.WorkflowSocket)
	if !ok {
		k = ctx.NewSocket(messages.WorkflowSocket)
		k.Stage, k.Config = socket.Workflow, &messages.ConfigureSocket{Socket: messages.WorkflowSocket, Name: messages.WorkflowSocket}
		k.SaveConfig(ctx.Tx)
	}
	return k
}
