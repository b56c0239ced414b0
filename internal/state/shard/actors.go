package shard

import (
	"errors"
	"fmt"

	"github.com/elasticcode/flow/messages"
)

// refuseMember returns a refusal about an actor or a mailbox key. The reason follows "the actor" or "the key".
func refuseMember(kind messages.KindError, class, name, reason string) *messages.Error {
	if _, isKey := SocketOfKeys(class); isKey {
		return messages.Errorf(kind, "find mailbox", fmt.Sprintf("%.80q", name), "the key %s", reason)
	}
	return messages.Errorf(kind, "find actor", fmt.Sprintf("%s %.80q", class, name), "the actor %s", reason)
}

// Moved returns the refusal of a read or an edit that must go to another partition.
func Moved(class, actor string, to messages.GroupID) *messages.Error {
	refusal := refuseMember(messages.Conflict, class, actor, fmt.Sprintf("is in partition %d", to))
	refusal.MovedTo = to
	return refusal.WithCode(messages.ErrorCode_ACTOR_MOVED)
}

// MovedTo returns the partition that a result of Moved names.
func MovedTo(err error) (to messages.GroupID, ok bool) {
	refusal, ok := errors.AsType[*messages.Error](err)
	if !ok || refusal.Code != messages.ErrorCode_ACTOR_MOVED {
		return 0, false
	}
	return refusal.MovedTo, true
}

// Moving returns the refusal of a read or an edit that must wait until an actor has arrived.
func Moving(class, actor string) *messages.Error {
	return refuseMember(messages.Unavailable, class, actor, "is moving to another shard").
		WithCode(messages.ErrorCode_ACTOR_MOVING).WithHint("try again shortly")
}

// IsMoving reports whether an error is a result of Moving.
func IsMoving(err error) bool { return messages.CodeOf(err) == messages.ErrorCode_ACTOR_MOVING }

// Unsettled returns the refusal of an operation that a class's move prevents for now.
func Unsettled(op, class string) *messages.Error {
	return messages.Errorf(messages.Unavailable, op, "class "+class, "its actors are moving between shards").
		WithHint("try again shortly; `flowcli ls shards` shows the move")
}

// BatchRefused returns the refusal of a batch for a spread class or spread keys. The clients of release 0.7.0 match
// the end of its reason.
func BatchRefused(op, socket string, r *messages.Route) *messages.Error {
	members := "the actors of this class"
	if ByKey(r) {
		members = "the keys of this function"
	}
	return messages.Errorf(messages.Invalid, op, "socket "+socket, "%s are in several shards, so its calls cannot form a batch", members).
		WithCode(messages.ErrorCode_SPREAD_CLASS).WithHint("send the calls one by one")
}
