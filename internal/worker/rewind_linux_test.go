package worker

import (
	"testing"

	"github.com/elasticcode/flow/messages"
)

// checkRewindDiscardsTheInstance checks that a worker replays a suspended call once after a rewind.
func checkRewindDiscardsTheInstance(t *testing.T, j *journal) {
	t.Helper()
	for turn, rewinds := range []uint32{0, 0, 1, 1} {
		j.rewinds = rewinds
		if done := j.turn(); done.Outcome != messages.Outcome_SUSPENDED || j.misses != int(rewinds) {
			t.Fatalf("turn %d is %v after %d replays, want %d", turn+1, done.Outcome, j.misses, rewinds)
		}
	}
}

func TestGoReplaysAfterARewind(t *testing.T) {
	t.Parallel()
	checkRewindDiscardsTheInstance(t, newJournal(startGo(t), "waits"))
}

func TestNodeJSReplaysAfterARewind(t *testing.T) {
	s := inNodeJS(t, nodeDurableFunctions)
	expect[Ready](s)
	checkRewindDiscardsTheInstance(t, newJournal(s, "saga"))
}
