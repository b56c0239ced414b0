package main

import (
	"context"
	"errors"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/messages"
)

// callOfKey returns the ID of the call that a socket has for an idempotency key, and the call if it
// can be read. If another socket of the partition got the key first, that is the alternate ID.
func callOfKey(ctx context.Context, net *client.Client, socket *messages.Object, key string) (string, *messages.CallInfo) {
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
