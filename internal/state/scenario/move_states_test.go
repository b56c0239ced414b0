package scenario

import (
	"fmt"
	"slices"
	"testing"

	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/internal/state/partition"
	"github.com/elasticcode/flow/internal/state/partition/moves"
	"github.com/elasticcode/flow/internal/state/partition/state/move"
	"github.com/elasticcode/flow/internal/testsupport/conditions"
	"github.com/elasticcode/flow/messages"
)

// An arrangement brings the actor ben into a state, on its way from partition 1 to partition 2, and keeps it there.
type arrangement struct {
	at    messages.GroupID
	lines []string
}

const (
	addShards = "update processor shop shards=3"
	lowSpace  = "apply p2 SetLowSpace partition=2 on"
	freeSpace = "apply p2 SetLowSpace partition=2"
	keepBusy  = "submit Cart.add as=busy args=ben"
)

var arrangements = map[moves.State]arrangement{
	moves.Here:      {1, []string{"delay p3 p1", addShards}}, // a marker is missing
	moves.Leaving:   {1, []string{lowSpace, addShards}},
	moves.HeldBack:  {1, []string{keepBusy, addShards}},
	moves.Frozen:    {1, []string{"delay p1 p2", addShards}},
	moves.Absent:    {2, []string{"delay p3 p1", addShards}},
	moves.Awaited:   {2, []string{keepBusy, addShards}},
	moves.Receiving: {2, []string{"delay p1 p2", addShards, "deliver p1 p2 count=1", "deliver p1 p2 count=1"}},
}

// A moveOutcome is the state after an event, and the actor's state once everything has settled.
type moveOutcome struct {
	next moves.State
	data string
}

const (
	kept   = `{"n":1}`
	edited = `{"n":2}`
	gone   = ""
)

// commandsEvent returns an event that runs some commands.
func commandsEvent(lines ...string) func(story, messages.GroupID) {
	return func(s story, _ messages.GroupID) { s.expect("", lines...) }
}

// moveRules has the outcome of each event in each state.
var moveRules = []struct {
	event string
	do    func(s story, at messages.GroupID)
	want  map[moves.State]moveOutcome
}{
	{"the delayed messages arrive", func(s story, _ messages.GroupID) { clear(s.delayed) }, map[moves.State]moveOutcome{
		moves.Here: {moves.Absent, kept}, moves.Leaving: {moves.Leaving, kept}, moves.HeldBack: {moves.HeldBack, kept}, moves.Frozen: {moves.Absent, kept},
		moves.Absent: {moves.Here, kept}, moves.Awaited: {moves.Awaited, kept}, moves.Receiving: {moves.Here, kept}}},
	{"a call", func(s story, _ messages.GroupID) { // from a method, because a client's key would first be looked up
		add, _ := s.socket("Cart.add")
		s.must(s.groups[2], &messages.SendCall{Call: &messages.Enqueue{Id: messages.NewCallID("new", 2, 0).Bytes(), Socket: add.Id, Arguments: messages.Only([]byte(`"ben"`))}})
	}, map[moves.State]moveOutcome{
		moves.Here: {moves.Leaving, kept}, moves.Leaving: {moves.Absent, kept}, moves.HeldBack: {moves.HeldBack, kept}, moves.Frozen: {moves.Frozen, kept},
		moves.Absent: {moves.Awaited, kept}, moves.Awaited: {moves.Awaited, kept}, moves.Receiving: {moves.Receiving, kept}}},
	{"its calls end", func(s story, _ messages.GroupID) { s.finishAll() }, map[moves.State]moveOutcome{
		moves.Here: {moves.Here, kept}, moves.Leaving: {moves.Leaving, kept}, moves.HeldBack: {moves.Absent, kept}, moves.Frozen: {moves.Frozen, kept},
		moves.Absent: {moves.Absent, kept}, moves.Awaited: {moves.Here, kept}, moves.Receiving: {moves.Receiving, kept}}},
	{"a later route", commandsEvent("update socket Cart.add home"), map[moves.State]moveOutcome{
		moves.Here: {moves.Here, kept}, moves.Leaving: {moves.Leaving, kept}, moves.HeldBack: {moves.HeldBack, kept}, moves.Frozen: {moves.Frozen, kept},
		moves.Absent: {moves.Absent, kept}, moves.Awaited: {moves.Awaited, kept}, moves.Receiving: {moves.Receiving, kept}}},
	{"the new owner runs low on space", commandsEvent(lowSpace), map[moves.State]moveOutcome{
		moves.Here: {moves.Here, kept}, moves.Leaving: {moves.Leaving, kept}, moves.HeldBack: {moves.HeldBack, kept}, moves.Frozen: {moves.Frozen, kept},
		moves.Absent: {moves.Absent, kept}, moves.Awaited: {moves.Awaited, kept}, moves.Receiving: {moves.Receiving, kept}}},
	{"the new owner has space again", commandsEvent(lowSpace, freeSpace), map[moves.State]moveOutcome{
		moves.Here: {moves.Here, kept}, moves.Leaving: {moves.Absent, kept}, moves.HeldBack: {moves.HeldBack, kept}, moves.Frozen: {moves.Frozen, kept},
		moves.Absent: {moves.Absent, kept}, moves.Awaited: {moves.Awaited, kept}, moves.Receiving: {moves.Receiving, kept}}},
	{"an edit", func(s story, at messages.GroupID) {
		s.request(s.groups[at], &messages.SetState{Processor: s.cart().Processor, Class: "Cart", ActorId: "ben", Replace: true, State: []byte(edited)})
	}, map[moves.State]moveOutcome{
		moves.Here: {moves.Here, edited}, moves.Leaving: {moves.Leaving, edited}, moves.HeldBack: {moves.HeldBack, kept}, moves.Frozen: {moves.Frozen, kept},
		moves.Absent: {moves.Absent, kept}, moves.Awaited: {moves.Awaited, kept}, moves.Receiving: {moves.Receiving, kept}}},
	{"an erasure", func(s story, at messages.GroupID) {
		s.request(s.groups[at], &messages.EraseActor{Processor: s.cart().Processor, Class: "Cart", ActorId: "ben"})
	}, map[moves.State]moveOutcome{
		moves.Here: {moves.Absent, gone}, moves.Leaving: {moves.Leaving, gone}, moves.HeldBack: {moves.HeldBack, kept}, moves.Frozen: {moves.Frozen, kept},
		moves.Absent: {moves.Absent, kept}, moves.Awaited: {moves.Awaited, kept}, moves.Receiving: {moves.Receiving, kept}}},
	{"the class is removed", func(s story, _ messages.GroupID) { s.removeCart() }, map[moves.State]moveOutcome{
		moves.Here: {moves.Absent, gone}, moves.Leaving: {moves.Leaving, gone}, moves.HeldBack: {moves.Absent, gone}, moves.Frozen: {moves.Frozen, gone},
		moves.Absent: {moves.Absent, gone}, moves.Awaited: {moves.Absent, gone}, moves.Receiving: {moves.Receiving, gone}}},
	{"a recovery empties the other partition", func(s story, at messages.GroupID) { s.recover(3 - at) }, map[moves.State]moveOutcome{
		moves.Here: {moves.Absent, kept}, moves.Leaving: {moves.Absent, kept}, moves.HeldBack: {moves.HeldBack, kept}, moves.Frozen: {moves.Absent, kept},
		moves.Absent: {moves.Absent, gone}, moves.Awaited: {moves.Absent, gone}, moves.Receiving: {moves.Here, kept}}},
	{"the processor is deleted", commandsEvent("delete processor shop force"), map[moves.State]moveOutcome{
		moves.Here: {moves.Absent, gone}, moves.Leaving: {moves.Absent, gone}, moves.HeldBack: {moves.Absent, gone}, moves.Frozen: {moves.Absent, gone},
		moves.Absent: {moves.Absent, gone}, moves.Awaited: {moves.Absent, gone}, moves.Receiving: {moves.Absent, gone}}},
}

func TestEachStateOfAMoveHasARuleForEachEvent(t *testing.T) {
	for _, rule := range moveRules {
		for _, state := range moves.States {
			t.Run(fmt.Sprintf("%s/%s", rule.event, state), func(t *testing.T) {
				conditions.Skip(t, "the rules are those of one feature level, and the scenarios of moves have the conditions")
				want, hasRule := rule.want[state]
				given, canArrange := arrangements[state]
				if !hasRule || !canArrange {
					t.Fatal("the state has no rule or no arrangement")
				}
				s := newStory(t, "set-state shop Cart ben "+kept)
				cart := s.cart()
				requireState := func(when string, want moves.State) {
					t.Helper()
					if got := moves.StateOf(s.groups[given.at].state, cart, "ben"); got != want {
						t.Fatalf("%s the event, the actor is %s in partition %d, want %s", when, got, given.at, want)
					}
				}
				s.expect("", given.lines...)
				requireState("before", state)
				rule.do(s, given.at)
				s.expect("", "advance 1ms")
				requireState("after", want.next)

				clear(s.delayed)
				s.expect("", freeSpace, "advance 1m")
				s.finishAll()
				s.requireSettled()
				if got := s.exportOf(cart, "ben"); string(got.State) != want.data {
					t.Errorf("the actor ends with the state %q, want %q", got.State, want.data)
				}
			})
		}
	}
}

func (s story) cart() move.Name {
	shop, _ := model.Get(s.model(), messages.Kind_KIND_PROCESSOR, "shop")
	return move.Name{Processor: shop.Id, Class: "Cart"}
}

// finishAll finishes the running calls, until none is left.
func (s story) finishAll() {
	isRunning := func(c *messages.Call) bool { return c.State == messages.CallState_RUNNING }
	for i := slices.IndexFunc(s.calls(), isRunning); i >= 0; i = slices.IndexFunc(s.calls(), isRunning) {
		s.expect("finished", "finish "+s.names.of(s.calls()[i]))
	}
}

// removeCart deploys code without the class.
func (s story) removeCart() {
	s.expect("", "deploy shop prune", "task ping")
	s.finishAll()
}

// exportOf returns an actor with all its entries, from the only partition that exports it. It is empty if none does.
func (s story) exportOf(class move.Name, id string) *messages.ActorData {
	s.t.Helper()
	found := new(messages.ActorData)
	for _, g := range s.partitions() {
		q := &messages.ActorDataQuery{Processor: class.Processor, Class: class.Class, ActorIds: []string{id}}
		page := partition.ActorData(g.state, q, s.now)
		if a := page.Actors[0]; len(a.State)+len(a.Reminders) == 0 {
			continue
		} else if found.ActorId != "" {
			s.t.Fatalf("two partitions export actor %s", id)
		}
		for found = page.Actors[0]; len(page.NextEntry) > 0; {
			q.EntriesFrom = page.NextEntry
			page = partition.ActorData(g.state, q, s.now)
			found.Maps = append(found.Maps, page.Actors[0].Maps...)
		}
	}
	return found
}
