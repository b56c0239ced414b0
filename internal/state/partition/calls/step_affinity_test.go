package calls

import (
	"testing"

	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/state/journal"
	"github.com/elasticcode/flow/messages"
)

func TestOnlyALoneStepStaysWithItsParent(t *testing.T) {
	for _, c := range []struct {
		level, open, turns uint32
		want               bool
	}{
		{messages.Level080, 1, 1, true},
		{messages.Level080, 1, 15, true},
		{messages.Level080, 1, 16, false},
		{messages.Level080, 1, 17, true},
		{messages.Level080, 2, 1, false},
		{messages.Level070, 1, 1, false},
	} {
		ctx := &apply.Context{Partition: apply.Partition{Level: c.level}}
		if got := staysWithParent(ctx, &journal.Head{Round: journal.Round{Open: c.open, Turns: c.turns}}); got != c.want {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}
