package doctor

import (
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
