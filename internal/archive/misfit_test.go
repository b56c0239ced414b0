package archive

import (
	"errors"
	"strings"
	"testing"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/outbox"
)

func TestMisfitNamesTheGroupThatIsBehind(t *testing.T) {
	for misfit, want := range map[Misfit]string{
		{From: 1, To: 2, Unsent: 3}: "3 messages that partition 1 has no record of sending",
		{From: 1, To: 2, Lost: 4}:   "partition 2 lacks 4 messages",
	} {
		if !strings.Contains(misfit.String(), want) {
			t.Errorf("got %q, want %q in it", misfit, want)
		}
	}
}

// unreadableLog is a group whose next entry cannot be read.
type unreadableLog struct{ *history }

func (unreadableLog) Next() (bool, error) { return false, ErrDamaged }

func TestFitFailsIfANeededEntryIsUnreadable(t *testing.T) {
	sender, receiver := &history{copy: kv.NewMap()}, &history{copy: kv.NewMap()}
	if _, err := outbox.Accept(receiver.copy, 0, 1); err != nil {
		t.Fatal(err)
	}
	if left, err := Fit([]Group{unreadableLog{sender}, receiver}); !errors.Is(err, ErrDamaged) {
		t.Errorf("got %v, %v", left, err)
	}
}

// unreadableState is a group whose state cannot be read.
type unreadableState struct{ *history }

func (unreadableState) View(func(kv.View) error) error { return ErrDamaged }

func TestFitFailsIfAStateIsUnreadable(t *testing.T) {
	if left, err := Fit([]Group{unreadableState{}}); !errors.Is(err, ErrDamaged) {
		t.Errorf("got %v, %v", left, err)
	}
}

func TestFitAppliesOnlyTheEntriesThatItNeeds(t *testing.T) {
	sender, receiver := &history{copy: kv.NewMap(), log: []step{{send: 1}, {send: 1}}}, &history{copy: kv.NewMap()}
	if _, err := outbox.Accept(receiver.copy, 0, 1); err != nil {
		t.Fatal(err)
	}
	if left, err := Fit([]Group{sender, receiver}); err != nil || len(left) > 0 || sender.at != 1 {
		t.Errorf("applied %d entries, want 1: %v, %v", sender.at, left, err)
	}
}
