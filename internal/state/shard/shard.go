// Package shard decides which partition has a processor's calls. Decision 173 explains the design.
//
// A shard is a processor's part in one partition, and its original partition is its home. All shards
// have the same sockets, with the same IDs. A socket's route says which shards own its new calls: all of
// them if the socket is spread, and otherwise only home. The methods of a class share one route, in which
// an actor's ID selects the owner. For a socket with per or cache, the call's mailbox key does.
//
// Code that reads only home would silently miss calls. So only this package reads the field Partition of
// a processor or socket. Other code must choose between [All] and [Home].
package shard

import (
	"slices"

	"github.com/elasticcode/flow/messages"
)

// Placed is a *messages.Processor or a *messages.Socket. It can be nil.
type Placed interface {
	GetPartition() uint32
	GetShardPartitions() []uint32
}

// All returns the partitions that can have calls of a processor or socket, starting with its home.
func All(p Placed) []messages.GroupID {
	if len(p.GetShardPartitions()) == 0 {
		return []messages.GroupID{messages.GroupID(p.GetPartition())}
	}
	return Groups(p.GetShardPartitions())
}

// Open returns the shards of a processor that receive calls. The others may not know it yet.
func Open(p *messages.Processor) []messages.GroupID { return All(p)[:max(p.GetOpenShards(), 1)] }

// OfObject returns the partitions that store a processor, socket or queue, or nil for another object.
func OfObject(o *messages.Object) []messages.GroupID {
	switch spec := o.GetSpec().(type) {
	case *messages.Object_Processor:
		return All(spec.Processor)
	case *messages.Object_Socket:
		return All(spec.Socket)
	case *messages.Object_Queue:
		return []messages.GroupID{messages.GroupID(spec.Queue.GetPartition())}
	}
	return nil
}

// Has reports whether a partition is a shard of a processor or socket.
func Has(p Placed, partition messages.GroupID) bool {
	return p.GetPartition() == uint32(partition) || slices.Contains(p.GetShardPartitions(), uint32(partition))
}

// IsSharded reports whether a processor, or a socket's processor, has more than one shard.
func IsSharded(p Placed) bool { return len(p.GetShardPartitions()) > 0 }

// Reason says why a caller needs no other shard than home.
type Reason int

// These are the valid reasons to ignore the other shards.
const (
	Keys         Reason = iota + 1 // gates stay at home, and so do the keys of a route without the field Key
	SharedLimits                   // home counts the places of all shards
	Schedules                      // ticks are delivered to home
	Queues                         // a socket with a bounded queue stays at home
	StoredCode                     // only home stores commits
	Identity                       // the caller shows, compares or counts the home itself
	Routing                        // the caller also has the socket's route, which starts at home
)

// Home returns the original partition of a processor or socket.
func Home(p Placed, _ Reason) messages.GroupID { return messages.GroupID(p.GetPartition()) }

// IsCopy reports whether a call stores another shard's copy of an answer. Its parent is the original at home.
func IsCopy(c *messages.Call) bool {
	_, isAnswer := messages.AnsweredSocket(c.Socket)
	return isAnswer && len(c.Parents) > 0
}

// IsEarlyCopy reports whether a call is a copy from below Level080. Lists showed those, and a socket's lists stay
// as they were until retention has dropped the last one.
func IsEarlyCopy(c *messages.Call) bool { return IsCopy(c) && c.Written == 0 }

// IsRelayed reports whether a call follows, or has followed, a call in another shard.
func IsRelayed(c *messages.Call) bool {
	return len(c.Leader) > 0 && messages.CallIDFrom(c.Leader).Partition() != messages.CallIDFrom(c.Id).Partition()
}

// Groups converts the partitions of a message.
func Groups(partitions []uint32) []messages.GroupID {
	groups := make([]messages.GroupID, len(partitions))
	for i, p := range partitions {
		groups[i] = messages.GroupID(p)
	}
	return groups
}

// Share returns the part of a limit that the shard with an index gets. The parts add up to the total, except
// that each is at least 1. A total below 1 means no limit, and is returned unchanged.
func Share(total int32, index, shards int) int32 {
	if total < 1 || shards < 2 {
		return total
	}
	part := total / int32(shards)
	if int32(index) < total%int32(shards) {
		part++
	}
	return max(part, 1)
}
