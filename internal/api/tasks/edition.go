package tasks

import (
	"context"

	"connectrpc.com/connect"

	"github.com/elasticcode/flow/messages"
)

// GetEdition returns the edition of the code that a socket runs.
func (t *Service) GetEdition(ctx context.Context, request *connect.Request[messages.GetEditionRequest]) (*connect.Response[messages.GetEditionResponse], error) {
	socket, err := t.sockets.FindLatest(ctx, "read edition of", request.Msg.Socket) // clients cache the response
	if err != nil {
		return nil, err
	}
	return connect.NewResponse(&messages.GetEditionResponse{Edition: min(socket.Edition(), 2), ProjectEdition: socket.Edition(), Tables: socket.Tables}), nil
}
