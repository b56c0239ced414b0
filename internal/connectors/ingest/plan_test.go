package ingest

import (
	"testing"
	"time"

	"github.com/elasticcode/flow/internal/connectors/broker"
	"github.com/elasticcode/flow/messages"
)

func TestSourceWaitsForItsTarget(t *testing.T) {
	for _, test := range []struct {
		connection, target string
		prepare            func(*world)
		reason             string
	}{
		{"kafka", "later", nil, "socket later does not exist"},
		{"kafka", "queue:later", nil, "queue later does not exist"},
		{"kafka", "queue:" + id("events"), nil, "queue " + id("events") + " does not exist"},
		{"kafka", "queue:empty", nil, "queue empty has no sockets"},
		{"sql", "later.*", nil, "no socket matches later.*"},
		{"kafka", "unknown", func(w *world) { w.addSocket("unknown", "app", "default") }, "socket unknown does not exist"},
		{"kafka", "app.f", func(w *world) { w.delete(messages.Kind_KIND_SOCKET, "app.f") }, "socket app.f does not exist"},
		{"kafka", "queue:events", func(w *world) { w.delete(messages.Kind_KIND_QUEUE, "events") }, "queue events does not exist"},
		{"kafka", "queue:events", func(w *world) { w.addSocket("new", "app", "events") }, "the queue's partition is being configured"},
	} {
		inWorld(t, func(t *testing.T, w *world) {
			if test.prepare != nil {
				test.prepare(w)
			}
			s := w.stream(test.connection, test.target)
			took := w.step(s, body("1"))
			wantCondition(t, s, waiting(test.reason))
			equal(t, "unread messages", len(w.unread), 1)
			equal(t, "pause", took, idleTime)
		})
	}
}

func TestOnlySomeChangesNeedANewConnection(t *testing.T) {
	for name, test := range map[string]struct {
		change func(*world)
		want   error
	}{
		"format":              {func(w *world) { w.updateSource("format", &messages.Source{Format: "text"}) }, nil},
		"paused source":       {func(w *world) { w.updateSource("paused", &messages.Source{Paused: true}) }, nil},
		"start":               {func(w *world) { w.updateSource("start", &messages.Source{Start: "latest"}) }, broker.ErrReopen},
		"paused network":      {func(w *world) { w.pauseNetwork(true) }, broker.ErrReopen},
		"deleted source":      {func(w *world) { w.delete(messages.Kind_KIND_SOURCE, "orders") }, broker.ErrReopen},
		"deleting connection": {func(w *world) { w.delete(messages.Kind_KIND_PROCESSOR, "kafka") }, broker.ErrReopen},
		"deleted connection":  {func(w *world) { w.delete(messages.Kind_KIND_PROCESSOR, "kafka"); w.configurePartitions() }, broker.ErrReopen},
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, func(t *testing.T, w *world) {
				s := w.stream("kafka", "app.f")
				test.change(w)
				w.advance(planAge)
				wantError(t, s.refresh(), test.want)
			})
		})
	}
}

func TestModelIsReadOnlyAfterAChangeAndAPause(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		s := w.stream("kafka", "app.f")
		readsAfter := func(d time.Duration) int {
			w.advance(d)
			wantError(t, s.refresh(), nil)
			return w.count("model")
		}
		w.addSocket("new", "app", "default")
		equal(t, "reads during the pause", readsAfter(planAge-1), 0)
		equal(t, "reads after the pause", readsAfter(1), 1)
		equal(t, "reads without another change", readsAfter(time.Hour), 1)
	})
}

func TestChangeDuringAFetchAppliesToItsMessages(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		s := w.stream("kafka", "app.f")
		w.advance(planAge)
		w.before["fetch"] = func() error { w.updateSource("format", &messages.Source{Format: "text"}); return nil }
		w.step(s, body("1"))
		equal(t, "arguments", formatArguments(w.commands[0].Items[0]), `"1"`)

		w.advance(planAge)
		w.before["fetch"] = func() error { w.delete(messages.Kind_KIND_SOCKET, "app.f"); return nil }
		w.unread = []broker.Message{body("2")}
		wantError(t, s.step(t.Context(), w), broker.ErrReopen)
		equal(t, "acknowledged messages", len(w.acknowledged), 1)
	})
}
