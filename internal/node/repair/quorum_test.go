package repair

import (
	"slices"
	"strings"
	"testing"

	"github.com/elasticcode/flow/cluster"
	"github.com/elasticcode/flow/messages"
)

func TestProof(t *testing.T) {
	// Each word is a group, and each letter a member. Server a asks, and is parked in the cases with a "!".
	healths := map[messages.NodeID]health{"a": {}, "h": {}, "i": {}, "j": {}, "n": {}, "l": {},
		"d": {Damaged: true}, "e": {Damaged: true}, "s": {Slow: true}, "r": {Unsafe: "was rolled back"},
		"p": {Repairing: true}, "u": {Unreadable: true}, "v": {Verifying: true}}
	for _, c := range []struct {
		groups   string
		want     proof
		problems string
	}{
		{"ahi", healthyQuorum, ""},
		{"ahijx ahi", healthyQuorum, ""},
		{"ahijx ahx", noQuorum, "x does not respond"},
		{"ahd", weakQuorum, "d is damaged too"},
		{"ahs", weakQuorum, "s has a slow disk"},
		{"ade", noQuorum, "d is damaged too, e is damaged too"},
		{"ahr ahd", noQuorum, "d is damaged too, r was rolled back"},
		{"ahp", noQuorum, "p is being repaired"},
		{"ahp!", weakQuorum, "p is being repaired"},
		{"adp!", noQuorum, "d is damaged too, p is being repaired"},
		{"ahijv", healthyQuorum, ""},
		{"ahv", weakQuorum, "v is verifying its files"},
		{"ahu", weakQuorum, "u cannot read its files"},
		{"auv", noQuorum, "u cannot read its files, v is verifying its files"},
		{"ahl", noQuorum, "l has not caught up"},
		{"ahnx", noQuorum, "x does not respond"},
		{"ahix", noQuorum, "x does not respond"},
		{"ahn", noQuorum, "too few other servers have a vote"},
		{"an", noQuorum, "too few other servers have a vote"},
	} {
		var groups [][]cluster.Server
		words, parked := strings.CutSuffix(c.groups, "!")
		for group := range strings.FieldsSeq(words) {
			var members []cluster.Server
			for _, id := range group {
				members = append(members, cluster.Server{Node: messages.NodeID(id), Voter: id != 'n', CaughtUp: id != 'l'})
			}
			groups = append(groups, members)
		}
		if got, problems := (survey{health: healths}).prove("a", parked, groups); got != c.want || problems != c.problems {
			t.Errorf("%s: got %d (%s), want %d (%s)", c.groups, got, problems, c.want, c.problems)
		}
		verifiers := otherVoters("a", groups)
		for id := range healths {
			if want := id != "a" && id != "n" && strings.Contains(words, string(id)); slices.Contains(verifiers, id) != want {
				t.Errorf("%s: the servers %v must verify their files", c.groups, verifiers)
			}
		}
	}

	// A stable order keeps the same obstacle from being logged again.
	s := survey{names: map[messages.NodeID]string{}}
	for id := range healths {
		s.names[id] = string(id)
	}
	if got := s.missing("a"); len(got) != len(healths)-1 || !slices.IsSorted(got) {
		t.Errorf("the missing servers are %q", got)
	}
}
