package target

import (
	"slices"
	"time"

	"github.com/elasticcode/flow/internal/api/rpc"
	"github.com/elasticcode/flow/internal/state/shard"
	"github.com/elasticcode/flow/messages"
)

// A shard is lost if this node knows that it has no quorum. Its calls are refused before they are proposed, so the
// sender knows that the attempt has stored nothing. Only the sender knows of its earlier attempts, so only it can
// replace a key that it has generated.

// lostRetry is how long a client should wait before it resends a call to a lost shard.
const lostRetry = 500 * time.Millisecond

// maxKeyDraws limits the search for a key whose shard is not lost.
const maxKeyDraws = 16 * messages.MaxPartitions

// RunsAnywhere reports whether the socket spreads its calls, and no actor or mailbox key ties one to a shard.
func (s *Socket) RunsAnywhere() bool { return shard.Spreads(s.Route) && !s.FollowsArguments() }

// IsLost reports whether this node knows that a partition has no quorum.
func (s *Cache) IsLost(partition messages.GroupID) bool {
	if s.QuorumProblem == nil {
		return false
	}
	why, _ := s.QuorumProblem(partition)
	return why != ""
}

// reachableOwners returns the shards that get a socket's new calls and are not lost.
func (s *Cache) reachableOwners(to *Socket) []messages.GroupID {
	return slices.DeleteFunc(shard.Groups(shard.Owners(to.Route)), s.IsLost)
}

// CheckShard refuses a command for a lost shard of a socket. followsKey says that nothing but a new idempotency key
// has selected the shard.
func (s *Cache) CheckShard(op string, to *Socket, partition messages.GroupID, followsKey bool) error {
	if to.Route == nil || s.QuorumProblem == nil {
		return nil
	}
	why, remedy := s.QuorumProblem(partition)
	if why == "" {
		return nil
	}
	refusal := messages.Errorf(messages.Unavailable, op, "socket "+to.Name, "the call's shard is unavailable: %s", why).WithHint("%s", remedy)
	if followsKey && len(s.reachableOwners(to)) > 0 {
		return refusal.WithCode(messages.ErrorCode_KEY_IN_LOST_SHARD)
	}
	refusal.RetryAfter = lostRetry
	return refusal.WithCode(messages.ErrorCode_SHARD_LOST)
}

// CheckPlaced is CheckShard for a call or a batch that has been placed with an ID and a stamp.
func (s *Cache) CheckPlaced(op string, to *Socket, id []byte, stamp uint32) error {
	return s.CheckShard(op, to, messages.CallIDFrom(id).Partition(), to.RunsAnywhere() && stamp != shard.DuplicatesOnly)
}

// ReachableKey returns a key that this node has generated, or another one if that selects a lost shard of the socket.
// idOf returns a key's call ID in any partition. If it is nil, the ID is that of an ordinary call.
func (s *Cache) ReachableKey(to *Socket, key string, idOf func(key string) messages.CallID) string {
	if !shard.Spreads(to.Route) {
		return key
	}
	if idOf == nil {
		idOf = func(key string) messages.CallID { return messages.NewCallID(key, to.Partition, 0) }
	}
	for range maxKeyDraws {
		if !s.IsLost(shard.ForKey(shard.Owners(to.Route), idOf(key))) || len(s.reachableOwners(to)) == 0 {
			break
		}
		if next, err := rpc.Key("", ""); err == nil {
			key = next
		}
	}
	return key
}

// ReachableShard returns the partition that was chosen for a child or a step, or another one if that is lost. The
// children with different numbers get different ones.
func (s *Cache) ReachableShard(to *Socket, chosen messages.GroupID, number uint32) messages.GroupID {
	if !to.RunsAnywhere() || !s.IsLost(chosen) {
		return chosen
	}
	if others := s.reachableOwners(to); len(others) > 0 {
		return others[number%uint32(len(others))]
	}
	return chosen
}
