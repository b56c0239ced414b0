package bulk

import (
	"context"
	"slices"

	"github.com/elasticcode/flow/internal/api/tasks"
	"github.com/elasticcode/flow/messages"
)

// A shard that does not respond must not delay the other shards of its lane. So the result of its item names it.
// The client parks that item, resends it in other requests, and lists the shard in its requests for new items.
//
// A result names a shard only if each earlier item of the lane is complete or names one too. A client therefore
// parks the items of a shard in their order.

// errRouteChanged delays an item whose actor or key may have been in a parked shard under another route.
var errRouteChanged = messages.Errorf(messages.Unavailable, "send", "item", "the socket's shards have changed, and an earlier call has not been stored yet").
	WithHint("resend the earlier calls first")

// parkedShards has the partitions and routes of each lane for which earlier items must be resent.
type parkedShards map[string][]tasks.ShardKey

func parseParked(op string, texts []string) (parkedShards, error) {
	if len(texts) > MaxItems {
		return nil, messages.Errorf(messages.Invalid, op, "", "too many parked shards: %d (limit %d)", len(texts), MaxItems)
	}
	var parked parkedShards
	for _, text := range texts {
		key, ok := tasks.ParseShardKey(text)
		if !ok {
			return nil, messages.Errorf(messages.Invalid, op, "", "invalid parked shard %.80q", text).WithHint("use the field shard of an earlier result")
		}
		if parked == nil {
			parked = parkedShards{}
		}
		parked[key.Lane] = append(parked[key.Lane], key)
	}
	return parked, nil
}

// park records that an item must be resent before any later item for its shard.
func (l *laneSender) park(item *tasks.Item) {
	if key, _ := item.Shard(); !slices.Contains(l.failed, key) {
		l.failed = append(l.failed, key)
	}
}

// behindParked returns the result of an item that must not overtake a parked one, or nil.
func (l *laneSender) behindParked(item *tasks.Item) *messages.SendResult {
	key, isSharded := item.Shard()
	if !isSharded {
		return nil
	}
	hasOtherRoute := func(other tasks.ShardKey) bool { return other.Lane == key.Lane && other.Route != key.Route }
	switch listed := l.parked[key.Lane]; {
	case slices.ContainsFunc(listed, hasOtherRoute), slices.ContainsFunc(l.failed, hasOtherRoute):
		return &messages.SendResult{Error: errRouteChanged.Info()}
	case slices.Contains(listed, key), slices.Contains(l.failed, key):
		return &messages.SendResult{Skipped: true, Shard: key.String()}
	}
	return nil
}

// nameShard adds the item's shard to a result if that shard has not responded. Below the feature level of parked
// shards, another node would refuse the client's next request.
func (l *laneSender) nameShard(ctx context.Context, item *tasks.Item, result *messages.SendResult) {
	key, isSharded := item.Shard()
	if isSharded && isOutage(result.Error) && l.levels.CheckFields(ctx, "send", &messages.SendRequest{ByShard: true}) == nil {
		result.Shard = key.String()
		l.park(item)
	}
}

// isOutage reports whether an error, which may be nil, means that a partition does not respond.
func isOutage(err *messages.ErrorInfo) bool {
	switch err.GetKind() {
	case messages.ErrorKind_UNAVAILABLE, messages.ErrorKind_NOT_LEADER, messages.ErrorKind_DEADLINE:
		return !err.Persistent
	}
	return false
}
