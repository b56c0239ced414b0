package blobs

import (
	"strings"
	"testing"

	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/messages"
)

func TestHolderIsNeededUnlessEveryMajorityKeepsARunningMember(t *testing.T) {
	known := servers{"down": {Name: "down", Status: model.Down}}
	for _, id := range []string{"a", "b", "c"} {
		known[id] = &messages.Object{Name: id, Status: model.Up}
	}
	for holders, want := range map[string]string{"": "", "a": "a", "down": "", "a b": "", "a b c": "", "a b down": "a b", "a removed down": "a"} {
		if got := strings.Join(known.needed(strings.Fields(holders)), " "); got != want {
			t.Errorf("holders %q: got %q, want %q", holders, got, want)
		}
	}
}
