package durable_test

import (
	"fmt"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/partition"
	. "github.com/elasticcode/flow/internal/state/partition/partitiontest"
	"github.com/elasticcode/flow/internal/state/partition/state/metric"
	"github.com/elasticcode/flow/messages"
)

// runStep runs a call of a socket with one step, which takes the given time.
func (w world) runStep(socket, name string, micros int64) {
	w.T.Helper()
	call := fmt.Sprint(socket, name, w.Now)
	w.suspend(w.One(w.Send(socket, call), call), sends(step(1, name)))
	s := w.child(call, 1)
	w.Later(micros)
	w.Ok(s)
	w.Commit(w.leased(ID(call)), &messages.Changes{})
}

func (w world) stepRows(socket string, since int64) map[string]*metric.Row {
	w.T.Helper()
	byName := map[string]*metric.Row{}
	for _, s := range partition.Metrics(w.State, &messages.MetricsQuery{Sockets: []string{socket}, Since: since, Steps: true}, w.Now).Series[0].Steps {
		rows, err := metric.DecodeRows(s.Row)
		if err != nil {
			w.T.Fatal(err)
		}
		byName[s.Name] = rows[0]
	}
	return byName
}

func TestStepsAreMeasuredByName(t *testing.T) {
	w := newWorld(t)
	w.Socket("G", durably)
	w.runStep("F", "fast", metric.Second)
	w.runStep("F", "slow", 20*metric.Second)
	w.runStep("G", "slow", metric.Second)
	w.After(3 * metric.Day)
	recent := w.Now
	w.runStep("F", "slow", 10*metric.Second)
	w.After(metric.Hour)

	retried := step(1, "flaky")
	retried.Policy = &messages.StepPolicy{Retries: proto.Uint32(1)}
	w.suspend(w.begin("f"), sends(retried))
	w.fail(w.child("f", 1))
	w.fail(w.child("f", 1))

	rows := w.stepRows("F", 0)
	want(t, "names", len(rows), 3)
	want(t, "calls of slow", rows["slow"].Succeeded, 2)
	want(t, "seconds of slow", rows["slow"].Duration.Sum/1e6, 30)
	want(t, "seconds of fast", rows["fast"].Duration.Sum/1e6, 1)
	want(t, "retries and failures of flaky", fmt.Sprint(rows["flaky"].Retried, rows["flaky"].Failed), "1 1")
	want(t, "calls of the other function's step", w.stepRows("G", 0)["slow"].Succeeded, 1)
	want(t, "recent names", len(w.stepRows("F", recent)), 2)
	want(t, "recent calls of slow", w.stepRows("F", recent)["slow"].Succeeded, 1)
	want(t, "steps that were not requested", len(partition.Metrics(w.State, &messages.MetricsQuery{Sockets: []string{"F"}}, w.Now).Series[0].Steps), 0)
}

func TestStepsAreNotMeasuredBelowTheFeatureLevel(t *testing.T) {
	w := worldAt(t, messages.LevelStepMetrics-1)
	w.runStep("F", "a", metric.Second)
	want(t, "stored keys", w.Kept("Ms/")+w.Kept("Mn/")+w.Kept("Mc/"), 0)
}

func TestNamesAboveTheLimitShareARowUntilAnotherNameIsIdle(t *testing.T) {
	w := newWorld(t)
	for n := range messages.MaxMeasuredSteps + 2 {
		w.runStep("F", fmt.Sprint("order-", n), metric.Second)
	}
	w.After(6 * metric.Day)
	w.runStep("F", "order-0", metric.Second)
	w.runStep("F", "early", metric.Second)
	rows := w.stepRows("F", 0)
	want(t, "rows", len(rows), messages.MaxMeasuredSteps+1)
	want(t, "other steps", rows[""].Succeeded, 3)

	w.After(2 * metric.Day)
	w.runStep("F", "late", metric.Second)
	w.After(2 * metric.Hour)
	rows = w.stepRows("F", 0)
	want(t, "rows after a replacement", len(rows), messages.MaxMeasuredSteps+1)
	want(t, "calls of the new name", rows["late"].Succeeded, 1)
	want(t, "calls of a name in use", rows["order-0"].Succeeded, 2)
}

func TestMetricsOfStepsAreDeletedWithTheirFunction(t *testing.T) {
	w := newWorld(t)
	w.Socket("G", durably)
	for range 2 {
		w.runStep("F", "a", 2*metric.Minute)
		w.runStep("G", "a", 2*metric.Minute)
	}
	const closedRows = "M/\x80"
	want(t, "closed rows", w.Kept(closedRows), 2)
	w.Do(&messages.RemoveSocket{Socket: "F"})
	w.After(2 * metric.Hour)
	want(t, "heads, numbers and closed rows", fmt.Sprint(w.Kept("Ms/"), w.Kept("Mn/"), w.Kept(closedRows)), "1 1 1")
	want(t, "calls of the other function's step", w.stepRows("G", 0)["a"].Succeeded, 2)
}

func TestChildCallsAreMeasuredApartFromSteps(t *testing.T) {
	for level, rows := range map[uint32]int{messages.LevelChildMetrics - 1: 0, messages.LevelChildMetrics: 1, messages.FeatureLevel: 1} {
		w := worldAt(t, level)
		w.runStep("F", "A", metric.Second)
		w.suspend(w.begin("f"), sends(submit(1, "A")))
		child := w.child("f", 1)
		w.Later(4 * metric.Second)
		w.Ok(child)
		draft := EnqueueOf("F", "draft")
		draft.Tags = []string{messages.DraftTag}
		w.suspend(w.One(Starts(w.Do(draft)), "draft"), sends(submit(1, "A")))
		w.Ok(w.child("draft", 1))
		want(t, "steps", w.stepRows("F", 0)["A"].Succeeded, 1)
		children := partition.Metrics(w.State, &messages.MetricsQuery{Sockets: []string{"F"}, Steps: true}, w.Now).Series[0].Children
		want(t, "rows of child calls", len(children), rows)
		for _, stored := range children {
			sums, _ := metric.DecodeRows(stored.Row)
			want(t, "name", stored.Name, w.GetID(messages.CallIDFrom(child.Call)).Name)
			want(t, "calls", sums[0].Succeeded, 1)
			want(t, "seconds", int64(sums[0].Duration.Sum)/metric.Second, 4)
		}
	}
}

func TestStepsThatEndInOneCommandAreAllCounted(t *testing.T) {
	w := newWorld(t)
	const names = 12 // more than an entry keeps unsaved
	changes := sends()
	for i := range uint32(3 * names) {
		changes.Requests = append(changes.Requests, step(i+1, fmt.Sprint("name", i%names)))
	}
	for _, call := range []string{"first", "second"} { // the first call creates the series
		ends := new(messages.CompleteBatch)
		for _, s := range Starts(w.suspend(w.begin(call), changes)) {
			ends.Completes = append(ends.Completes, CompleteOf(s))
		}
		w.Do(ends)
	}
	rows := w.stepRows("F", 0)
	want(t, "series", len(rows), names)
	for name, row := range rows {
		want(t, name, row.Succeeded, 6)
	}
}
