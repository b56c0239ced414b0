package calls

import (
	"encoding/json"
	"fmt"

	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/state/actor"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/keyed"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/messages"
)

// HookSocket returns the socket of a class's current hook for an event, if it has one.
func HookSocket(ctx *apply.Context, scope uint32, event string) (*socket.Socket, bool) {
	k, ok := MethodSocket(ctx, scope, actor.HookMethod(event))
	return k, ok && k.Config.On == event
}

// CallHook calls a hook of an actor for a subject, and returns the call's ID. No mailbox limit applies,
// because a refused call would leave the other hook without its partner.
func CallHook(ctx *apply.Context, k *socket.Socket, cause, actorID, subject string) messages.CallID {
	first, _ := json.Marshal(actorID) // a string always has a JSON form
	second, _ := json.Marshal(subject)
	e := &messages.Enqueue{Arguments: &messages.Arguments{Positional: [][]byte{first, second}}, Owner: AccountOf(ctx, k), Tags: messages.SubjectTags(subject)}
	id := unusedHookID(ctx, fmt.Sprintf("%s %q %q", cause, actorID, subject), k.ID)
	rec := Accept(ctx, k, id, e, call.Size(e.Arguments))
	rec.Scope, rec.MailboxKey = k.Class, actorID
	admitOrRelay(ctx, k, rec, e.Arguments)
	return id
}

// unusedHookID derives an ID that no call has. One command can name an actor twice.
func unusedHookID(ctx *apply.Context, cause, socketID string) messages.CallID {
	for ordinal := uint64(0); ; ordinal++ {
		id := messages.DeriveCallID(cause, socketID, ordinal, ctx.Group)
		if _, isUsed := call.Find(ctx.Tx, id); !isUsed {
			return id
		}
	}
}

// VisitsEnded restarts the expiry of an actor whose last visit has ended.
func VisitsEnded(ctx *apply.Context, id keyed.ID) { touchActor(ctx, id) }
