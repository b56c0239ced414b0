package callinfo

import (
	"context"
	"errors"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/messages"
)

// Last is the ID alias for the user's latest call, or latest workflow in workflow commands.
const Last = "last"

// IsShortID reports whether text has the form of an abbreviated call ID.
func IsShortID(text string) bool {
	_, notFull := messages.ParseCallID(text)
	_, err := messages.ParseIDPattern(text)
	return notFull != nil && err == nil
}

// ByKey returns the ID of a socket's call for an idempotency key, and the call if it is readable. If
// another socket in the partition used the key first, the call has the alternate ID.
func ByKey(ctx context.Context, net *client.Client, socket *messages.Object, key string) (string, *messages.CallInfo) {
	first := messages.NewCallID(key, messages.GroupID(socket.GetSocket().GetPartition()), 0)
	alternate := first.Alternate(messages.ScopeOf(socket.GetId(), "")).String()
	if call, err := net.GetCall(ctx, alternate, false); err == nil || errors.Is(err, messages.Gone) {
		return alternate, call
	}
	call, err := net.GetCall(ctx, first.String(), false)
	if err == nil && call.Socket != socket.GetName() {
		return alternate, nil
	}
	return first.String(), call
}
