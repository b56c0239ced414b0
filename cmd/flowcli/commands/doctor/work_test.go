package doctor

import (
	"strings"
	"testing"

	"github.com/elasticcode/flow/messages"
)

func TestFailingSinksAndSourcesAreProblemsUnlessAUserPausedThem(t *testing.T) {
	sink := func(s *messages.Sink) *messages.Object { return &messages.Object{Spec: &messages.Object_Sink{Sink: s}} }
	source := func(state string, paused bool) *messages.Object {
		return &messages.Object{Spec: &messages.Object_Source{Source: &messages.Source{Paused: paused, Report: &messages.SourceReport{State: state, Reason: "why"}}}}
	}
	for o, want := range map[*messages.Object]string{
		sink(&messages.Sink{Behind: 9}):                "",
		sink(&messages.Sink{Failing: 1, Error: "why"}): "failing: why",
		source("failing", false):                       "failing: why",
		source("paused", false):                        "paused: why",
		source("paused", true):                         "",
	} {
		if got := transferProblem(o); got != want {
			t.Errorf("%v: got %q, want %q", o, got, want)
		}
	}
}

func TestDemandNamesTheLimitThatIsReached(t *testing.T) {
	for want, d := range map[string]*messages.ProcessorDemand{
		"mostly wait: set it":                     {Runnable: 9, Limit: messages.LimitNodes, Advice: "set it"},
		"concurrency allows: raise it":            {Runnable: 9, Limit: messages.LimitNodeConcurrency, Advice: "raise it"},
		"calls of all nodes together: flowcli":    {Runnable: 9, Running: 4, Shared: 4, Limit: messages.LimitConcurrency},
		"limit of 32,768 slots, so further nodes": {SlotsExhausted: true},
	} {
		found := examineDemand(&messages.DemandReport{Processors: []*messages.ProcessorDemand{d, {Runnable: 9, Running: 4, Limit: messages.LimitConcurrency}}})
		if len(found) != 1 || !strings.Contains(found[0].Details+": "+found[0].Fix, want) {
			t.Errorf("got %v, want one finding with %q", found, want)
		}
	}
}

func TestOnlyALostNodeFailsTheCheckOfUnservedCalls(t *testing.T) {
	q := &messages.UnservedQueue{Processor: "shop", Queue: "mail", Queued: 3, Wait: 90_000_000}
	if f := examineUnserved(q); f.State != Warn || f.What != "processor shop" || f.Details != "queue mail has had no node for 1m, with 3 calls queued" {
		t.Errorf("after a clean stop: %+v", f)
	}
	q.LostNode = "w1"
	if f := examineUnserved(q); f.State != Fail || !strings.Contains(f.Details, "w1, was lost") {
		t.Errorf("after a loss: %+v", f)
	}
}
