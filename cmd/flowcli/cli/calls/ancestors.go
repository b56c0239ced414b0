package calls

import (
	"context"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/messages"
)

// Ancestors finds the calls that enclose other calls, and caches each lookup.
type Ancestors struct {
	net   *client.Client
	known map[string]*messages.CallInfo
}

func NewAncestors(net *client.Client) Ancestors {
	return Ancestors{net, map[string]*messages.CallInfo{}}
}

// Outermost returns the top-level call that is waiting for call, or the highest one that the user may see.
func (s Ancestors) Outermost(ctx context.Context, call *messages.CallInfo) *messages.CallInfo {
	for call.IsWithin() {
		outer, asked := s.known[call.Flowparent]
		if !asked {
			outer, _ = s.net.GetCall(ctx, call.Flowparent, false)
			s.known[call.Flowparent] = outer
		}
		if outer == nil {
			break
		}
		call = outer
	}
	return call
}
