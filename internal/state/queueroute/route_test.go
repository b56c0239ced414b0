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
