package main

import (
	"context"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/messages"
)

// surroundings finds the calls that others are part of, and asks for each once.
type surroundings struct {
	net   *client.Client
	known map[string]*messages.CallInfo
}

func newSurroundings(net *client.Client) surroundings {
	return surroundings{net, map[string]*messages.CallInfo{}}
}

// outermost is the call that somebody has sent, and that waits for this one; or as far out as the user may see.
func (s surroundings) outermost(ctx context.Context, call *messages.CallInfo) *messages.CallInfo {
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
