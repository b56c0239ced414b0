package queues

import (
	"errors"

	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/calls"
	"github.com/elasticcode/flow/internal/state/partition/gates"
	"github.com/elasticcode/flow/internal/state/partition/idempotency"
	"github.com/elasticcode/flow/internal/state/partition/state/gate"
	"github.com/elasticcode/flow/internal/state/partition/state/queue"
	"github.com/elasticcode/flow/internal/state/partition/values"
	"github.com/elasticcode/flow/messages"
)

// This file has the rules of topics that other queues do not have.

// maxDelivered limits a message's size times its subscribers, because one command may parse it for each of their keys.
const maxDelivered = 16 * messages.MaxFanOut

// Reasons why a topic's message became a dead letter. They are stored, unlike the texts of rejections.
const (
	reasonUnmatched = "no subscriber matches the message"
	reasonNoTopic   = "the topic does not exist"
	reasonTooLarge  = "the message is too large for this number of subscribers"
)

// checkMessage rejects anything but one value, and a required message without subscribers.
func checkMessage(q *messages.ConfigureQueue, m *messages.Publish, subscribers []*messages.Binding) *messages.Error {
	switch {
	case len(m.Arguments.GetPositional()) != 1 || len(m.Arguments.Named) > 0:
		return messages.Errorf(messages.Invalid, opPublish, "topic "+q.Name, "a message must be exactly one value")
	case len(subscribers) == 0 && !m.Optional:
		return messages.Errorf(messages.NotFound, opPublish, "topic "+q.Name, reasonUnmatched).WithCode(messages.ErrorCode_NO_SUBSCRIBER).
			WithHint("`flowcli ls subscriptions` shows the bindings")
	}
	return nil
}

func isUnmatched(refusal *messages.Error) bool {
	return refusal != nil && refusal.Code == messages.ErrorCode_NO_SUBSCRIBER
}

// buryUnmatched makes a client's message the dead letter of its topic.
func buryUnmatched(ctx *apply.Context, m *messages.Publish) *messages.Reply {
	id := messages.CallIDFrom(m.Id)
	bury(ctx, id, queue.Load(ctx.Tx, m.Queue).Name, m, reasonUnmatched)
	return apply.Enqueued(id, messages.CallState_FAILED, false)
}

func bury(ctx *apply.Context, id messages.CallID, name string, m *messages.Publish, reason string) {
	gates.NewDeadLetter(ctx, &messages.Arrival{Id: id.Bytes(), Input: gate.TopicMessage, Socket: m.Queue, Name: name, Arguments: m.Arguments, RoutingKey: m.RoutingKey,
		Content: m.Content, Owner: m.Owner, Tracking: RunOf(m), Parent: m.Parent, Trace: m.Trace, RunTags: m.RunTags}, reason)
}

// SendCommitted takes a committed message to the partition that its ID names.
func SendCommitted(ctx *apply.Context, m *messages.Publish) {
	if to := messages.CallIDFrom(m.Id).Partition(); to != ctx.Group {
		values.Mail(ctx, to, m)
	} else {
		acceptCommitted(ctx, m)
	}
}

// acceptMailed accepts a committed message from another partition.
func acceptMailed(ctx *apply.Context, m *messages.Publish) *messages.Error {
	id, refusal := calls.ReadID(ctx, m.Id, 1)
	if refusal == nil {
		refusal = values.CheckPresent(ctx, opPublish, id.String, values.ReferencesIn(m))
	}
	if refusal == nil {
		acceptCommitted(ctx, m)
	}
	return refusal
}

// acceptCommitted publishes a message that its sender cannot take back. The limits of mailboxes do not
// apply, and what the topic refuses becomes a dead letter.
func acceptCommitted(ctx *apply.Context, m *messages.Publish) {
	if m.PostponedCalls == 0 && (IsBusy(ctx) || hasPostponed(ctx)) {
		postpone(ctx, m)
		return
	}
	m.PostponedCalls = 0
	id := messages.CallIDFrom(m.Id)
	if idempotency.Known(ctx, id) {
		if unused, ok := idempotency.ReplacementID(ctx, messages.CallIDFrom(m.Parent), id); ok {
			bury(ctx, unused, m.CommittedTo, m, idempotency.ReasonIDInUse)
		}
		return
	}
	switch _, refusal := publishNew(ctx, id, m, false); {
	case refusal == nil:
	case isUnmatched(refusal):
		bury(ctx, id, m.CommittedTo, m, reasonUnmatched)
	case !errors.Is(refusal, messages.NotFound):
		bury(ctx, id, m.CommittedTo, m, reasonTooLarge)
	case !m.Optional:
		bury(ctx, id, m.CommittedTo, m, reasonNoTopic)
	}
}
