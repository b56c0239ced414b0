package workflows

import (
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/fault/plant"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/calls"
	"github.com/elasticcode/flow/internal/state/partition/idempotency"
	"github.com/elasticcode/flow/internal/state/partition/plugs"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/internal/state/partition/state/workflow"
	"github.com/elasticcode/flow/internal/state/storedtext"
	"github.com/elasticcode/flow/messages"
)

// A call whose function returns a workflow waits for it, which is round 1 of a loop. If the last
// step of a round also returns a workflow, the step and the round finish immediately, and the call
// waits for the new workflow. All rounds are stored in that call's partition.

// maxRoundBytes limits the message that carries the next round, which must fit in one log entry.
const maxRoundBytes = 2 * messages.MaxInline

// loopOf returns the loop that a call starts by returning a workflow.
func loopOf(ctx *apply.Context, rec *call.Record) *messages.Loop {
	if ctx.Partition.Level < messages.LevelLoops {
		return nil
	}
	saved := ctx.Partition.Level >= messages.LevelNested && ctx.Processor(ctx.MustSocket(rec.Socket).Config.Processor).Config.GetBuiltinEcho()
	return &messages.Loop{Call: rec.Id, Round: 1, Sockets: append(slices.Clone(rec.Step.GetLoop().GetSockets()), rec.Socket), Saved: saved}
}

// asRound returns the message that makes a returned workflow the next round of its loop, or nil if
// the call must wait for the workflow itself. m is given with its parts unpacked.
func asRound(ctx *apply.Context, rec *call.Record, given, m *messages.StartWorkflow) *messages.EndedStep {
	loop := rec.Step.GetLoop()
	if loop == nil || ctx.Partition.Level < messages.LevelLoops || !rec.Answered() {
		return nil
	}
	if (loop.Saved || len(ctx.MustSocket(rec.Socket).Config.Plugs) > 0) && !slices.Contains(loop.Sockets, rec.Socket) {
		return nil // a saved workflow must stay viewable and rerunnable, and plugs need the result
	}
	round := &messages.EndedStep{Step: proto.CloneOf(rec.Step), Call: rec.Id, State: messages.CallState_FINISHED, Next: given, Brings: brings(referencesOf(given, m))}
	if proto.Size(round) > maxRoundBytes {
		return nil
	}
	return round
}

// referencesOf returns the large values and blobs of a returned workflow. m is given with its parts unpacked.
func referencesOf(given, m *messages.StartWorkflow) []messages.Reference {
	return slices.Concat(messages.References(given.Packed), m.GetCall().GetArguments().References(), workflow.References(m.Parts))
}

// brings encodes references for a message to another partition.
func brings(refs []messages.Reference) (encoded [][]byte) {
	var blobs []messages.Reference
	for _, r := range refs {
		if r.Blob {
			blobs = append(blobs, r)
		} else {
			encoded = append(encoded, r.Value())
		}
	}
	for _, r := range messages.Distinct(blobs) {
		encoded = append(encoded, messages.Blob{Hash: r.Hash, Size: r.Size}.Stored())
	}
	return encoded
}

// passStep finishes the last step of a round, and reports the next round to its workflow. The leader of a relayed
// step reports through its follower.
func passStep(ctx *apply.Context, rec *call.Record, round *messages.EndedStep) {
	pass(ctx, ctx.MustSocket(rec.Socket), rec)
	if len(rec.RelayOf) > 0 {
		round.Relay, round.Commit, round.Step = rec.RelayOf, rec.Commit, &messages.Step{Trail: round.Step.Trail}
		ctx.RelayEnded(round)
		return
	}
	ctx.Workflows = append(ctx.Workflows, apply.WorkflowEvent{Place: rec.Step.Workflow, Home: messages.CallIDFrom(rec.Flowparent).Partition(), Ended: round})
}

// pass finishes a round or its last step with a null result, because every finished call has a
// result.
func pass(ctx *apply.Context, k *socket.Socket, rec *call.Record) {
	rec.Step, rec.Workflow = proto.CloneOf(rec.Step), nil // other records share the step's loop
	loop := rec.Step.Loop
	loop.Passed = true
	rec.Note(ctx.Now, call.Passed, storedtext.NextRound.At(ctx.Partition.Level, loop.Round+1, messages.CallIDFrom(loop.Call)))
	calls.Terminate(ctx, k, rec, messages.CallState_FINISHED, plugs.Ending{Result: []byte("null"), Taken: rec.Relayed()})
}

// nextRound replaces a round with the workflow that its last step returned.
func nextRound(ctx *apply.Context, place uint64, ended *messages.EndedStep, budget *int) {
	if !workflow.Known(ctx.Tx, place) || workflow.Load(ctx.Tx, place).Over {
		return
	}
	head, ok := ctx.Recent.Calls.Take(ctx.Tx, load(ctx, place).Step.Workflow)
	if !ok || !head.Answered() {
		calls.Stop(ctx, call.Place{Seq: place}, storedtext.ParentCancelled.At(ctx.Partition.Level))
		return
	}
	m, refusal := unpacked(ctx, ended.Next)
	if refusal != nil {
		apply.Fail("the next round of call %s: %v", head.ID(), refusal) // the step's partition already validated it
	}
	out := open(ctx, place, budget).Pass(workflow.Step{Part: ended.Step.Part})
	if out.End == nil {
		return
	}
	applyOutput(ctx, place, out)
	before, legacy := ended.Step.Loop, out.End.Carryover
	if plant.On(plant.RoundForgets) {
		legacy = new(workflow.Carryover)
	}
	loop := &messages.Loop{Call: before.Call, Round: before.Round + 1, Sockets: before.Sockets}
	head.Workflow = idempotency.UnusedIfReused(ctx, head.ID(), roundID(ctx, head, loop.Round)).Bytes()
	ctx.Recent.Calls.Put(ctx.Tx, head)
	next := acceptAnswer(ctx, head, m, ended.Call, &messages.Step{Loop: loop, Trail: ended.Step.Trail})
	if workflow.Load(ctx.Tx, place).Rerun != nil {
		reuseRound(ctx, head, next, m.GetCall().GetArguments())
	}
	if legacy.Paused() {
		next.Note(ctx.Now, call.Paused, storedtext.PausedRound.At(ctx.Partition.Level))
		ctx.Recent.Calls.Put(ctx.Tx, next)
	}
	e := open(ctx, next.Seq, budget)
	e.Source = ended.Call
	applyOutput(ctx, next.Seq, e.Succeed(legacy, inputOf(m.GetCall())))
}

// roundID returns the ID of a round of the loop that a call waits for.
func roundID(ctx *apply.Context, head *call.Record, round uint32) messages.CallID {
	if round <= 1 {
		return head.AnswerID()
	}
	// An ID derived from the previous one has only 46 unique bits, too few for 100,000 rounds and
	// their steps.
	return messages.DeriveCallID(head.ID().String(), "round", uint64(round), ctx.Group)
}

// Current maps a past round of a loop to the latest round, which a client cannot know. It maps any
// other call to itself.
func Current(view kv.View, place call.Place) call.Place {
	rec := call.At(view, place)
	if !rec.Passed() || !rec.Step.Answers {
		return place
	}
	if head, ok := call.Get(view, rec.Step.Workflow); ok {
		if latest, ok := call.Find(view, messages.CallIDFrom(head.Workflow)); ok {
			return latest
		}
	}
	return place
}
