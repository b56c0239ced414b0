package flow

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"
)

func TestUnstoredChangesNameTheirField(t *testing.T) {
	type round struct{ N int }
	type game struct {
		Rounds       []round
		Current      *round
		Index        *round `json:"-"`
		Began, Ended *time.Time
	}
	for i, row := range []struct {
		want   string
		method func(*game, *actor)
	}{
		{"[game.Current refers to a value that occurs twice", func(g *game, _ *actor) { g.Current = &g.Rounds[0] }},
		{"[a change to game.Rounds is not stored", func(g *game, a *actor) { a.deleteState(); g.Rounds[0].N++ }},
		{"[the method's notifications would reach nobody", func(_ *game, a *actor) { a.changes.Notifications = []raw{raw("1")}; a.deleteState() }},
		{"[]", func(g *game, _ *actor) { g.Index, g.Ended = &g.Rounds[0], g.Began }},
		{"[]", func(g *game, a *actor) { g.Current = new(round); a.deleteState(); g.Rounds = nil }},
	} {
		g, running := &game{Rounds: []round{{}}, Began: new(time.Time)}, quietAttempt()
		a := &actor{state: state{value: g}, function: &function{state: reflect.TypeFor[game]()}}
		row.method(g, a)
		if err := a.commit(running); err != nil || !strings.HasPrefix(fmt.Sprint(warningsOf(running)), row.want) {
			t.Errorf("method %d: got %q, %v", i, warningsOf(running), err)
		}
		for call := range inspectedCalls + 2 { // a new commit fails in every call
			g = &game{Rounds: []round{{}}, Began: new(time.Time)}
			a = &actor{state: state{value: g}, function: a.function}
			row.method(g, a)
			if err := a.commit(strictAttempt()); (err == nil) != (row.want == "[]") || err != nil && !strings.Contains(err.Error(), row.want[1:]) {
				t.Errorf("method %d, call %d of a new commit: got %v", i, call, err)
			}
		}
	}
}

func TestANewCommitRefusesAStateThatJSONWouldChange(t *testing.T) {
	type note struct{ Text string }
	for running, fails := range map[*attempt]bool{quietAttempt(): false, strictAttempt(): true} {
		a := &actor{state: state{value: &note{"\xff"}}, function: &function{state: reflect.TypeFor[note]()}}
		if err := a.commit(running); (err != nil) != fails {
			t.Errorf("got %v, want a failure: %t", err, fails)
		}
	}
}

func TestASweepKeepsTheEntriesThatACommitMayNeed(t *testing.T) {
	type row struct {
		At   time.Time
		Tags []string
	}
	for readOnly, want := range map[bool]string{false: "[changed referenced written]", true: "[changed written]"} {
		m := &openMap{entries: map[string]*mapEntry{}, fetched: 2 * sweepBytes}
		for key, value := range map[string]*row{"flat": {At: time.Unix(0, 0)}, "written": {}, "referenced": {Tags: []string{"a"}}, "changed": {Tags: []string{"a"}}} {
			m.entries[key] = &mapEntry{value: value, loaded: mustMarshal(value), written: key == "written"}
		}
		m.entries["changed"].value.(*row).Tags[0] = "b"
		m.sweep(readOnly)
		if got := fmt.Sprint(slices.Sorted(maps.Keys(m.entries))); got != want {
			t.Errorf("read-only %v: kept %s, want %s", readOnly, got, want)
		}
	}
}
