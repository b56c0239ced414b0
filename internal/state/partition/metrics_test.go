package partition_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition"
	. "github.com/elasticcode/flow/internal/state/partition/partitiontest"
	"github.com/elasticcode/flow/internal/state/partition/state/metric"
	"github.com/elasticcode/flow/messages"
)

func storedRows(w *World, q *messages.MetricsQuery) []*metric.Row {
	w.T.Helper()
	rows, err := metric.DecodeRows(partition.Metrics(w.State, q, w.Now).Series[0].Rows)
	if err != nil {
		w.T.Fatal(err)
	}
	return rows
}

// summed returns the sum of a socket's rows, or of the total's if no socket is given.
func summed(w *World, socket ...string) (sum metric.Row) {
	w.T.Helper()
	for _, row := range storedRows(w, &messages.MetricsQuery{Sockets: socket}) {
		sum.Add(row)
	}
	return sum
}

// metricEvent is a first start or a completion, as the effects reported it.
type metricEvent struct {
	socket string
	at     int64
	state  messages.CallState // RUNNING for a start
	micros int64              // the queue time of a start, or the duration of a completion
}

// metricsWalk sends random commands over weeks of time. Its oracle is the list of events.
type metricsWalk struct {
	*World
	seed     uint64
	rng      *rand.Rand
	replica  *kv.Map            // the state of warm
	warm     *partition.Machine // keeps its caches, while World reloads everything as after a snapshot
	leases   []*messages.Start
	received map[string]int64
	events   []metricEvent
}

func (w *metricsWalk) apply(m proto.Message) {
	result := w.Try(m)
	c, _ := messages.NewCommand(m) // Try has checked it
	over := kv.NewOverlay(w.replica)
	if _, err := w.warm.Apply(over, w.Index, w.Now, c); err != nil {
		w.T.Fatalf("seed %d: %v", w.seed, err)
	}
	w.replica.Commit(over)
	for _, effect := range result.Effects {
		switch e := effect.(type) {
		case *messages.Start:
			if w.leases = append(w.leases, e); e.Attempt == 1 {
				w.events = append(w.events, metricEvent{e.Socket, w.Now, IsRunning, w.Now - w.received[string(e.Call)]})
			}
		case *messages.Ended:
			ended := metricEvent{socket: e.Call.Socket, at: w.Now, state: e.Call.State}
			if ended.state == IsFinished || ended.state == IsFailed {
				ended.micros = w.Now - e.Call.Started
			}
			w.events = append(w.events, ended)
		}
	}
}

func (w *metricsWalk) step(i int) {
	switch n := w.rng.IntN(100); {
	case n < 35:
		e := EnqueueOf([]string{"A", "A", "B", "E"}[w.rng.IntN(4)], fmt.Sprint(i))
		w.received[string(e.Id)] = w.Now
		w.apply(e)
	case n < 65 && len(w.leases) > 0:
		c := CompleteOf(w.leases[0])
		if w.leases = w.leases[1:]; w.rng.IntN(3) == 0 {
			c.Outcome, c.Result = messages.Outcome_EXCEPTION, nil
		}
		w.apply(c)
	case n < 70:
		w.apply(&messages.Cancel{Call: ID(fmt.Sprint(i - w.rng.IntN(4))).Bytes()})
	case n < 85:
		w.Later(w.rng.Int64N(3 * metric.Minute))
	case n < 90:
		w.Later(w.rng.Int64N([]int64{metric.Hour, 3 * metric.Day, 40 * metric.Day}[w.rng.IntN(3)]))
	default:
		w.apply(&messages.Tick{})
	}
}

// compare checks that each row has exactly the events of its interval, and that no event is missing.
func (w *metricsWalk) compare(sockets ...string) {

	rows := storedRows(w.World, &messages.MetricsQuery{Sockets: sockets, Step: metric.Hour})
	expected, oldest := metric.Intervals{}, metric.Ceil(w.Now-metric.Retention, metric.Hour)
	for _, e := range w.events {
		if len(sockets) > 0 && e.socket != sockets[0] {
			continue
		}
		var one metric.Row
		switch one.CountState(e.state); e.state {
		case IsRunning:
			one.QueueTime.Observe(e.micros)
		case IsFinished, IsFailed:
			one.Duration.Observe(e.micros)
		}
		expected.Add(metric.Floor(e.at, metric.Hour), metric.Hour, &one)
	}
	texts := func(rows []*metric.Row) (all []string) {
		for _, row := range rows {
			if row.Retried = 0; row.Start >= oldest && !row.Empty() { // effects do not report retries
				all = append(all, fmt.Sprintf("%+v\n", *row))
			}
		}
		return all
	}
	if got, want := texts(rows), texts(expected.Sorted()); !slices.Equal(got, want) {
		w.T.Fatalf("seed %d: series %v has the rows\n%v, want\n%v", w.seed, sockets, got, want)
	}
}

func TestMetricRowsSumToTheCompletions(t *testing.T) {
	lives(t, 200, func(t *testing.T, _ int, seed uint64) {
		w := &metricsWalk{World: &World{T: t, State: kv.NewMap(), Now: AMomentAgo}, seed: seed, rng: rand.New(rand.NewPCG(seed, 40)),
			replica: kv.NewMap(), warm: &partition.Machine{Group: Partition, Supports: messages.FeatureLevel}, received: map[string]int64{}}
		w.apply(&messages.SetFeatureLevel{Level: messages.FeatureLevel})
		w.apply(&messages.ConfigureProcessor{Processor: "P", Commit: "c1", Status: "running", Retries: 1})
		for _, id := range []string{"A", "B"} {
			w.apply(&messages.ConfigureSocket{Socket: id, Processor: "P"})
		}
		w.apply(&messages.ConfigureSocket{Socket: "E", Processor: "P", MessageTtl: 30_000})
		w.apply(&messages.Grant{Session: "n/1", Slot: "s", Processor: "P", Commit: "c1", Window: 2, Node: "n"})
		for i := range 150 {
			if w.step(i); i%25 == 24 {
				w.compare()
				for _, id := range []string{"A", "B", "E"} {
					w.compare(id)
				}
			}
		}
		Same(t, w.State, w.replica)
		w.Later(metric.Retention + 2*metric.Hour)
		w.Ticks()
		for _, row := range storedRows(w.World, &messages.MetricsQuery{}) {
			if row.End() < w.Now {
				t.Fatalf("seed %d: an expired row is still reported: %+v", seed, row)
			}
		}
	})
}

func TestMetricsStartAtTheirFeatureLevel(t *testing.T) {
	for _, level := range FirstAndCurrent(messages.LevelMetrics) {
		w := WorldAt(t, messages.LevelMetrics-1)
		w.Finish("A", "before")
		w.Later(metric.Hour)
		w.Finish("A", "also before")
		if stored := partition.Metrics(w.State, &messages.MetricsQuery{}, w.Now); stored.RecordedSince != 0 || len(stored.Series[0].Rows) > 0 || w.Kept("M/") > 0 {
			t.Fatalf("metrics were recorded below their level: %v", stored)
		}
		w.Do(&messages.SetFeatureLevel{Level: level})
		w.Finish("A", "after")
		if since := partition.Metrics(w.State, &messages.MetricsQuery{}, w.Now).RecordedSince; since != w.Now || summed(w, "A").Succeeded != 1 {
			t.Errorf("recorded since %d, want %d: %+v", since, w.Now, summed(w, "A"))
		}
	}
}

func TestRetriedCallCountsOnceWithItsLastAttempt(t *testing.T) {
	w := GrantedWorld(t)
	delayed := EnqueueOf("A", "a")
	delayed.Delay = 60_000
	w.Do(delayed)
	first := w.After(62 * Second)[0]
	w.Later(5 * Second)
	w.Answer(first, messages.Outcome_EXCEPTION)
	w.Answer(w.After(Second)[0], messages.Outcome_CRASH)
	last := w.Grant("a/1", "s", 3)[0]
	w.Later(3 * Second)
	w.Ok(last)
	got := summed(w, "A")
	if got.Completed() != 1 || got.Retried != 2 || got.Duration.Sum != uint64(3*Second) || got.QueueTime.Count != 1 || got.QueueTime.Sum != uint64(2*Second) {
		t.Errorf("got %+v, want one call with two retries that was due for 2 s and ran for 3 s", got)
	}
}

func TestTotalOmitsSavedWorkflowsAndElapsedTimes(t *testing.T) {
	w := GrantedWorld(t)
	w.Socket("D", func(c *messages.ConfigureSocket) { c.Kind = messages.FunctionKind_FUNCTION_DURABLE })
	w.Do(&messages.ConfigureProcessor{Processor: "W", Commit: "c1", Status: "running", BuiltinEcho: true, Code: &messages.Code{Overrides: []*messages.Override{{}}}})
	w.Socket("saved", func(c *messages.ConfigureSocket) { c.Processor = "W" })
	w.Do(&messages.Grant{Session: "a/1", Slot: "w", Processor: "W", Commit: "c1", Window: 1})
	for _, id := range []string{"A", "D", "saved"} {
		w.Finish(id, "call of "+id)
		if got := summed(w, id); got.Succeeded != 1 || got.Duration.Count != 1 {
			t.Errorf("socket %s has %+v, want one call with a duration", id, got)
		}
	}
	if got := summed(w); got.Succeeded != 2 || got.Duration.Count != 1 {
		t.Errorf("the total is %+v, want two calls and one duration", got)
	}
	if got := storedRows(w, &messages.MetricsQuery{Sockets: []string{"A", "D", "saved"}, Sum: true})[0]; got.Succeeded != 2 || got.Duration.Count != 1 {
		t.Errorf("the sum of all sockets is %+v, want two calls and one duration", got)
	}
}

func TestRowsAreMergedAndDeletedByTimers(t *testing.T) {
	w := GrantedWorld(t)
	w.Socket("B")
	w.Now = metric.Ceil(w.Now, metric.Hour)
	for i := range 4 {
		w.Finish("A", fmt.Sprint("a", i))
		w.Finish("B", fmt.Sprint("b", i))
		w.Later(metric.Minute)
	}
	want := func(when string, rows int) {
		t.Helper()
		if got := w.Kept("M/"); got != rows {
			t.Fatalf("%s, there are %d closed rows, want %d", when, got, rows)
		}
	}
	want("at first", 3*3) // of A, B and the total
	w.Do(&messages.RemoveSocket{Socket: "B"})
	w.After(metric.Hour)
	want("after removing a socket", 2*3)
	w.After(47 * metric.Hour)
	want("after 48 hours", 2*3)
	w.After(metric.Hour)
	want("after 49 hours", 2)
	if a, total := summed(w, "A"), summed(w); a.Succeeded != 4 || total.Succeeded != 8 {
		t.Errorf("after merging, A has %d calls and the total has %d", a.Succeeded, total.Succeeded)
	}
	w.After(88 * metric.Day)
	want("after 90 days", 0)
}

func TestOldestWaitFindsAStarvingCallButNotABackoff(t *testing.T) {
	w := GrantedWorld(t)
	wait := func() int64 { return partition.Activity(w.State, &messages.ActivityQuery{}, w.Now)[0].OldestWait }
	started := w.Send("A", "retried", "b", "c")
	w.Answer(started[0], messages.Outcome_EXCEPTION, func(c *messages.Complete) { c.Failure.RetryAfter = 600_000 })
	w.Later(600 * Second)
	w.Send("A", "takes the free slot")
	w.Ticks()
	if got := wait(); got != 0 {
		t.Errorf("a call whose backoff has just ended has waited for %d µs", got)
	}
	w.Send("A", "starving")
	w.Later(300 * Second)
	urgent := EnqueueOf("A", "urgent")
	urgent.Priority = 5
	w.Do(urgent)
	if got := wait(); got != 300*Second {
		t.Errorf("the oldest call has waited for %d µs, want 300 s", got)
	}
}

func TestBusiestCountsTheCallsOfTheWholeRange(t *testing.T) {
	w := NewWorld(t)
	w.Socket("early")
	w.Socket("late")
	w.Grant("a/1", "s", 3)
	began := w.Now
	w.Finish("early", "e1", "e2", "e3")
	w.Later(23 * metric.Hour)
	w.Finish("late", "l1", "l2")
	w.Later(metric.Minute)
	for q, want := range map[*messages.BusiestQuery]string{
		{Since: began - metric.Minute, Rows: 1}:                             "early 3",
		{Since: began + metric.Hour, Rows: 1}:                               "late 2",
		{Since: began - metric.Minute, Until: began + metric.Hour, Rows: 1}: "early 3",
	} {
		if got := partition.Busiest(w.State, q); len(got) != 1 || fmt.Sprint(got[0].Socket, " ", got[0].Calls) != want {
			t.Errorf("%v: got %v, want %s", q, got, want)
		}
	}
}
