package apitest

import (
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/model/sharded"
	"github.com/elasticcode/flow/internal/state/model/store"
	"github.com/elasticcode/flow/internal/state/partition/state/timer"
	"github.com/elasticcode/flow/internal/state/shard"
	"github.com/elasticcode/flow/internal/testsupport/conditions"
	"github.com/elasticcode/flow/messages"
)

func init() { shard.AvoidsHome = conditions.IsSharded() }

// network returns the command that creates the test's network.
func (w *world) network(partitions uint32) *messages.Found {
	found := proto.CloneOf(Network)
	found.Partitions = partitions
	if w.under(conditions.Sharded) {
		found.Partitions = sharded.Shards
	}
	return found
}

// withShards gives the processors that a command creates their shards, if the condition Sharded applies.
func (w *world) withShards(command proto.Message) proto.Message {
	if !w.under(conditions.Sharded) {
		return command
	}
	initial := uint32(sharded.Shards)
	if w.under(conditions.Raised) {
		initial = 1
	}
	return sharded.Rewrite(w.Groups[messages.Meta].state, command, initial)
}

// maxRaiseGap is the highest number of requests between two raises. Most tests send only a few.
const maxRaiseGap = 3

// raiseBefore counts a request to a partition, and first adds shards if the condition Raised has a point there.
// The API has already chosen the request's shard by then.
func (w *world) raiseBefore(request proto.Message) {
	if !w.under(conditions.Raised) {
		return
	}
	w.Mu.Lock()
	defer w.Mu.Unlock()
	for _, update := range w.points.Due(request, func() []*messages.Update { return sharded.Raises(w.Groups[messages.Meta].state) }) {
		if reply, _ := w.change(messages.Meta, update); reply.Error != nil {
			w.T.Logf("cannot add a shard: %v", reply.Error.Err())
			continue
		}
		all := shard.All(store.Load(w.Groups[messages.Meta].state, update.Kind, update.Name).GetProcessor())
		w.T.Logf("processor %s has the shards %v before a request of the type %T", update.Name, all, request)
		for _, grant := range w.grants[update.Name] {
			w.change(all[len(all)-1], grant)
		}
	}
}

// noteSpread remembers whether the test has had a spread socket.
func (w *world) noteSpread() {
	if w.under(conditions.Sharded) && !w.hasSpread {
		w.hasSpread = sharded.Spreads(w.Groups[messages.Meta].state)
	}
}

// hasActorsToMove reports whether a move of actors waits for a tick of a group. Tests send all other ticks themselves.
func (w *world) hasActorsToMove(id messages.GroupID) bool {
	if id == messages.Meta || w.MovesHeld {
		return false
	}
	for range timer.OfKinds(w.Groups[id].state, timer.MoveActors, timer.AdmitHeld) {
		return true
	}
	return false
}

// ServeForShards is like Serve, with a partition for each of three shards.
func ServeForShards(t *testing.T) *Server {
	t.Helper()
	return serve(t, newWorld(t, sharded.Shards, messages.FeatureLevel))
}

// Lag makes the API read the model as it is now, until it waits for a later index.
func (s *Server) Lag() {
	s.Mu.Lock()
	defer s.Mu.Unlock()
	s.lagging = s.Groups[messages.Meta].state.Clone()
}

// Lose makes proposals to a partition fail until Restore. isKnown says whether the API knows that it has no quorum.
func (s *Server) Lose(partition messages.GroupID, isKnown bool) { s.lost.Store(partition, isKnown) }

// Restore reverses Lose.
func (s *Server) Restore(partition messages.GroupID) { s.lost.Delete(partition) }

func (w *world) quorumProblem(partition messages.GroupID) (why, remedy string) {
	if isKnown, _ := w.lost.Load(partition); isKnown == true {
		return "no quorum", "restart the nodes"
	}
	return "", ""
}
