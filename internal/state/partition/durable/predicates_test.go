package durable

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/journal"
	"github.com/elasticcode/flow/internal/state/partition/state/processor"
	"github.com/elasticcode/flow/messages"
)

func journalWith(turns ...*messages.Turn) (kv.Tx, *journal.Head) {
	tx, h := kv.NewMap(), &journal.Head{Seq: 1}
	for _, t := range turns {
		h.AddTurn(tx, t, 0)
	}
	return tx, h
}

// The previous turn had the deadline 1000. The lease of the current one came 30 µs after its time.
func TestOnlyANewTimerOfAClaimedTurnIsPostponed(t *testing.T) {
	for _, c := range []struct {
		timer, deadline int64
		claimed         bool
		want            int64
	}{
		{1000, 0, true, 0},
		{1000, 1000, true, 1000},
		{1000, 2000, true, 2030},
		{1000, 2000, false, 2000},
		{1000, 990, false, 990},
		{0, 1000, false, 1000},
		{1000 + maxClaimAge, 1000, true, 1000 + maxClaimAge},
		{1001 + maxClaimAge, 1000, false, 1000},
	} {
		tx, h := journalWith(&messages.Turn{Deadline: 1000})
		h.Deadline, h.Next = c.timer, journal.Plan{Time: 500, Claimed: c.claimed}
		for level, want := range map[uint32]int64{messages.LevelTurnClaims - 1: c.deadline, messages.LevelTurnClaims: c.want} {
			ctx := &apply.Context{Tx: tx, Partition: apply.Partition{Level: level}}
			if got := wakeTime(ctx, &call.Record{Call: &messages.Call{Started: 530}}, h, c.deadline); got != want {
				t.Errorf("%+v at level %d: got %d", c, level, got)
			}
		}
	}
}

// The commit a arrived at the time 10, and b at 20. Turns list their branches from the time 30 on.
func TestRollbackUsesTimesWhereTurnsLackTheirBranches(t *testing.T) {
	sources := &messages.CodeSources{Since: 30, Sources: []*messages.CodeSource{{Hash: "a", Arrived: 10}, {Hash: "b", Arrived: 20}}}
	p := []string{"p"}
	for _, c := range []struct {
		turns       []*messages.Turn
		oldBranches []string
		want        string
	}{
		{[]*messages.Turn{{Time: 9, Patches: p}}, nil, ""},
		{[]*messages.Turn{{Time: 10, Patches: p}}, nil, "p"},
		{[]*messages.Turn{{Time: 40, Patches: p, Commit: "a"}}, nil, ""},
		{[]*messages.Turn{{Time: 19}, {Time: 29}}, p, ""},
		{[]*messages.Turn{{Time: 20}, {Time: 29}}, p, "p"},
		{[]*messages.Turn{{Time: 19}, {Time: 30}}, p, "p"},
		{[]*messages.Turn{{Time: 19, OldBranches: []string{"q"}}}, p, "p"},
	} {
		tx, h := journalWith(c.turns...)
		m := move{tx, h, processor.Sources{CodeSources: sources}, "b", "a"}
		if got := m.crossedPatch(h.Turns, c.oldBranches, nil); got != c.want {
			t.Errorf("%v: got %q", c, got)
		}
	}
}

func TestPatchesAreLimitedInNumberAndLength(t *testing.T) {
	names := []string{strings.Repeat("x", messages.MaxName)}
	for i := range messages.MaxPatches - 1 {
		names = append(names, fmt.Sprint(i))
	}
	if problem := malformed(new(journal.Head), &messages.Changes{Patches: names}); problem != "" {
		t.Errorf("a turn at both limits is rejected: %s", problem)
	}
	var set []string
	grew := addPatches(&set, slices.Concat([]string{names[0] + "x", "0"}, names, []string{"extra"}))
	if slices.Sort(names); !grew || !slices.Equal(set, names) || addPatches(&set, names) {
		t.Errorf("the set is %q", set)
	}
}

func TestUpgradeListsItsWaitsOnlyIfNoneCanBeMissing(t *testing.T) {
	for waits, want := range map[int]bool{messages.MaxRequests - 1: true, messages.MaxRequests: false} {
		tx, h := journalWith(new(messages.Turn))
		h.Trial, h.Tag = "b", 1
		h.SetWaits(tx, slices.Repeat([]*messages.Awaited{{Event: "go"}}, waits))
		start := new(messages.TurnStart)
		if addAnswerChecks(tx, h, start); start.ListsAwaited != want {
			t.Errorf("with %d waits, the start is %v", waits, start)
		}
	}
}
