//go:build e2e

package sim

import (
	"slices"
	"testing"
	"time"

	"github.com/elasticcode/flow/sim/checkers"
)

// sim/mutations counts any violation as a find, so these runs must have none without a planted bug.
func TestFocusedRunsHaveNoViolations(t *testing.T) {
	t.Parallel()
	evidence := map[string][]string{ // the notes without which a run has checked nothing
		"deployments": {"served", "code"}, "gates": {"caused"}, "queues": {"published"}, "leases": {"accepted"},
		"timers": {"transferred"}, "model": {"did"}, "reads": {"viewed"}, "shards": {"sharded", "resent"},
		"moves": {"home", "surveyed"}, "matches": {"steered"}, "costs": {"accepted"}, "places": {"sharded"},
		"topics": {"announced", "served", "cancel"}, "visits": {"page-sees", "room-settled", "repeated-visits"},
	}
	for _, w := range workloads() {
		t.Run(w.name, func(t *testing.T) {
			t.Parallel()
			o := focusedRun(t, w.name, 0)
			if testing.Short() {
				if o.For = Settle + 5*time.Second; o.Flow.Deployments {
					o.Flow.Stateful, o.Flow.Readers, o.Flow.Subscribers = 0, 0, 0 // they take most of the time
				}
			}
			r := simulate(t, guest(t), o)
			if slices.Contains([]string{"moves", "topics", "visits"}, w.name) && !slices.Contains(Seen(r.History), checkers.NoteActorMoved) {
				t.Error("no actor has moved")
			}
			if w.name == "moves" && !slices.Contains(Seen(r.History), checkers.NoteKeyMoved) {
				t.Error("no key has moved")
			}
			shared := map[string]string{"shards": checkers.NoteSlotLent, "places": checkers.NotePlaceGranted}
			if note := shared[w.name]; note != "" && !slices.Contains(Seen(r.History), note) {
				t.Errorf("the history lacks the note %q", note)
			}
			for _, word := range evidence[w.name] {
				if r.History.Count(word) == 0 {
					t.Errorf("the history has no note %q", word)
				}
			}
		})
	}
}
