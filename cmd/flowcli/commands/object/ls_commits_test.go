package object

import (
	"testing"

	"github.com/elasticcode/flow/messages"
)

func TestLsCommitsMarksRunningCommit(t *testing.T) {
	rolling := &messages.Processor{ResolvedCommit: "new", Serving: &messages.Code{Commit: "old"}}
	patched := &messages.Processor{ResolvedCommit: "old+text"}
	for _, c := range []struct {
		p          *messages.Processor
		hash, want string
	}{{rolling, "old", "runs"}, {rolling, "new", "next"}, {rolling, "other", ""}, {patched, "old", "runs"}} {
		if got := commitState(c.p, c.hash); got != c.want {
			t.Errorf("%s of %v: %q, want %q", c.hash, c.p, got, c.want)
		}
	}
}
