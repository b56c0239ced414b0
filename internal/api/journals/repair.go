package journals

import (
	"context"

	"connectrpc.com/connect"

	"github.com/elasticcode/flow/messages"
)

// Repair is not available yet.
func (s *Service) Repair(context.Context, *connect.Request[messages.RepairCallsRequest]) (*connect.Response[messages.RepairCallsResponse], error) {
	return nil, messages.Errorf(messages.Invalid, "repair", "calls", "this node cannot repair calls")
}
