package workflow

import (
	"testing"

	"github.com/spf13/cobra"
)

func TestOnlyTheLastRanApplies(t *testing.T) {
	for _, first := range []string{"price=1.3", "reserve=1.3", ""} {
		r, err := newRepairer(new(cobra.Command), &rewinder{ran: []string{first, "price=1.4,1.5"}})
		if err != nil || r.step != "price" || r.code() != "1.4 or 1.5" {
			t.Errorf("after %q: got %+v, %v", first, r, err)
		}
	}
}
