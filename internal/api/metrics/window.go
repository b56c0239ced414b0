package metrics

import (
	"cmp"
	"time"

	"github.com/elasticcode/flow/internal/state/partition/state/metric"
	"github.com/elasticcode/flow/messages"
)

const (
	defaultPoints = 120
	maxPoints     = 1000

	// lastTime is the start of the year 10000 in Unix microseconds.
	lastTime = 253402300800 * metric.Second
)

// steps are the step lengths that the server chooses from.
var steps = []int64{
	metric.Minute, 2 * metric.Minute, 5 * metric.Minute, 10 * metric.Minute, 15 * metric.Minute, 30 * metric.Minute,
	metric.Hour, 2 * metric.Hour, 3 * metric.Hour, 6 * metric.Hour, 12 * metric.Hour, metric.Day, metric.Week,
}

// window is a time range that is divided into steps. All values are in microseconds.
type window struct {
	since, until int64
	step         int64 // 0 if none was requested and none has been chosen yet
	open         bool  // the range ends now
}

// windowOf returns the range of a request, without the parts that have expired or are in the future.
func windowOf(op string, m *messages.QueryMetricsRequest, now int64) (window, error) {
	invalid := func(format string, args ...any) (window, error) {
		return window{}, messages.Errorf(messages.Invalid, op, "", format, args...)
	}
	w := window{since: cmp.Or(m.Since, -metric.Hour), until: cmp.Or(m.Until, now), step: int64(m.Step) * metric.Second}
	if w.since < 0 {
		w.since = max(0, w.until+w.since)
	}
	switch {
	case m.Step < 0:
		return invalid("step must not be negative, got %d", m.Step)
	case w.until < 0 || w.until > lastTime:
		return invalid("until must be a time in Unix microseconds, got %d", m.Until)
	case w.since >= w.until:
		return invalid("the start of the range (%s) must be before its end (%s)", timeText(w.since), timeText(w.until))
	}
	if oldest := now - metric.Retention; w.until > oldest {
		w.since = max(w.since, oldest)
	}
	if w.since < now && w.until >= now {
		w.until, w.open = now, true
	}
	return w, nil
}

func timeText(micros int64) string { return time.UnixMicro(micros).UTC().Format(time.DateTime + "Z") }

// aligned chooses a step that is a multiple of resolution, and widens the range to whole steps.
func (w window) aligned(resolution int64) window {
	limit := int64(defaultPoints)
	if w.step != 0 {
		limit = maxPoints - 2 // widening can add a point at each end
	}
	shortest := max(metric.Ceil(w.step, resolution), (w.until-w.since+limit-1)/limit)
	if shortest > metric.Ceil(w.step, resolution) {
		w.step = metric.Ceil(shortest, metric.Week)
		for _, step := range steps {
			if step >= shortest && step%resolution == 0 {
				w.step = step
				break
			}
		}
	} else {
		w.step = shortest
	}
	return w.widened()
}

// widened rounds both ends of the range outward to multiples of the step.
func (w window) widened() window {
	w.since, w.until = metric.Floor(w.since, w.step), metric.Ceil(w.until, w.step)
	return w
}

// query returns the partition query for the window. An open window has no upper limit, because a
// partition's clock can be ahead of this node's.
func (w window) query(sockets []string, sum bool) *messages.MetricsQuery {
	q := &messages.MetricsQuery{Sockets: sockets, Sum: sum, Since: w.since, Until: w.until, Step: w.step}
	if w.open {
		q.Until = 0
	}
	return q
}
