package topics

import (
	"slices"

	"github.com/elasticcode/flow/internal/state/model/store"
	"github.com/elasticcode/flow/internal/state/outbox"
	"github.com/elasticcode/flow/internal/state/shard"
	"github.com/elasticcode/flow/messages"
)

// announceRenames gives the shards the new name of each subscriber that a deployment has renamed and pruned. before
// and after are the processor's sockets. A subscriber counts as renamed if it is the only pruned socket with its
// subscriptions, and exactly one new socket has the same.
func announceRenames(c Context, before, after []*messages.Object) {
	pruned, added := subscribersOnlyIn(before, after), subscribersOnlyIn(after, before)
	for _, old := range pruned {
		if successors := likeSubscriber(added, old); len(successors) == 1 && len(likeSubscriber(pruned, old)) == 1 {
			for _, to := range shard.All(old.GetSocket()) {
				amendRemoval(c, to, old.Id, successors[0])
			}
		}
	}
}

// subscribersOnlyIn returns the sockets of a that have subscriptions and are not in b.
func subscribersOnlyIn(a, b []*messages.Object) []*messages.Object {
	inB := map[string]bool{}
	for _, o := range b {
		inB[o.Id] = true
	}
	return slices.DeleteFunc(slices.Clone(a), func(o *messages.Object) bool { return inB[o.Id] || len(o.GetSocket().Subscriptions) == 0 })
}

// likeSubscriber returns the sockets that have the same subscriptions as another.
func likeSubscriber(sockets []*messages.Object, other *messages.Object) []*messages.Object {
	return slices.DeleteFunc(slices.Clone(sockets), func(o *messages.Object) bool {
		return !areEqual(o.GetSocket().Subscriptions, other.GetSocket().Subscriptions)
	})
}

// amendRemoval adds a successor to the RemoveSocket that this command has sent before the successor existed. A
// separate message would let a delivery arrive between the two.
func amendRemoval(c Context, to messages.GroupID, socket string, successor *messages.Object) {
	for m := range outbox.PendingBack(c, to, outbox.Last(c, to)) {
		if m.Command.Type != messages.CommandRemoveSocket {
			continue
		}
		command, _ := m.Command.Decode() // the model has encoded it
		if removal, ok := command.(*messages.RemoveSocket); ok && removal.Socket == socket {
			removal.RenamedTo = &messages.Binding{Socket: successor.Id, Name: successor.Name}
			m.Command.Body = store.Encode(removal)
			outbox.Replace(c, m)
			return
		}
	}
}
