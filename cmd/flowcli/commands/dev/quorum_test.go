package dev

import (
	"strings"
	"testing"

	"github.com/elasticcode/flow/messages"
)

func TestOnlyALostQuorumHasMissingVoters(t *testing.T) {
	for unreachable, want := range map[string]string{"": "", "b": "", "b worker": "", "b c": "b c"} {
		info := &messages.NetworkInfo{SeenBy: "a", Unreachable: strings.Fields(unreachable), Groups: []*messages.GroupInfo{{Voters: []string{"a", "b", "c"}}}}
		if got := strings.Join(missingVoters(info), " "); got != want {
			t.Errorf("without %q: got %q, want %q", unreachable, got, want)
		}
	}
}
