package view

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/elasticcode/flow/internal/state/shard"
	"github.com/elasticcode/flow/messages"
)

// Partitions returns a text such as "partition 2" or "partitions 1, 3".
func Partitions(all []messages.GroupID) string {
	numbers := make([]string, len(all))
	for i, partition := range all {
		numbers[i] = strconv.Itoa(int(partition))
	}
	if len(all) == 1 {
		return "partition " + numbers[0]
	}
	return "partitions " + strings.Join(numbers, ", ")
}

// UnopenedShards returns the partitions of the shards that do not receive calls yet.
func UnopenedShards(p *messages.Processor) []messages.GroupID {
	return shard.All(p)[len(shard.Open(p)):]
}

// UnreachableShards describes each shard that did not respond.
func UnreachableShards(found *messages.ListShardsResponse) (problems []string) {
	for _, s := range found.GetShards() {
		if s.Problem != "" {
			problems = append(problems, fmt.Sprintf("the shard in %s is unreachable: %s", GroupName(s.Partition), s.Problem))
		}
	}
	return problems
}

// AnySpreads reports whether a processor has a socket that can use other shards than its home.
func AnySpreads(found *messages.ListShardsResponse) bool {
	return slices.ContainsFunc(found.GetSockets(), func(s *messages.SocketShards) bool { return s.WhyHome == "" })
}

// Moves returns the classes of a processor, and then its sockets whose keys can move.
func Moves(found *messages.ListShardsResponse) []*messages.ClassShards {
	return slices.Concat(found.GetClasses(), found.GetKeyedSockets())
}

// Movers returns the subject of a move, such as "class Cart", and whether "actors" or "keys" move.
func Movers(class *messages.ClassShards) (subject, members string) {
	if class.Socket != "" {
		return "socket " + class.Socket, "keys"
	}
	return "class " + class.Class, "actors"
}

// MoveText says how far the actors of a class, or the keys of a socket, have moved.
func MoveText(class *messages.ClassShards) string {
	if len(class.LowSpace) > 0 {
		return "waiting for disk space in " + Partitions(shard.Groups(class.LowSpace))
	}
	if len(class.MovingFrom) == 0 {
		return "finished"
	}
	return "moving from " + Partitions(shard.Groups(class.MovingFrom))
}

// ActorCounts returns the number of a class's actors in each shard.
func ActorCounts(class *messages.ClassShards) string {
	counts := make([]string, len(class.Actors))
	for i, n := range class.Actors {
		counts[i] = strconv.FormatInt(n, 10)
	}
	return strings.Join(counts, ", ")
}

// HeldBack returns the quoted actors or keys that calls keep at a former owner.
func HeldBack(class *messages.ClassShards) string {
	ids := make([]string, len(class.HeldBack))
	for i, id := range class.HeldBack {
		ids[i] = strconv.Quote(id)
	}
	return strings.Join(ids, ", ")
}

// IsStuck reports whether a move has taken no step for a minute.
func IsStuck(class *messages.ClassShards) bool {
	return len(class.MovingFrom) > 0 && class.Idle > time.Minute.Milliseconds()
}

// IsHeldBackLong reports whether a call has kept an actor from moving for a minute.
func IsHeldBackLong(class *messages.ClassShards) bool {
	return class.HeldBackFor > time.Minute.Milliseconds()
}
