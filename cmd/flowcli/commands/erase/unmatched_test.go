package erase

import (
	"slices"
	"strings"
	"testing"

	"github.com/elasticcode/flow/messages"
)

func TestMistypedSelectorsAreReported(t *testing.T) {
	plan := func(m *messages.EraseRequest) (*messages.Erasure, error) {
		if !m.DryRun {
			t.Errorf("the check erased %v", m)
		}
		found := new(messages.Erasure)
		if m.Tag == "customer=42" {
			found.Calls++
		}
		if slices.Contains(m.Actors, "shop.Cart/42") {
			found.Calls, found.Actors = found.Calls+1, 1
		}
		return found, nil
	}
	const noActor = "nothing is stored for 1 of the named actors; check the IDs"
	for _, c := range []struct{ tag, actors, want string }{
		{"customer=42", "shop.Cart/42 shop.Cart/42", ""},
		{"costumer=42", "", ""}, // the result says that nothing matches
		{"costumer=42", "shop.Cart/42", `no stored call has the tag "costumer=42"`},
		{"customer=42", "shop.Cart/24", noActor},
		{"", "shop.Cart/42 shop.Cart/24", noActor},
	} {
		if got := strings.Join(unmatched(&messages.EraseRequest{Tag: c.tag, Actors: strings.Fields(c.actors)}, plan), "\n"); got != c.want {
			t.Errorf("tag %q, actors %q: got %q, want %q", c.tag, c.actors, got, c.want)
		}
	}
}
