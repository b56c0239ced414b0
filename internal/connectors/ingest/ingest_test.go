package ingest

import (
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/connectors/broker"
	"github.com/elasticcode/flow/messages"
)

func TestRunnerFollowsTheSourcesOfItsPartition(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		r := w.runner()
		stop := w.start(r.Run)
		check := func(after time.Duration, names, connections string) {
			t.Helper()
			w.advance(after)
			var got []string
			for _, status := range r.Statuses(w.partition) {
				got = append(got, status.Name)
			}
			slices.Sort(got)
			equal(t, "sources", strings.Join(got, " "), names)
			equal(t, "connections", strings.Join(w.history("subscribe", "close"), " "), connections)
			w.operations = nil
		}
		w.addSource("a", "kafka", "app.f")
		check(0, "a", "subscribe")
		w.addSource("b", "kafka", "app.f")
		check(idleTime-1, "a", "") // further changes are collected first
		check(1, "a b", "subscribe")
		w.addSource("elsewhere", "kafka", "remote.f")
		check(idleTime, "a b", "")
		w.delete(messages.Kind_KIND_SOURCE, "a")
		check(idleTime, "b", "close")
		stop()
		equal(t, "readers closed before Run returned", w.count("close"), 1)
		check(0, "", "close")
	})
}

func TestRunnerKeepsItsStreamsIfTheModelIsUnreadable(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		w.addSource("orders", "kafka", "app.f")
		w.start(w.runner().Run)
		w.fail("model", 1, errInjected)
		w.addSocket("new", "app", "default")
		w.advance(time.Second)
		equal(t, "closed readers", w.count("close"), 0)
	})
}

func TestStatusHasTheStoredCountsAndTheLag(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		w.addSource("orders", "kafka", "app.f")
		w.unread = []broker.Message{body("1"), body("2")}
		w.lag = broker.Lag{Total: 5, Parts: []broker.PartLag{{Name: "0", Lag: 5, Offset: 2}}}
		r := w.runner()
		w.start(r.Run)
		want := &messages.SourceReport{Source: id("orders"), Type: "kafka", State: messages.SourceRunning, Since: time.Now().UnixMicro(),
			Counts: &messages.SourceCounts{Calls: 2}, Lag: proto.Int64(5), Lags: []*messages.SourceLag{{Name: "0", Lag: 5, Offset: 2}}}
		if got := r.Statuses(w.partition); len(got) != 1 || got[0].Stuck || !proto.Equal(got[0].Report, want) {
			t.Errorf("got %v, want %v", got, want)
		}
	})
}
