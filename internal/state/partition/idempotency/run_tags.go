package idempotency

import (
	"slices"

	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/retention"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/messages"
)

// ReasonOtherRunTags is the reason to refuse a key whose call may belong to another tenant.
const ReasonOtherRunTags = "the idempotency key was already used with other run tags"

// RequireRunTags replaces the reply to a duplicate with a conflict if the first call has other run tags.
func RequireRunTags(ctx *apply.Context, sent *messages.RunTags, reply *messages.Reply, refusal *messages.Error) (*messages.Reply, *messages.Error) {
	id := messages.CallIDFrom(reply.GetEnqueued().GetId())
	if refusal != nil || !HasOtherRunTags(ctx, id, sent) {
		return reply, refusal
	}
	return nil, messages.Errorf(messages.Conflict, apply.OpRun, id.String(), ReasonOtherRunTags).
		WithHint("put the tenant into the key, or remove the run tags that differ between requests, such as a request's ID")
}

// HasOtherRunTags reports whether a known ID was sent with other run tags. It is false if they were erased,
// and for a dropped call that had none.
func HasOtherRunTags(ctx *apply.Context, id messages.CallID, sent *messages.RunTags) bool {
	if ctx.Partition.Level < messages.Level080 {
		return false
	}
	if place, ok := call.Known(ctx.Tx, id); ok {
		rec := call.At(ctx.Tx, place)
		return !call.IsErased(rec.Content) && !slices.Equal(rec.RunTags.GetPairs(), sent.GetPairs())
	}
	if a, ok := ctx.FindArrival(id); ok {
		return !slices.Equal(a.RunTags.GetPairs(), sent.GetPairs())
	}
	d, _ := retention.Remembered(ctx, id, 1)
	return d.RunTags != 0 && d.RunTags != call.HashRunTags(sent)
}
