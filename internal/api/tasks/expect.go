package tasks

import (
	"context"

	"connectrpc.com/connect"

	"github.com/elasticcode/flow/messages"
)

// ExpectSocket reports that no processor waits for a socket's code.
func (t *Service) ExpectSocket(_ context.Context, request *connect.Request[messages.ExpectSocketRequest]) (*connect.Response[messages.ExpectSocketResponse], error) {
	return nil, messages.Errorf(messages.NotFound, "wait for", "socket "+request.Msg.Socket, "no processor waits for its code")
}
