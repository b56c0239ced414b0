package workflows

import (
	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/dead"
	"github.com/elasticcode/flow/internal/state/partition/state/workflow"
	"github.com/elasticcode/flow/messages"
)

// The redrive of a call whose function returned a workflow resumes that workflow, as the step of a
// rerun does. Such a call has no step that could name the earlier call, so Call.Resumption does. One
// from before Level080 lacks that, but has its parent and its ID.

// Resumed returns the call whose workflow a redrive with these arguments resumes. It is the failed call
// or, if that is a redrive that did not get so far, an earlier one.
func Resumed(ctx *apply.Context, failed *call.Record, arguments *messages.Arguments) PastAnswer {
	if ctx.Partition.Level < messages.Level080 {
		return PastAnswer{}
	}
	for range workflow.MostPast {
		switch {
		case failed == nil || !proto.Equal(call.Arguments(ctx.Tx, failed), arguments):
			return PastAnswer{}
		case len(failed.Workflow) > 0:
			return PastAnswer{failed.ID(), failed}
		case failed.Resumption != nil:
			return findAnswered(ctx, earlierCall(failed))
		}
		failed = originalOf(ctx, failed)
	}
	return PastAnswer{}
}

// originalOf returns the stored call whose redrive a call is, or nil.
func originalOf(ctx *apply.Context, rec *call.Record) *call.Record {
	parent := messages.CallIDFrom(rec.Parent)
	if parent.IsZero() || dead.RedrivenID(parent, ctx.Group) != rec.ID() {
		return nil
	}
	place, ok := call.Find(ctx.Tx, parent)
	if !ok {
		return nil
	}
	return call.At(ctx.Tx, place)
}

// CheckResumable refuses a redrive that would repeat finished steps, because the workflow that a call
// returned is no longer stored.
func CheckResumable(ctx *apply.Context, op, subject string, past *call.Record) *messages.Error {
	last := messages.CallIDFrom(past.Workflow)
	if _, stored := call.Find(ctx.Tx, last); !stored {
		return messages.Errorf(messages.Gone, op, subject, "workflow %s is no longer stored, so a redrive would repeat its finished steps", last).
			WithHint("to run all steps again, send a new call, and discard the letter with `flowcli dead drop`")
	}
	if roundsDropped(ctx, past) {
		return messages.Errorf(messages.Gone, op, subject, "the first round of the call's loop is no longer stored, so a redrive would repeat all rounds").
			WithHint("to continue from the failure, run `flowcli rerun %s`", last)
	}
	return nil
}
