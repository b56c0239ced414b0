package checkers

import (
	"testing"
	"time"

	"github.com/elasticcode/flow/messages"
)

func TestWrongLogTimeIsDetected(t *testing.T) {
	three := []string{"n1: booted", "n2: booted", "n3: booted"}
	entry := func(at, ahead time.Duration) done {
		return done{at: int64(at), now: (Epoch + int64(at+ahead)) / 1e3, command: &messages.Enqueue{}}
	}
	for _, c := range []struct {
		name  string
		log   done
		h     History
		found int
	}{
		{"in time", entry(30*time.Second, 10*time.Second), told(three...), 0},
		{"days ahead", entry(30*time.Second, 24*time.Hour), told(three...), 1},
		{"days behind", entry(30*time.Second, -24*time.Hour), told(three...), 0},
		{"of two nodes", entry(30*time.Second, 24*time.Hour), told(three[1:]...), 0},
		{"one was away", entry(9*time.Second+clocksSeen, 24*time.Hour), told(append(three, "n1: leading 1 2", "n1: leading 2 2", "n1: leading 3 2", "n1: leading 4 2", "n1: leading 5 2", "n1: leading 6 2", "n3: killed", "n3: booted")...), 0},
	} {
		if broken := checkClocks([]done{c.log}, c.h); len(broken) != c.found {
			t.Errorf("%s: found %v, want %d", c.name, broken, c.found)
		}
	}
}
