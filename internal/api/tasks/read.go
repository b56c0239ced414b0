package tasks

import (
	"context"
	"slices"

	"connectrpc.com/connect"

	"github.com/elasticcode/flow/internal/api/rpc"
	"github.com/elasticcode/flow/messages"
)

const opRead = "read"

// Read serves Actors/Read.
func (t *Service) Read(ctx context.Context, request *connect.Request[messages.RunRequest]) (*connect.Response[messages.CallInfo], error) {
	if err := t.running.Enter(opRead); err != nil {
		return nil, err
	}
	defer t.running.Leave()
	m := request.Msg
	if option := storedOption(m); option != "" {
		return nil, messages.Errorf(messages.Invalid, opRead, "socket "+m.Socket, "a read cannot have %s, because it is not stored", option).
			WithHint("remove the option, or use run instead of read")
	}
	to, err := t.sockets.Find(ctx, opRead, m.Socket)
	if err == nil && !to.IsReadOnly() { // this node's model may be outdated
		to, err = t.sockets.FindLatest(ctx, opRead, m.Socket)
	}
	if err != nil {
		return nil, err
	}
	if !to.IsReadOnly() {
		return nil, messages.Errorf(messages.Invalid, opRead, "socket "+to.Name, "the function is not a read-only method of an actor").
			WithHint("declare the method as read-only, or use run instead of read")
	}
	info, err := t.RunAs(ctx, request.Header(), m)
	return rpc.Respond(info, err)
}

// storedOption names an option of a request that only a stored call can have, or returns "".
func storedOption(m *messages.RunRequest) string {
	switch {
	case m.Id != "":
		return "an idempotency key"
	case m.Delay != 0 || m.NotBefore != 0:
		return "a delay"
	case m.Priority != 0:
		return "a priority"
	case len(m.Tags) > 0 && !slices.Equal(m.Tags, messages.SubjectTags(messages.SubjectOf(m.Tags))):
		return "tags"
	case m.Policy != nil:
		return "a policy"
	case m.Workflow != "":
		return "a workflow"
	case m.ToGate:
		return "to_gate"
	}
	return ""
}
