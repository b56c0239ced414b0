// Package actorstest provides an in-memory network for tests of actor systems.
package actorstest

import (
	"errors"
	"log/slog"
	"strings"
	"sync"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/actors"
	"github.com/elasticcode/flow/messages"
)

// Network links actor systems in memory. Messages arrive in order, unless Lose drops them. The zero
// value is ready to use.
type Network struct {
	mu      sync.Mutex
	systems map[messages.NodeID]*actors.System
	Lose    func(from, to messages.NodeID, m *messages.ActorEnvelope) bool
}

type link struct {
	network *Network
	self    messages.NodeID
}

func (l link) Send(to messages.NodeID, body []byte) error {
	target, err := l.network.route(l.self, to, body)
	if target == nil {
		return err
	}
	target.Deliver(l.self, body)
	return nil
}

// route returns the target of a message, or nil if the message is lost.
func (n *Network) route(from, to messages.NodeID, body []byte) (*actors.System, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	envelope := new(messages.ActorEnvelope)
	if err := proto.Unmarshal(body, envelope); err != nil {
		return nil, err
	}
	if n.Lose != nil && n.Lose(from, to, envelope) {
		return nil, nil
	}
	if n.systems[to] == nil {
		return nil, errors.New("no such node")
	}
	return n.systems[to], nil
}

// Link returns the link over which the given node sends.
func (n *Network) Link(id messages.NodeID) actors.Link { return link{n, id} }

// Set calls change with the network locked.
func (n *Network) Set(change func()) {
	n.mu.Lock()
	defer n.mu.Unlock()
	change()
}

// System starts an actor system that is attached to the network and logs to t. The test fails
// if an actor logs an invalid state transition.
func (n *Network) System(t *testing.T, id messages.NodeID) *actors.System {
	s := actors.NewSystem(id, n.Link(id), slog.New(slog.NewTextHandler(testWriter{t}, &slog.HandlerOptions{Level: slog.LevelDebug})))
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.systems == nil {
		n.systems = map[messages.NodeID]*actors.System{}
	}
	n.systems[id] = s
	return s
}

type testWriter struct{ t *testing.T }

func (w testWriter) Write(b []byte) (int, error) {
	if line := strings.TrimSpace(string(b)); strings.Contains(line, actors.InvalidTransitionText) {
		w.t.Error(line)
	} else {
		w.t.Log(line)
	}
	return len(b), nil
}
