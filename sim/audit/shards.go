package audit

import (
	"bytes"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/messages"
)

// IsRelayed reports whether a call only follows a second one in another shard, which runs instead.
func IsRelayed(m *messages.Call) bool {
	return len(m.GetLeader()) > 0 && messages.CallIDFrom(m.Leader).Partition() != messages.CallIDFrom(m.Id).Partition()
}

// oneForEachKey checks that no two shards have a call for the same key. Such calls differ only in the partition
// of their IDs.
func (c *check) oneForEachKey(calls []*messages.Call) {
	type key struct {
		socket string
		id     messages.CallID
	}
	first := map[key]messages.CallID{}
	for _, m := range calls {
		id := messages.CallIDFrom(m.Id)
		k := key{m.Socket, id}
		k.id[6], k.id[7] = id[6]&0xf0, 0
		if other, seen := first[k]; seen && other != id {
			c.say("calls %s and %s of %s have the same key", other, id, c.name(m.Socket))
		}
		first[k] = id
	}
}

// inShards checks that a call is in a shard of its socket, and that only home has calls of a socket that was
// never spread. A relayed call can be in any shard.
func (c *check) inShards(m *messages.Call) {
	s, id := c.plan[m.Socket], messages.CallIDFrom(m.Id)
	if s == nil || IsRelayed(m) {
		return
	}
	for _, partition := range s.owners() {
		if partition == id.Partition() {
			return
		}
	}
	c.say("call %s of %s is in partition %d, which has never owned that socket's calls", id, s.Name, id.Partition())
}

// owners returns the partitions that have ever owned a socket's new calls.
func (s *Socket) owners() []messages.GroupID {
	return append([]messages.GroupID{s.Partition}, s.Spread...)
}

// messageID returns the ID of a plug's message in the shard that has it, or at home if none does.
func (c *check) messageID(from messages.CallID, p Plug, target *Socket) messages.CallID {
	for _, partition := range target.owners() {
		if id := messages.DeriveCallID(from.String(), p.ID, 0, partition); c.calls[id] != nil {
			return id
		}
	}
	return messages.DeriveCallID(from.String(), p.ID, 0, target.Partition)
}

// relayed checks that a relayed call ran nothing, and has the request and the outcome of one call in another
// shard. That is home, unless the call is a method or has a key.
func (c *check) relayed(m *messages.Call) {
	if !IsRelayed(m) {
		return
	}
	id, leaderID := messages.CallIDFrom(m.Id), messages.CallIDFrom(m.Leader)
	c.due[leaderID] = true
	switch leader := c.calls[leaderID]; {
	case leader == nil || !bytes.Equal(leader.RelayOf, m.Id) || !c.plan[m.Socket].Method && !c.plan[m.Socket].Keyed && leaderID.Partition() != c.plan[m.Socket].Partition:
		c.say("call %s of %s is relayed to %s, which is missing, not at home, or the relay of another call", id, c.name(m.Socket), leaderID)
	case m.Attempt > 0:
		c.say("call %s of %s was relayed, but also ran", id, c.name(m.Socket))
	case leader.Socket != m.Socket || !bytes.Equal(leader.Parent, m.Parent) || !bytes.Equal(leader.Tracking, m.Tracking) || !proto.Equal(leader.Arguments, m.Arguments):
		c.say("call %s of %s and its relay %s have different requests", id, c.name(m.Socket), leaderID)
	case leader.State != m.State || !bytes.Equal(leader.Result, m.Result) || leader.Error.GetType() != m.Error.GetType():
		c.say("call %s of %s is %s with %s, but its relay %s is %s with %s", id, c.name(m.Socket), m.State, m.Result, leaderID, leader.State, leader.Result)
	}
}

// runner returns the call that ran for an ended one. That is the call itself, unless it was relayed.
// A method can be relayed several times.
func (t *timeline) runner(c *tracked) *tracked {
	for IsRelayed(c.end) {
		c = t.call(messages.CallIDFrom(c.end.Leader))
	}
	return c
}

// recordsOf returns the calls that end in a timeline.
func recordsOf(events []Event) map[messages.CallID]*messages.Call {
	records := map[messages.CallID]*messages.Call{}
	for _, e := range events {
		if m, ok := e.What.(*messages.Ended); ok && len(m.Call.Joined) == 0 {
			records[messages.CallIDFrom(m.Call.Id)] = m.Call
		}
	}
	return records
}

// childID returns the ID of the call that a turn requests. It goes to the owner of its actor or key, which the
// request does not name.
func (t *timeline) childID(parent messages.CallID, seed []byte, m *messages.Request) messages.CallID {
	if k := t.sockets[m.Socket]; k.GetKind().Method() || k.GetKeys() != nil {
		for _, partition := range k.Route.GetPartitions() {
			if id := messages.ChildID(parent, seed, m.Digest, m.Ordinal, messages.GroupID(partition)); t.records[id] != nil {
				return id
			}
		}
	}
	return messages.ChildID(parent, seed, m.Digest, m.Ordinal, messages.GroupID(m.Partition))
}
