package agent

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/elasticcode/flow/internal/worker/contract"
	"github.com/elasticcode/flow/messages"
)

func TestFailedBuildIsReportedUntilItSucceeds(t *testing.T) {
	inWorld(t, 1, 1, func(t *testing.T, w *world) {
		builds := w.builds[lead1]
		failed := func() bool {
			problems := lastReport(w).GetBuildProblems()
			return len(problems) == 1 && problems[0].Failed && problems[0].Message == "no index"
		}
		builds.set(func() { builds.fail = errors.New("no index") })
		w.place("c1", map[messages.NodeID]int32{lead1: 1})
		w.until("the failure is reported", time.Second, failed)
		builds.set(func() { builds.fail = nil })
		w.until("the failure is withdrawn", time.Minute, func() bool { return !failed() })
	})
}

func TestFailedTrialIsRetriedOnceItsCommitServes(t *testing.T) {
	inWorld(t, 1, 1, func(t *testing.T, w *world) {
		builds := w.builds[lead1]
		builds.set(func() { builds.fail = errors.New("no index") })
		w.agents[lead1].Assign(Assignments{Assignments: []Assignment{{Processor: w.processor("c1"), Next: w.processor("c2"), Deployment: w.deployment(lead1, 1)}}})
		w.until("the trial fails", time.Second, func() bool {
			all := lastReport(w).Deployments
			return len(all) == 1 && all[0].NextStatus == "failed"
		})
		builds.set(func() { builds.fail = nil })
		w.place("c2", map[messages.NodeID]int32{lead1: 1})
		w.until("the commit runs", time.Minute, reports(w, "running", 1))
	})
}

func TestAnUpdateWaitsForTheContainerEngine(t *testing.T) {
	inWorld(t, 1, 1, func(t *testing.T, w *world) {
		builds := w.builds[lead1]
		says := func(status, nextStatus, nextMessage string) func() bool {
			return func() bool {
				all := lastReport(w).Deployments
				return len(all) == 1 && all[0].Status == status && all[0].NextStatus == nextStatus && all[0].NextMessage == nextMessage
			}
		}
		builds.set(func() { builds.fail = contract.ErrEngineDown })
		w.agents[lead1].Assign(Assignments{Assignments: []Assignment{{Processor: w.processor("c1"), Next: w.processor("c2"), Deployment: w.deployment(lead1, 1)}}})
		w.until("the outage is reported", time.Second, says("failed", "building", contract.ErrEngineDown.Error()))
		time.Sleep(6 * time.Minute) // in virtual time
		builds.set(func() { builds.fail = nil })
		w.until("both commits work soon after the outage", 10*time.Second, says("running", "ready", ""))
	})
}

func TestRunnersWarningsAreReportedUntilTheCommitIsReplaced(t *testing.T) {
	inWorld(t, 1, 1, func(t *testing.T, w *world) {
		w.place("c1", on(1))
		w.partition.run("warn", 2)
		w.until("the warnings are reported", time.Minute, func() bool { return len(lastReport(w).GetBuildProblems()) > 0 })
		time.Sleep(time.Second) // in virtual time
		problems := lastReport(w).BuildProblems
		for i, p := range problems {
			if p.Failed || p.Message != fmt.Sprint("shop.py:", i) || len(problems) != maxRunnerWarnings {
				t.Fatalf("the report has %v", problems)
			}
		}
		w.place("c2", on(1))
		w.until("the warnings are withdrawn", time.Minute, func() bool { return len(lastReport(w).BuildProblems) == 0 })
	})
}

func TestAChangedCheckoutIsReplacedIfItsWorkerCannotStart(t *testing.T) {
	for _, concurrency := range []int{0, 2} { // with the setting, the build starts a test worker
		inWorld(t, 1, 1, func(t *testing.T, w *world) {
			builds, workers := w.builds[lead1], w.workers[lead1]
			builds.set(func() { builds.changed, builds.path, builds.concurrency = true, "intact", concurrency })
			workers.mu.Lock()
			workers.python = "intact"
			workers.mu.Unlock()
			w.place("c1", on(1))
			w.until("the code is prepared again", 4*time.Second, func() bool { return len(builds.asked()) > 1 })
			w.until("the processor runs", time.Minute, reports(w, "running", 1))
		})
	}
}

func TestACheckoutThatChangesWhileItsCodeRunsIsOnlyReported(t *testing.T) {
	inWorld(t, 1, 1, func(t *testing.T, w *world) {
		builds := w.builds[lead1]
		w.place("c1", on(1))
		w.until("the processor runs", time.Minute, reports(w, "running", 1))
		builds.set(func() { builds.changed = true })
		time.Sleep(2 * retireEvery) // in virtual time
		if problems := lastReport(w).GetBuildProblems(); len(problems) != 1 || problems[0].Message != "changed" {
			t.Errorf("got %v", problems)
		}
	})
}
