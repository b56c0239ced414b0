package queueroute

import (
	"strings"
	"testing"

	"github.com/elasticcode/flow/messages"
)

func TestSocketsAreFoundInTheirQueues(t *testing.T) {
	r := &messages.QueueRouting{Prefix: "shop.", Beat: &messages.QueueRoute{Name: "beat"},
		Queues: []*messages.QueueRoute{{Name: "mail"}, {Name: "mail.bulk"}, {Name: "two words"}}}
	long := "app." + strings.Repeat("x", 80)
	for _, c := range []struct{ socket, function, queue string }{
		{"shop.mail.app.send", "app.send", "mail"},
		{"shop.mail.bulk.app.send", "app.send", "mail.bulk"},
		{"shop.mail.bulk.send", "bulk.send", "mail"},
		{"shop.beat.nightly", messages.CeleryBeatFunction, "beat"},
		{"shop.mail.send", "mail.send", ""}, // a marked function
		{"shop.fast.app.send", "app.send", ""},
		{"mail.app.send", "app.send", ""},
		{"shop.mail-app.send", "app.send", ""},
		{"shop.mail.", "app.send", ""},
		// These names are from socket_name in the Python package.
		{"shop.two-words.app.send-c6a5d97f", "app.send", "two words"},
		{"shop.mail.bulk.app.xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx-95c597df", long, "mail.bulk"},
	} {
		if got := Of(r, c.socket, c.function).GetName(); got != c.queue {
			t.Errorf("socket %s is in queue %q, want %q", c.socket, got, c.queue)
		}
		if Of(nil, c.socket, c.function) != nil {
			t.Errorf("socket %s has a route without a routing", c.socket)
		}
	}
}

func TestOnlySessionsOfListedNodesHaveAGroup(t *testing.T) {
	r := &messages.QueueRouting{Nodes: []string{"a", "c"}, Groups: []uint32{2, 1}}
	for session, want := range map[string]uint32{"a/1": 2, "b/1": 0, "c/7": 1} {
		if group, listed := Group(r, session); group != want || listed != (want != 0) {
			t.Errorf("session %s has group %d and listed=%t", session, group, listed)
		}
		if _, listed := Group(nil, session); !listed {
			t.Errorf("session %s gets no calls without a routing", session)
		}
	}
}
