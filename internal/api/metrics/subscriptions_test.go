package metrics

import (
	"testing"

	"github.com/elasticcode/flow/internal/state/partition/state/metric"
	"github.com/elasticcode/flow/messages"
)

func TestASubscribersBacklogCountsWhateverItWaitsFor(t *testing.T) {
	const now, behind = metric.Day, "its subscription to orders has a backlog of 9 calls, and the oldest has waited for 5m"
	fresh, old := &messages.Call{Received: now - backlogWait}, &messages.Call{Received: now - 5*metric.Minute}
	for name, test := range map[string]struct {
		maxWait, forSlot int64
		oldest           []*messages.Call
		want             string
	}{
		"it keeps up":             {oldest: []*messages.Call{fresh}},
		"one shard is behind":     {oldest: []*messages.Call{fresh, old}, want: behind},
		"a batch is filling":      {maxWait: 300_000, oldest: []*messages.Call{old}},
		"a call is sleeping":      {oldest: []*messages.Call{{Received: old.Received, Attempt: 1}}},
		"a call is delayed":       {oldest: []*messages.Call{{Received: old.Received, NotBefore: now}}},
		"others wait for a slot":  {forSlot: 5 * metric.Minute, oldest: []*messages.Call{{Attempt: 1}}, want: behind},
		"the calls have just run": {},
	} {
		socket := &messages.Object{Spec: &messages.Object_Socket{Socket: &messages.Socket{MaxWait: test.maxWait, Subscriptions: []*messages.Subscription{{Topic: "orders"}}}}}
		a := &messages.SocketActivity{Queued: 9, OldestWait: test.forSlot}
		if got := subscriptionWarning(socket, a, test.oldest, now).GetReason(); got != test.want || !mayFallBehind(socket, a) {
			t.Errorf("%s: got %q, want %q", name, got, test.want)
		}
	}
}
