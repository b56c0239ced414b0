package scenario

import (
	"fmt"
	"slices"
	"testing"

	"github.com/elasticcode/flow/internal/state/partition/moves"
	"github.com/elasticcode/flow/internal/state/partition/state/keyed"
	"github.com/elasticcode/flow/internal/state/partition/state/move"
	"github.com/elasticcode/flow/internal/state/shard"
	"github.com/elasticcode/flow/internal/testsupport/conditions"
	"github.com/elasticcode/flow/messages"
)

const (
	keepKeyBusy = "submit book as=busy args=ben"
	joinCalls   = "update socket book busy=join"
)

// keyArrangements bring the key ben into a state, on its way from partition 1 to partition 2. It has an override.
var keyArrangements = map[moves.State]arrangement{
	moves.Here:      {1, []string{"delay p3 p1", addShards}},
	moves.Leaving:   {1, []string{"delay p3 p1", addShards}}, // and a call
	moves.HeldBack:  {1, []string{keepKeyBusy, addShards}},
	moves.Hosting:   {1, []string{joinCalls, keepKeyBusy, addShards}},
	moves.Recalled:  {1, []string{joinCalls, keepKeyBusy, addShards, "delay p2 p1", "finish busy"}},
	moves.Frozen:    {1, []string{"delay p1 p2", addShards}},
	moves.Absent:    {2, []string{"delay p3 p1", addShards}},
	moves.Awaited:   {2, []string{keepKeyBusy, addShards}},
	moves.Relaying:  {2, []string{joinCalls, keepKeyBusy, addShards}},
	moves.Receiving: {2, []string{"delay p1 p2", addShards, "deliver p1 p2 count=1", "deliver p1 p2 count=1"}},
}

// The key's rate once everything has settled.
const (
	keptRate   = "1000/s"
	editedRate = "2000/s"
)

// keyRules has the outcome of each event in each state. The states that it omits stay unchanged, with their data.
var keyRules = []struct {
	event   string
	do      func(s story, at messages.GroupID)
	data    string // of the omitted states
	changes map[moves.State]moveOutcome
}{
	{"the delayed messages arrive", func(s story, _ messages.GroupID) { clear(s.delayed) }, keptRate, map[moves.State]moveOutcome{
		moves.Here: {moves.Absent, keptRate}, moves.Leaving: {moves.Absent, keptRate}, moves.Recalled: {moves.Absent, keptRate}, moves.Frozen: {moves.Absent, keptRate},
		moves.Absent: {moves.Here, keptRate}, moves.Receiving: {moves.Here, keptRate}}},
	{"a call", func(s story, _ messages.GroupID) { s.sendBooking() }, keptRate, map[moves.State]moveOutcome{
		moves.Here: {moves.Leaving, keptRate}, moves.Absent: {moves.Awaited, keptRate}}},
	{"its calls end", func(s story, _ messages.GroupID) { s.finishAll() }, keptRate, map[moves.State]moveOutcome{
		moves.HeldBack: {moves.Absent, keptRate}, moves.Hosting: {moves.Absent, keptRate}, moves.Awaited: {moves.Here, keptRate}, moves.Relaying: {moves.Here, keptRate}}},
	{"a later route", commandsEvent("update socket book home"), keptRate, nil},
	{"a higher concurrency", commandsEvent("update socket book key_concurrency=2"), keptRate, map[moves.State]moveOutcome{
		moves.HeldBack: {moves.Absent, keptRate}, moves.Awaited: {moves.Here, keptRate}}},
	{"its calls start to join", commandsEvent(joinCalls), keptRate, map[moves.State]moveOutcome{
		moves.HeldBack: {moves.Hosting, keptRate}, moves.Awaited: {moves.Relaying, keptRate}}},
	{"the socket loses per", commandsEvent("update socket book per= key_concurrency=0 busy="), keptRate, map[moves.State]moveOutcome{
		moves.HeldBack: {moves.Absent, keptRate}, moves.Hosting: {moves.Absent, keptRate}, moves.Awaited: {moves.Here, keptRate}, moves.Relaying: {moves.Here, keptRate}}},
	{"the new owner runs low on space", commandsEvent(lowSpace), keptRate, nil},
	{"an edit", func(s story, at messages.GroupID) {
		book, _ := s.socket("book")
		s.request(s.groups[at], &messages.ConfigureKey{Socket: book.Id, Key: "ben", Rate: new(editedRate)})
	}, keptRate, map[moves.State]moveOutcome{
		moves.Here: {moves.Here, editedRate}, moves.Leaving: {moves.Leaving, editedRate}, moves.HeldBack: {moves.HeldBack, editedRate},
		moves.Hosting: {moves.Hosting, editedRate}, moves.Recalled: {moves.Recalled, editedRate}}},
	{"the socket is deleted", func(s story, _ messages.GroupID) {
		s.expect("", "delete socket book force")
		if !s.names.byName["busy"].IsZero() { // it holds its key until its worker has stopped
			s.expect("", "finish busy late=1")
		}
	}, gone, map[moves.State]moveOutcome{
		moves.Here: {moves.Absent, gone}, moves.HeldBack: {moves.Absent, gone}, moves.Hosting: {moves.Absent, gone},
		moves.Awaited: {moves.Absent, gone}, moves.Relaying: {moves.Absent, gone}}},
	{"a recovery empties the other partition", func(s story, at messages.GroupID) { s.recover(3 - at) }, keptRate, map[moves.State]moveOutcome{
		moves.Here: {moves.Absent, keptRate}, moves.Leaving: {moves.Absent, keptRate}, moves.Recalled: {moves.Absent, keptRate}, moves.Frozen: {moves.Absent, keptRate},
		moves.Absent: {moves.Absent, gone}, moves.Awaited: {moves.Absent, gone}, moves.Relaying: {moves.Absent, gone}, moves.Receiving: {moves.Here, keptRate}}},
	{"the processor is deleted", commandsEvent("delete processor shop force"), gone, map[moves.State]moveOutcome{
		moves.Here: {moves.Absent, gone}, moves.Leaving: {moves.Absent, gone}, moves.HeldBack: {moves.Absent, gone}, moves.Hosting: {moves.Absent, gone},
		moves.Recalled: {moves.Absent, gone}, moves.Frozen: {moves.Absent, gone}, moves.Awaited: {moves.Absent, gone}, moves.Relaying: {moves.Absent, gone},
		moves.Receiving: {moves.Absent, gone}}},
}

func TestEachStateOfAMovingKeyHasARuleForEachEvent(t *testing.T) {
	for _, rule := range keyRules {
		for _, state := range moves.KeyStates {
			t.Run(fmt.Sprintf("%s/%s", rule.event, state), func(t *testing.T) {
				conditions.Skip(t, "the rules are those of one feature level, and the scenarios of keys have the conditions")
				want, changes := rule.changes[state]
				if !changes {
					want = moveOutcome{state, rule.data}
				}
				given, canArrange := keyArrangements[state]
				if !canArrange {
					t.Fatal("the state has no arrangement")
				}
				s := story{newWorld(t), t}
				s.expect("", "network partitions=3", "deploy shop partition=1 concurrency=12", "task book params=tenant per=tenant key_concurrency=1", "override-key book ben rate="+keptRate)
				book, _ := s.socket("book")
				keys := move.Name{Processor: book.GetSocket().Processor, Class: shard.KeysOf(book.Id)}
				requireState := func(when string, want moves.State) {
					t.Helper()
					if got := moves.StateOf(s.groups[given.at].state, keys, "ben"); got != want {
						t.Fatalf("%s the event, the key is %s in partition %d, want %s", when, got, given.at, want)
					}
				}
				if s.expect("", given.lines...); state == moves.Leaving {
					s.sendBooking()
					s.expect("", "advance 1ms")
				}
				requireState("before", state)
				rule.do(s, given.at)
				s.expect("", "advance 1ms")
				requireState("after", want.next)

				clear(s.delayed)
				s.expect("", "advance 1m")
				s.finishAll()
				s.requireSettled()
				var rates []string
				for _, g := range s.partitions() {
					for _, key := range keyed.All(g.state) {
						rates = append(rates, key.RateText(nil))
					}
				}
				if !slices.Equal(rates, slices.DeleteFunc([]string{want.data}, func(rate string) bool { return rate == gone })) {
					t.Errorf("the shards end with the rates %q, want %q", rates, want.data)
				}
			})
		}
	}
}

// sendBooking sends a call for ben to its new owner, as running code does. A client's key would first be looked up.
func (s story) sendBooking() {
	book, _ := s.socket("book")
	id := messages.NewCallID(fmt.Sprint("booking", len(s.calls())), 2, 0)
	s.must(s.groups[2], &messages.SendCall{Call: &messages.Enqueue{Id: id.Bytes(), Socket: book.Id, Arguments: messages.Only([]byte(`"ben"`))}})
}
