package tasks

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/elasticcode/flow/messages"
)

// A ShardKey identifies the items of a lane that go to one shard. Under one route, the items with different
// partitions share no actor and no mailbox key, so they need no order.
type ShardKey struct {
	Lane      string // empty for workflows
	Route     uint32 // 0 if the route does not affect the order
	Partition messages.GroupID
}

// String returns the form that clients see.
func (k ShardKey) String() string { return fmt.Sprintf("%d/%d/%s", k.Partition, k.Route, k.Lane) }

// ParseShardKey reverses String.
func ParseShardKey(text string) (_ ShardKey, ok bool) {
	parts := strings.SplitN(text, "/", 3)
	if len(parts) != 3 {
		return ShardKey{}, false
	}
	partition, partitionErr := strconv.ParseUint(parts[0], 10, 16)
	route, routeErr := strconv.ParseUint(parts[1], 10, 32)
	return ShardKey{Lane: parts[2], Route: uint32(route), Partition: messages.GroupID(partition)}, partitionErr == nil && routeErr == nil
}
