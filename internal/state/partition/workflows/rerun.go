package workflows

import (
	"bytes"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/idempotency"
	"github.com/elasticcode/flow/internal/state/partition/retention"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/workflow"
	"github.com/elasticcode/flow/internal/state/partition/values"
	"github.com/elasticcode/flow/messages"
)

// In a rerun, a step whose function returned a workflow is called again, because the fix may be in
// that function and permissions are checked for each returned workflow. If it returns the same
// workflow, that one is a rerun too. So is each round of its loop, as long as the rounds stay the
// same.

// withPastAnswer returns a step that records which earlier call returned a workflow at this position:
// the call that it reruns or, if that one did not get so far, the one before.
func withPastAnswer(ctx *apply.Context, step *messages.Step, old *call.Record) *messages.Step {
	answered := old.Step.GetAnswered()
	if len(old.Workflow) > 0 {
		answered = old.Id
	} else if old.Relayed() && ctx.Partition.Level >= messages.Level080 { // only its leader knows
		answered = old.Leader
	}
	if len(answered) == 0 || ctx.Partition.Level < messages.LevelInnerReruns {
		return step
	}
	step = proto.CloneOf(step)
	step.Answered = answered
	return step
}

// reuseRound makes a returned workflow reuse the same round of the earlier call, if the tree and
// input are equal.
func reuseRound(ctx *apply.Context, head, round *call.Record, given *messages.Arguments) {
	old, ok := pastRound(ctx, head, round.Step.Loop.GetRound())
	if !ok || !workflow.Known(ctx.Tx, old.Seq) || !workflow.Load(ctx.Tx, old.Seq).Over || !proto.Equal(call.Arguments(ctx.Tx, old), given) {
		return
	}
	// The last step of a past round is called again. Without its sleeps, a loop that polls would do so at full speed.
	workflow.Takes(ctx.Tx, values.OfWorkflows{Ctx: ctx}, round.Seq, old.Seq, &messages.Rerun{Of: old.Id, Sleeps: old.Passed()})
	RunsAgain(ctx, old.Id, round.Id)
}

// firstRoundDropped reports whether a call resumes a loop whose first round finished and was dropped.
// The new answer cannot be compared with that round, so every round would run again.
func firstRoundDropped(ctx *apply.Context, head *call.Record) bool {
	past := pastAnswer(ctx, head).Record
	return past != nil && ctx.Partition.Level >= messages.LevelWorkflowRetention && roundsDropped(ctx, past)
}

// roundsDropped reports whether the first workflow that a call returned has finished and was dropped.
func roundsDropped(ctx *apply.Context, past *call.Record) bool {
	first := past.AnswerID()
	return resultDropped(ctx, first) || ctx.Partition.Level >= messages.Level080 && !idempotency.Known(ctx, first)
}

// PastAnswer is the earlier call that returned a workflow in the place of a rerun's step or of a redrive. It is zero
// if no such call is stored.
type PastAnswer struct {
	ID     messages.CallID
	Record *call.Record // nil if the search continues at ID in another shard
}

func (p PastAnswer) isElsewhere() bool { return p.Record == nil && !p.ID.IsZero() }

func pastAnswer(ctx *apply.Context, rec *call.Record) PastAnswer {
	if id := earlierCall(rec); !id.IsZero() {
		return findAnswered(ctx, id)
	}
	if original := originalOf(ctx, rec); original != nil {
		return Resumed(ctx, original, call.Arguments(ctx.Tx, rec))
	}
	return PastAnswer{}
}

// earlierCall returns where the search for a call's PastAnswer starts.
func earlierCall(rec *call.Record) messages.CallID {
	if rec.Resumption != nil {
		return messages.CallIDFrom(rec.Resumption.Call)
	}
	return messages.CallIDFrom(rec.Step.GetAnswered())
}

// findAnswered returns the PastAnswer that an earlier call leads to. The leader of a relayed step may have returned
// no workflow, and then names the call before it.
func findAnswered(ctx *apply.Context, id messages.CallID) PastAnswer {
	followsRelays := ctx.Partition.Level >= messages.Level080
	for range workflow.MostPast {
		if followsRelays && id.Partition() != ctx.Group {
			return PastAnswer{ID: id}
		}
		place, ok := call.Find(ctx.Tx, id)
		if !ok {
			break
		}
		switch rec := call.At(ctx.Tx, place); {
		case len(rec.Workflow) > 0 || !followsRelays:
			return PastAnswer{id, rec}
		case rec.Relayed():
			id = messages.CallIDFrom(rec.Leader)
		default:
			id = earlierCall(rec)
		}
	}
	return PastAnswer{}
}

// memberDropped reports whether a map member cannot be rerun without the risk of repeating its steps.
func memberDropped(ctx *apply.Context, home *call.Record, b workflow.Begin) bool {
	id := latestMade(ctx, pastSteps(ctx, home, b, ctx.Group))
	if _, ok := call.Find(ctx.Tx, id); ok {
		return false
	}
	if !b.Ran || resultDropped(ctx, id) {
		return resultDropped(ctx, id)
	}
	// The dropped member did not finish. The IDs of its steps show which of them did, until those are forgotten.
	for s := range workflow.Past(ctx.Tx, workflow.Load(ctx.Tx, home.Seq), ctx.Partition.Level) {
		place, ok := call.Find(ctx.Tx, messages.CallIDFrom(s.Rerun.Of))
		if !ok || ctx.Gaps().Due(call.At(ctx.Tx, place).Received, apply.Remembered.Microseconds()) <= ctx.Now {
			return true
		}
	}
	return !idempotency.Known(ctx, id)
}

// pastRound returns a round of the latest earlier call whose loop reached that round.
func pastRound(ctx *apply.Context, head *call.Record, round uint32) (*call.Record, bool) {
	for range workflow.MostPast {
		if head = pastAnswer(ctx, head).Record; head == nil {
			break
		}
		if rec, ok := findRound(ctx, head, round); ok {
			return rec, true
		}
	}
	return nil, false
}

// findRound returns a round of a call's loop. It skips those of earlier calls with the same ID.
func findRound(ctx *apply.Context, head *call.Record, round uint32) (*call.Record, bool) {
	for id := roundID(ctx, head, round); ; id = idempotency.NextID(id) {
		place, ok := call.Find(ctx.Tx, id)
		if !ok {
			return nil, false
		}
		if place.Seq > head.Seq || !idempotency.Reusable(ctx, head.ID()) {
			return call.At(ctx.Tx, place), true
		}
	}
}

// pastSteps returns the IDs of a rerun's step in the earlier workflows, newest first.
func pastSteps(ctx *apply.Context, home *call.Record, b workflow.Begin, to messages.GroupID) [][]byte {
	id := func(of []byte) []byte {
		return messages.StepID(messages.CallIDFrom(of), b.Step.Part, b.Step.Member, to).Bytes()
	}
	ids := [][]byte{id(b.Takes.Of)}
	for s := range workflow.Past(ctx.Tx, workflow.Load(ctx.Tx, home.Seq), ctx.Partition.Level) {
		if !bytes.Equal(s.Rerun.Of, b.Takes.Of) {
			ids = append(ids, id(s.Rerun.Of))
		}
	}
	return ids
}

// noCall ends the past IDs of a step that has finished. If its partition gets as far as this ID, it has
// forgotten the call, and the step must fail.
var noCall = []byte{}

// latestMade returns the first of the given calls that exists or existed, or else the last.
func latestMade(ctx *apply.Context, ids [][]byte) (id messages.CallID) {
	for _, text := range ids {
		id = messages.CallIDFrom(text)
		_, there := call.Find(ctx.Tx, id)
		if _, dropped := retention.Remembered(ctx, id, 1); there || dropped {
			break
		}
	}
	return id
}

// RunsAgain records which workflow or call reruns a workflow, if it is still stored.
func RunsAgain(ctx *apply.Context, old, by []byte) {
	if len(old) == 0 || ctx.Partition.Level < messages.LevelOnce {
		return
	}
	if place, ok := call.Find(ctx.Tx, messages.CallIDFrom(old)); ok && workflow.Known(ctx.Tx, place.Seq) {
		workflow.RunsAgain(ctx.Tx, place.Seq, by)
	}
}

// checkNotRerun rejects a rerun of a workflow that another rerun has finished or is running. A rerun reuses
// the workflow that it names, not later reruns, so it would repeat their work.
func checkNotRerun(ctx *apply.Context, m *messages.StartWorkflow, old *messages.WorkflowState) *messages.Error {
	if !m.Once || len(old.Again) == 0 {
		return nil
	}
	by := messages.CallIDFrom(old.Again)
	refusal := messages.Errorf(messages.Conflict, op, "workflow "+messages.CallIDFrom(m.Rerun.Of).String(), "the workflow was already rerun as %s; rerunning the original again would run the same steps twice", by)
	if place, ok := call.Find(ctx.Tx, by); ok {
		if state := call.At(ctx.Tx, place).State; state == messages.CallState_FAILED || state == messages.CallState_CANCELLED {
			return refusal.WithHint("that rerun has not finished either; continue from it with: flowcli rerun %s", by)
		}
	}
	return refusal.WithHint("flowcli task result %s shows its result; to repeat work, name the first part to run with --from (from in the API), or root for the whole workflow", by)
}
