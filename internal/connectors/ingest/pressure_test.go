package ingest

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/elasticcode/flow/internal/connectors/broker"
)

func TestSocketIsBlockedFromSaturatedUntilBelowHalf(t *testing.T) {
	blocked := waiting("socket app.f has too many waiting calls")
	half, full := map[string]bool{id("app.f"): false}, map[string]bool{id("app.f"): true}
	for _, target := range []string{"app.f", "queue:events"} {
		inWorld(t, func(t *testing.T, w *world) {
			s := w.stream("kafka", target)
			for _, step := range []struct {
				saturated map[string]bool
				want      condition
			}{{half, running}, {full, blocked}, {half, blocked}, {nil, running}, {half, running}} {
				w.saturated = step.saturated
				w.step(s)
				wantCondition(t, s, step.want)
				equal(t, "requests messages", w.request.Limit > 0, step.want == running)
			}
		})
	}
}

func TestOneSaturatedSocketBlocksItsQueue(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		s := w.stream("kafka", "queue:default")
		w.saturated[id("remote.f")] = true
		w.step(s)
		wantCondition(t, s, waiting("socket remote.f has too many waiting calls"))
	})
}

func TestSourceWaitsIfThePressureIsUnknown(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		s := w.stream("kafka", "remote.f")
		w.fail("pressure", 1, errInjected)
		w.step(s)
		wantCondition(t, s, waiting("socket remote.f is in partition 2, which does not respond"))
	})
}

func TestOnlyTheLeaderStopsFetchingAndKeepsItsReader(t *testing.T) {
	for _, leads := range []bool{true, false} {
		inWorld(t, func(t *testing.T, w *world) {
			s := w.stream("kafka", "app.f")
			w.step(s)
			w.step(s)
			equal(t, "checks while it fetches", w.count("verify"), 0)
			w.operations = nil
			w.fail("pressure", 2, errInjected)
			if leads {
				w.step(s)
				w.step(s)
				equal(t, "operations", fmt.Sprint(w.history("verify", "fetch")), "[verify fetch fetch]")
				return
			}
			w.fail("verify", 1, errInjected)
			wantError(t, s.step(t.Context(), w), broker.ErrReopen)
			equal(t, "requests to the broker", w.count("fetch"), 0)
		})
	}
}

func TestSourceWaitsUntilForwardedCallsAreDelivered(t *testing.T) {
	for _, test := range []struct {
		connection, target, subject string
		message                     broker.Message
	}{
		{"kafka", "remote.f", "socket remote.f", body("1")},
		{"kafka", "queue:events", "queue events", body("1")},
		{"sql", "remote.*", "socket remote.f", rowFor("remote.f")},
	} {
		inWorld(t, func(t *testing.T, w *world) {
			s := w.stream(test.connection, test.target)
			time.AfterFunc(3*deliveryPoll-1, w.deliver)
			equal(t, "wait for a quick delivery", w.step(s, test.message), 3*deliveryPoll)
			equal(t, "wait for a slow delivery", w.step(s, test.message), deliveryTime)

			w.operations = nil
			w.step(s, test.message)
			w.step(s, test.message)
			wantCondition(t, s, waiting(test.subject+" is in partition 2, which does not respond"))
			equal(t, "requests before the delivery", len(w.history("store", "pressure")), 0)

			w.deliver()
			w.step(s)
			wantCondition(t, s, running)
			w.operations = nil
			w.step(s)
			equal(t, "checks after the delivery", w.count("state"), 0)
		})
	}
}

func TestOutboxLeavesOnlyTheRowsThatItCannotCall(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		s := w.stream("sql", "app.*")
		requested := func() string { return fmt.Sprint(slices.Sorted(slices.Values(w.request.Sockets))) }
		w.saturated[id("app.method")] = true
		w.lag.Parts = []broker.PartLag{{Name: "app.f"}, {Name: "app.method"}, {Name: "app.F"}, {Name: "remote.f"}}
		w.step(s, rowFor("app.method"), rowFor("app.F"), rowFor("app.f"))
		equal(t, "sockets before any has rows", requested(), "[app.f app.method]")
		equal(t, "stored rows", len(w.commands[0].Items), 1)
		equal(t, "acknowledged rows", len(w.acknowledged), 1)
		equal(t, "acknowledged socket", w.acknowledged[0].Row.Socket, "app.f")
		for i, want := range []string{"", "the socket has too many waiting calls", "the socket does not exist", "the name does not match app.*"} {
			equal(t, "reason for the lag", reportOf(s).Lags[i].Reason, want)
		}

		w.step(s)
		equal(t, "sockets while one is blocked", requested(), "[app.f]")
		clear(w.saturated)
		w.step(s)
		equal(t, "sockets afterwards", requested(), "[app.f app.method]")
	})
}
