package calls_test

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math/big"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/elasticcode/flow/internal/state/partition"
	. "github.com/elasticcode/flow/internal/state/partition/partitiontest"
	"github.com/elasticcode/flow/messages"
)

// The first values have entries.
var (
	sortableValues = []string{"-2.5", "false", "0", "1", "true", "1.0", "7", "9007199254740992", "9007199254740993", `""`, `"7"`, `"a"`, `"\u0061"`, `"a\"},"`, `"é"`}
	anyValues      = append(slices.Clone(sortableValues), "null", `[1,{"a":2}]`, `{"a":"]","b":3}`)
)

// sortKey is how the test orders a value, without the index's encoding.
type sortKey struct {
	number *big.Rat
	text   string
}

func sortKeyOf(value string) (key sortKey, ok bool) {
	value = cmp.Or(map[string]string{"false": "0", "true": "1"}[value], value)
	if key.number, ok = new(big.Rat).SetString(value); ok {
		return key, true
	}
	return key, strings.HasPrefix(value, `"`) && json.Unmarshal([]byte(value), &key.text) == nil
}

func (a sortKey) compare(b sortKey) int {
	switch {
	case a.number != nil && b.number != nil:
		return a.number.Cmp(b.number)
	case a.number != nil:
		return -1
	case b.number != nil:
		return 1
	}
	return cmp.Compare(a.text, b.text)
}

// indexModel drives a class with random changes.
type indexModel struct {
	*World
	r        *rand.Rand
	indexes  []*messages.DeclaredIndex
	running  []*messages.Start
	left     map[string]string // by the tag of an attempt, the tag of the state that it has left
	calls    int
	coverage map[string]int
}

func (m *indexModel) pick(values []string) string { return values[m.r.IntN(len(values))] }

func (m *indexModel) actorID() string {
	return m.pick([]string{"", "a", "ab", "b", "c", "d", "e", "é"})
}

func (m *indexModel) state() string {
	var members []string
	for _, name := range []string{`"a"`, `"other"`, `"\u0062"`} {
		if m.r.IntN(4) > 0 {
			members = append(members, name+m.pick([]string{":", " : "})+m.pick(anyValues))
		}
	}
	if m.r.IntN(3) > 0 { // makes a build take several ticks
		members = append(members, `"pad":"`+padding+`"`)
	}
	return "{" + strings.Join(members, m.pick([]string{",", " ,\n"})) + "}"
}

// deploy also stands for rollbacks and prunes, which reach a partition as the same command.
func (m *indexModel) deploy() {
	m.indexes = nil
	for _, attribute := range []string{"a", "b"} {
		if m.r.IntN(4) > 0 {
			m.indexes = append(m.indexes, &messages.DeclaredIndex{Attribute: attribute, Unique: m.r.IntN(2) == 0, DefaultValue: m.pick([]string{"", "7", `"a"`})})
		}
	}
	configureIndexes(m.World, m.indexes...)
}

// complete ends the oldest attempt, so that the methods of a chain commit in order.
func (m *indexModel) complete() {
	s, changes := m.running[0], stateOf(m.state())
	if m.r.IntN(8) == 0 {
		changes = &messages.Changes{DeleteState: true}
	}
	if s.After != "" {
		base := m.left[s.After]
		changes.Base = &base
		m.coverage["ran ahead"]++
	}
	if !changes.DeleteState {
		m.left[tagOf(s)] = tagOf(s)
	}
	m.running = append(m.running[1:], Starts(m.Commit(s, changes))...)
	if m.GetID(messages.CallIDFrom(s.Call)).Error.GetType() == messages.FailureNotUnique {
		m.coverage["not unique"]++
	}
}

func (m *indexModel) step() {
	switch n := m.r.IntN(40); {
	case n < 12:
		m.calls++
		m.running = append(m.running, m.Invoke("add", m.actorID(), fmt.Sprint(m.calls))...)
	case n < 26 && len(m.running) > 0:
		m.complete()
	case n < 28:
		m.Try(stateChange(m.actorID(), m.state()))
	case n < 32:
		m.importActor()
	case n == 32:
		m.Try(stateChange(m.actorID(), ""))
	case n == 33:
		m.Try(&messages.EraseActor{Processor: "P", Class: "Cart", ActorId: m.actorID()})
	case n < 37:
		m.deploy()
	default:
		before := m.Kept("A/s/")
		m.Later(Second / 2)
		m.running = append(m.running, Starts(m.Do(&messages.Tick{}))...)
		m.coverage["expired"] += before - m.Kept("A/s/")
	}
}

func (m *indexModel) importActor() {
	reply := m.Do(importOf(m.Now*m.r.Int64N(2), imported(m.actorID(), m.state()))).Reply
	m.coverage[reply.GetImported().Results[0].Outcome.String()]++
}

// scan returns the attributes of all actors.
func (m *indexModel) scan() map[string]map[string]json.RawMessage {
	states := map[string]map[string]json.RawMessage{}
	for q := (&messages.ActorsQuery{Processor: "P", Class: "Cart", State: true}); ; {
		page, err := partition.Actors(m.State, Partition, q)
		if err != nil {
			m.T.Fatal(err)
		}
		for _, a := range page.Actors {
			var state map[string]json.RawMessage
			if err := json.Unmarshal([]byte(strings.Replace(a.State, padding, "", 1)), &state); err != nil {
				m.T.Fatal(err)
			}
			states[a.ActorId] = state
		}
		if q.PageToken = page.NextPageToken; q.PageToken == "" {
			return states
		}
	}
}

var padding = strings.Repeat("x", 250<<10)

func matches(f *messages.ActorFilter, key sortKey) bool {
	compare := func(bound string) int {
		other, _ := sortKeyOf(bound)
		return key.compare(other)
	}
	sameType := func(bound string) bool { return bound == "" || (bound[0] == '"') == (key.number == nil) }
	return sameType(f.Start) && sameType(f.Stop) && (f.Equals == "" || compare(f.Equals) == 0) &&
		(f.Start == "" || compare(f.Start) > 0 || compare(f.Start) == 0 && !f.ExcludeStart) &&
		(f.Stop == "" || compare(f.Stop) < 0 || compare(f.Stop) == 0 && f.IncludeStop)
}

// compareLookup compares a random lookup with a scan.
func (m *indexModel) compareLookup(d *messages.DeclaredIndex, states map[string]map[string]json.RawMessage) {
	bound := func() string { return m.pick([]string{"", "", m.pick(sortableValues)}) }
	f := &messages.ActorFilter{Attribute: d.Attribute, Equals: bound(), Start: bound(), Stop: bound(), ExcludeStart: m.r.IntN(2) == 0, IncludeStop: m.r.IntN(2) == 0}
	q := &messages.ActorsQuery{Where: f, Reverse: m.r.IntN(2) == 0, Rows: m.r.Int32N(4), State: m.r.IntN(8) == 0}
	got, err := lookUp(m.World, q)
	if errors.Is(err, messages.Unavailable) {
		m.coverage["building"]++
		return
	}
	keys := map[string]sortKey{}
	for id, state := range states {
		if key, ok := sortKeyOf(cmp.Or(string(state[d.Attribute]), d.DefaultValue)); ok && matches(f, key) {
			keys[id] = key
		}
	}
	want := slices.SortedFunc(maps.Keys(keys), func(a, b string) int { return cmp.Or(keys[a].compare(keys[b]), cmp.Compare(a, b)) })
	if q.Reverse {
		slices.Reverse(want)
	}
	if m.coverage["found"] += len(want); err != nil || !slices.Equal(got, want) {
		m.T.Fatalf("%v finds %q, but a scan finds %q: %v", q, got, want, err)
	}
}

func TestLookupsAgreeWithAScan(t *testing.T) {
	coverage := map[string]int{}
	seeds := uint64(8)
	if testing.Short() {
		seeds = 2
	}
	for seed := range seeds {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			w := indexWorld(t, runsAhead, func(c *messages.ConfigureSocket) { c.Expire = 1000 })
			m := &indexModel{World: w, r: rand.New(rand.NewPCG(seed, 90)), left: map[string]string{}, coverage: coverage}
			for range 250 {
				m.step()
				states := m.scan()
				for _, d := range m.indexes {
					m.compareLookup(d, states)
				}
			}
		})
	}
	for _, event := range []string{"found", "building", "expired", "ran ahead", "not unique", "IMPORT_CREATED", "IMPORT_REPLACED", "IMPORT_NOT_UNIQUE"} {
		if coverage[event] == 0 {
			t.Errorf("no seed has the event %q: %v", event, coverage)
		}
	}
}
