package ingest

import (
	"strings"
	"testing"

	"github.com/elasticcode/flow/internal/connectors/broker"
	"github.com/elasticcode/flow/messages"
)

func TestSourceWithoutProgressIsNotRunning(t *testing.T) {
	rows := func(socket string) broker.Lag {
		return broker.Lag{Total: 3, Parts: []broker.PartLag{{Name: socket, Lag: 3}}}
	}
	for _, test := range []struct {
		connection, target string
		lag                broker.Lag
		want               string
	}{
		{"kafka", "app.f", broker.Lag{Warning: "truncated"}, "running: truncated"},
		{"kafka", "app.f", broker.Lag{Total: 3}, "waiting: the broker has 3 unread messages"},
		{"kafka", "app.f", broker.Lag{Uncommitted: 3}, "waiting: 3 records cannot be read"},
		{"sql", "app.*", rows("app.typo"), "waiting: the rows for app.typo stay in the table"},
		{"sql", "app.*", rows("remote.f"), "running"},
	} {
		inWorld(t, func(t *testing.T, w *world) {
			s, m := w.stream(test.connection, test.target), rowFor("app.f")
			w.lag = test.lag
			for range 2 {
				w.step(s, m)
				w.step(s)
				equal(t, "state just after a message", reportOf(s).State, messages.SourceRunning)
				w.advance(stallTime)
				w.step(s)
				if got := reportOf(s).State + ": " + reportOf(s).Reason; !strings.HasPrefix(got, test.want) {
					t.Errorf("got %q, want %q", got, test.want)
				}
			}
		})
	}
}

func TestSourceThatOnlyReconnectsIsFailing(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		s := w.stream("kafka", "app.f")
		w.fail("fetch", maxOperations, broker.ErrReopen)
		w.start(s.run)
		w.advance(maxReopens * lastRetry)
		equal(t, "state", reportOf(s).State, messages.SourceFailing)
	})
}
