package metrics

import (
	"math"
	"testing"

	"github.com/elasticcode/flow/internal/state/partition/state/metric"
	"github.com/elasticcode/flow/messages"
)

func TestHealthRules(t *testing.T) {
	type activity = messages.SocketActivity
	for _, c := range []struct {
		activity              *activity
		paused, state, reason string
	}{
		{&activity{}, "", "idle", ""},
		{&activity{Running: 1}, "", "healthy", ""},
		{&activity{Completed: 60, Failed: 3}, "", "failing", "5% of calls failed in the last 15 minutes"},
		{&activity{Completed: 61, Failed: 3}, "", "healthy", ""},
		{&activity{Completed: 10, Failed: 2}, "", "healthy", ""},
		{&activity{Completed: 19, Failed: 1, LastFailed: true}, "", "failing", "the latest call failed"},
		{&activity{Completed: 20, Failed: 1, LastFailed: true}, "", "healthy", ""},
		{&activity{LastFailed: true}, "the processor is paused", "failing", "the latest call failed"},
		{&activity{Queued: 7, OldestWait: metric.Minute}, "", "healthy", ""},
		{&activity{Queued: 7, OldestWait: 3 * metric.Minute}, "", "backlog", "7 queued, the oldest for 3m"},
		{&activity{Queued: 7, OldestWait: metric.Day}, "the processor is paused", "paused", "the processor is paused"},
	} {
		if state, reason := judge(c.activity, c.paused); state != c.state || reason != c.reason {
			t.Errorf("%v: got %s (%s), want %s (%s)", c.activity, state, reason, c.state, c.reason)
		}
	}
}

func TestStepsFitTheRangeAndTheStoredRows(t *testing.T) {
	const now = 2900*metric.Week + 12345678901
	for _, c := range []struct {
		length           int64
		requested        int32
		resolution, want int64
	}{
		{metric.Hour, 0, metric.Minute, metric.Minute},
		{metric.Day, 0, metric.Minute, 15 * metric.Minute},
		{7 * metric.Day, 0, metric.Hour, 2 * metric.Hour},
		{30 * metric.Day, 0, metric.Hour, 6 * metric.Hour},
		{30 * metric.Day, 0, metric.Week, metric.Week},
		{math.MaxInt64, 0, metric.Hour, metric.Day},
		{metric.Hour, 1, metric.Minute, metric.Minute},
		{metric.Hour, 420, metric.Minute, 7 * metric.Minute},
		{metric.Day, 60, metric.Minute, 2 * metric.Minute},
		{7 * metric.Day, 1800, metric.Hour, metric.Hour},
		{90 * metric.Day, 3600, metric.Hour, 3 * metric.Hour},
	} {
		w, err := windowOf("query", &messages.QueryMetricsRequest{Since: -c.length, Step: c.requested}, now)
		if err != nil {
			t.Fatal(err)
		}
		w = w.aligned(c.resolution)
		if w.step != c.want || w.since%w.step != 0 || w.until < now || w.since > now-min(c.length, metric.Retention) || (w.until-w.since)/w.step > maxPoints {
			t.Errorf("%+v: got %+v", c, w)
		}
	}
}
