package checkers

import (
	"testing"

	"github.com/elasticcode/flow/messages"
)

func TestPlantedBeginOfWhatWasHandedBackIsFound(t *testing.T) {
	call := messages.NewCallID("x", 1, 0)
	back := func(stale bool) done {
		return done{5, 5, &messages.Complete{Call: call.Bytes(), Attempt: 2, Outcome: messages.Outcome_RELEASED},
			messages.Result{Reply: &messages.Reply{Result: &messages.Reply_Completed{Completed: &messages.Completed{Stale: stale}}}}, nil}
	}
	began := func(at int64, attempt string) History {
		return History{{At: at, Machine: "n1", Line: "began " + call.String() + " " + attempt}}
	}
	for _, c := range []struct {
		name  string
		log   done
		h     History
		found int
	}{
		{"afterwards", back(false), began(6, "2"), 1},
		{"before", back(false), began(4, "2"), 0},
		{"the next attempt", back(false), began(6, "3"), 0},
		{"what did not count", back(true), began(6, "2"), 0},
	} {
		if broken := checkReleased([]done{c.log}, c.h); len(broken) != c.found {
			t.Errorf("%s: found %v, want %d", c.name, broken, c.found)
		}
	}
}
