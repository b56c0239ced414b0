package partition

import (
	"fmt"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/outbox"
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/moves"
	"github.com/elasticcode/flow/internal/state/partition/state/value"
	"github.com/elasticcode/flow/internal/state/partition/values"
	"github.com/elasticcode/flow/messages"
)

// deliver applies the next commands of another group's stream, one after the
// other. The reply is the first that refuses, or else the last.
func deliver(ctx *apply.Context, d *messages.Deliver) (all messages.Result, err error) {
	for _, parcel := range outbox.Unpack(d) {
		r, err := deliverOne(ctx, messages.GroupID(d.From), parcel)
		if err != nil {
			return r, err
		}
		if all.Reply.GetError() == nil {
			all.Reply = r.Reply
		}
		all.Effects = append(all.Effects, r.Effects...)
	}
	return all, nil
}

// deliverOne applies the next command of another group's stream. One that was
// applied before is answered, and changes nothing. A command that is refused
// still counts as delivered: it would be refused again for ever.
func deliverOne(ctx *apply.Context, from messages.GroupID, d outbox.Message) (messages.Result, error) {
	subject := fmt.Sprintf("message %d of group %d", d.Seq, from)
	if d.Command.Type == messages.CommandDeliver {
		return messages.Refused(messages.Errorf(messages.Invalid, "deliver", subject, "internal error: deliveries between Raft groups cannot be nested")), nil
	}
	inner, err := d.Command.Decode()
	if err != nil {
		return messages.Result{}, err
	}
	if refusal := undeliverable(ctx, from, d.Seq, subject, inner); refusal != nil {
		return messages.Refused(refusal), nil
	}
	fresh, err := outbox.Accept(ctx.Tx, from, d.Seq)
	if err != nil {
		return messages.Refused(messages.Errorf(messages.Conflict, "deliver", subject, "%v", err).
			WithHint("send the earlier messages first")), nil
	}
	if !fresh {
		return messages.Result{Reply: &messages.Reply{}}, nil
	}
	return applyOne(ctx, inner)
}

// undeliverable refuses a message whose large values are not here yet. It does
// not count as delivered: it comes again, behind their chunks.
func undeliverable(ctx *apply.Context, from messages.GroupID, seq uint64, subject string, inner proto.Message) *messages.Error {
	refs := values.ReferencesIn(inner)
	if len(refs) == 0 || outbox.Accepted(ctx.Tx, from, seq) {
		return nil
	}
	return values.CheckPresent(ctx, "deliver", func() string { return subject }, refs)
}

// delivered forgets the messages that a group has applied.
func delivered(ctx *apply.Context, d *messages.Delivered) *messages.Reply {
	outbox.Drop(ctx.Tx, messages.GroupID(d.To), d.Seq)
	values.DropNames(ctx, value.Arrived(ctx.Tx, messages.GroupID(d.To), d.Seq))
	moves.OutboxAcknowledged(ctx)
	return &messages.Reply{}
}
