package letters

import (
	"bytes"
	"context"
	"encoding/json"
	"slices"
	"strings"

	"github.com/elasticcode/flow/internal/api/spread"
	"github.com/elasticcode/flow/internal/api/target"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/internal/state/partition/calls"
	"github.com/elasticcode/flow/messages"
)

// Users see one value as the argument of a subscriber or of a batch's member. This file lets them edit it as one.

// checkEdit checks a letter's new arguments, and returns those to store. data is the text from which they were
// spread, or empty.
func (s *Service) checkEdit(ctx context.Context, op string, to *target.Socket, old, edited *messages.Arguments, data string) (*messages.Arguments, error) {
	var socket *messages.Socket
	err := s.reads.View(ctx, func(view kv.View, _ uint64) error {
		o, _ := model.Get(view, messages.Kind_KIND_SOCKET, to.ID)
		socket = o.GetSocket()
		return nil
	})
	if err != nil {
		return nil, err
	}
	isSubscriber, isMethod := len(socket.GetSubscriptions()) > 0, socket.GetKind().Method()
	refusal := target.CheckArguments(op, to, edited)
	if value, err := spread.Value([]byte(data)); refusal != nil && err == nil && len(edited.Named) > 0 && (isSubscriber || socket.GetBatch() > 0) {
		whole := messages.Only(value)
		if isMethod && len(old.GetPositional()) > 0 {
			whole.Positional = [][]byte{old.Positional[0], value}
		}
		if target.CheckArguments(op, to, whole) == nil {
			edited, refusal = whole, nil
		}
	}
	if refusal == nil && isSubscriber && isMethod {
		edited = withActorOfMessage(socket.Subscriptions, old, edited)
	}
	return edited, refusal
}

// withActorOfMessage returns a method's edited arguments with the actor that their message names now. It keeps an
// actor that the user has changed, or that the earlier message did not name.
func withActorOfMessage(subscriptions []*messages.Subscription, old, edited *messages.Arguments) *messages.Arguments {
	if len(old.GetPositional()) != 2 || len(edited.Positional) != 2 || !bytes.Equal(old.Positional[0], edited.Positional[0]) {
		return edited
	}
	actor, hadActor := actorAt(old.Positional[0], "")
	at := slices.IndexFunc(subscriptions, func(s *messages.Subscription) bool {
		before, wasNamed := actorAt(old.Positional[1], s.Actor)
		_, isNamed := actorAt(edited.Positional[1], s.Actor)
		isUnread := !json.Valid(old.Positional[1]) // it is a large value
		return isNamed && (!hadActor || isUnread || wasNamed && before == actor)
	})
	if at < 0 {
		return edited
	}
	actor, _ = actorAt(edited.Positional[1], subscriptions[at].Actor)
	id, _ := json.Marshal(actor) // a string always has a JSON form
	return &messages.Arguments{Positional: [][]byte{id, edited.Positional[1]}, Named: edited.Named}
}

// actorAt returns the actor's ID in a field of a value, or in the value itself if the path is empty.
func actorAt(value []byte, path string) (id string, ok bool) {
	for name := range strings.FieldsFuncSeq(path, func(r rune) bool { return r == '.' }) {
		var fields map[string]json.RawMessage
		if json.Unmarshal(value, &fields) != nil {
			return "", false
		}
		value = fields[name]
	}
	return calls.ActorID(messages.Only(value))
}
