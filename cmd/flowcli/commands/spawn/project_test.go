package spawn

import (
	"context"
	"errors"
	"io"
	"testing"

	"connectrpc.com/connect"

	"github.com/elasticcode/flow/cmd/flowcli/cli/clitest"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/messagesconnect"
)

// olderNode rejects all code as invalid, as a node does that does not know one of the project's keys.
type olderNode struct {
	messagesconnect.UnimplementedObjectsHandler
	level uint32
}

func (olderNode) Inspect(context.Context, *connect.Request[messages.InspectRequest]) (*connect.Response[messages.InspectResponse], error) {
	return nil, connect.NewError(connect.CodeInvalidArgument, errors.New("unknown key"))
}

func (n olderNode) GetNetwork(context.Context, *connect.Request[messages.GetNetworkRequest]) (*connect.Response[messages.NetworkInfo], error) {
	return connect.NewResponse(&messages.NetworkInfo{FeatureLevel: n.level}), nil
}

func TestSpawnExplainsThatAnOlderNodeRefusesTheKeyName(t *testing.T) {
	for level, want := range map[uint32]error{messages.LevelProjectNames - 1: messages.Conflict, messages.LevelProjectNames: messages.Invalid} {
		_, node := messagesconnect.NewObjectsHandler(olderNode{level: level})
		network := clitest.Connect(t, node, io.Discard).Client
		s := &spawning{net: network, table: &messages.Project{File: "package.json", Edition: 3, Name: "shop"}}
		if _, err := s.inspect(t.Context()); !errors.Is(err, want) {
			t.Errorf("at level %d: got %v, want %v", level, err, want)
		}
	}
}
