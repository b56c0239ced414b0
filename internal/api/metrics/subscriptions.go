package metrics

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/elasticcode/flow/internal/api/rpc"
	"github.com/elasticcode/flow/internal/shardquery"
	"github.com/elasticcode/flow/internal/state/partition/state/metric"
	"github.com/elasticcode/flow/messages"
)

// No publisher notices a subscriber that falls behind. So its backlog counts whatever the calls wait for, unlike
// that of other sockets, which counts only the wait for a slot.

// mayFallBehind reports whether a socket is a subscriber with queued calls. A paused socket has its own warning.
func mayFallBehind(socket *messages.Object, a *messages.SocketActivity) bool {
	s := socket.GetSocket()
	return len(s.Subscriptions) > 0 && a.Queued > 0 && !s.CallsPaused
}

// subscriptionWarnings returns a warning for each subscriber that has fallen behind. activity is by socket ID.
func (r *reader) subscriptionWarnings(ctx context.Context, subscribers []*messages.Object, activity map[string]*messages.SocketActivity) (all []*messages.SocketWarning, _ error) {
	for _, socket := range subscribers {
		oldest, err := shardquery.FirstCalls(ctx, r.ask, socket, &messages.ListCallsRequest{States: []string{"queued"}, Ascend: true})
		if err != nil {
			return nil, err
		}
		if w := subscriptionWarning(socket, activity[socket.Id], oldest, now()); w != nil {
			all = append(all, w)
		}
	}
	return all, nil
}

// subscriptionWarning returns nil if a subscriber keeps up. oldest has each shard's oldest queued call.
func subscriptionWarning(socket *messages.Object, a *messages.SocketActivity, oldest []*messages.Call, now int64) *messages.SocketWarning {
	s, wait := socket.GetSocket(), a.OldestWait
	for _, c := range oldest {
		if c.Attempt == 0 { // otherwise it is sleeping, or waiting for a retry
			wait = max(wait, now-metric.Due(c))
		}
	}
	if intended := max(s.MaxWait, s.Debounce) * time.Millisecond.Microseconds(); wait-intended <= backlogWait {
		return nil
	}
	var topics []string
	for _, subscription := range s.Subscriptions {
		topics = append(topics, subscription.Topic)
	}
	return &messages.SocketWarning{Socket: socket.Name, Kind: messages.WarningSubscription,
		Reason: fmt.Sprintf("its subscription to %s has a backlog of %s, and the oldest has waited for %s", strings.Join(topics, ", "), rpc.Count(a.Queued, "call"), waitText(wait))}
}
