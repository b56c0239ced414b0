package processor

import (
	"bytes"
	"cmp"
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/messages"
)

// plainSlot is a slot without the packed form that Credits uses.
type plainSlot struct {
	gone, open, spare bool
	kind              messages.SlotKind
	group             uint32
	leases            int
	version           string // empty for the current one
}

func (s plainSlot) wide() bool    { return s.kind == messages.SlotKind_SLOT_WIDE }
func (s plainSlot) current() bool { return s.open && s.version == "" }
func (s plainSlot) reserve() bool { return s.current() && s.spare && s.leases == 0 }

// rank prefers idle slots, then spare ones, then wide ones, and only then lets a call wait in a slot.
func (s plainSlot) rank() int {
	switch {
	case s.reserve():
		return 1
	case s.leases == 0 || s.wide():
		return 2 * s.leases
	}
	return 100 + s.leases
}

// choice is a reference for the rules by which a call gets a slot.
type choice struct {
	slots  []plainSlot
	config *messages.ConfigureProcessor
	route  *messages.QueueRoute
	alone  bool
	next   int
}

func randomChoice(rng *rand.Rand) choice {
	c := choice{alone: rng.IntN(3) == 0, config: &messages.ConfigureProcessor{Versions: []string{"v1", "v2"}, Concurrency: rng.Int32N(4), Strict: rng.IntN(2) == 0}}
	if c.config.Concurrency > 0 {
		c.config.CallLimit = []int32{-1, 0, 5}[rng.IntN(3)]
	}
	if rng.IntN(3) == 0 {
		c.route = &messages.QueueRoute{Groups: []uint32{1}, Versions: []string{"", "v0", "v1"}}
	}
	kinds, n := 1+rng.IntN(3), 1+rng.IntN(6)
	for i := range n {
		c.slots = append(c.slots, plainSlot{open: rng.IntN(5) > 0, spare: rng.IntN(4) == 0, kind: messages.SlotKind(rng.IntN(kinds)),
			group: rng.Uint32N(2), leases: max(0, rng.IntN(5)-1), version: []string{"", "", "", "", "v1", "v1", "v2"}[rng.IntN(7)]})
		if i < n-1 && rng.IntN(8) == 0 {
			c.slots[i] = plainSlot{gone: true}
		}
	}
	c.next = rng.IntN(n)
	return c
}

// applyTo replaces the slots of a processor, and returns its stored form.
func (c choice) applyTo(p *Processor) *kv.Map {
	for _, i := range p.Credits.Indexes() {
		p.Credits.Close(i)
	}
	p.Config = c.config
	p.Credits.Limit(int(c.config.Concurrency))
	for _, s := range c.slots {
		i := p.Credits.Open()
		p.Credits.Set(i, s.leases, s.current(), s.spare)
		p.Credits.SetKind(i, s.kind, s.leases)
		p.Credits.SetGroup(i, s.group)
		p.SetVersionSlot(i, s.version, s.leases, s.open)
	}
	for i, s := range c.slots {
		if s.gone {
			p.Credits.SetBeat(uint16(i), true)
			p.Credits.Close(uint16(i))
		}
	}
	p.Credits.next = c.next
	store := kv.NewMap()
	p.SaveConfig(store)
	p.SaveState(store)
	return store
}

func (c choice) suits(s plainSlot) bool {
	excluded := messages.SlotKind_SLOT_ALONE
	if c.alone {
		excluded = messages.SlotKind_SLOT_WIDE
	}
	return !s.gone && s.kind != excluded && (c.route == nil || s.group == 1)
}

// unused returns how many more slots may hold calls, and how many more calls may run.
func (c choice) unused() (slots, calls int) {
	slots, calls = cmp.Or(int(c.config.Concurrency), 100), int(cmp.Or(c.config.CallLimit, c.config.Concurrency))
	if calls <= 0 || !slices.ContainsFunc(c.slots, func(s plainSlot) bool { return s.kind != 0 }) {
		calls = 100
	}
	for _, s := range c.slots {
		if s.wide() {
			calls -= s.leases
		} else if s.leases > 0 {
			slots, calls = slots-1, calls-1
		}
	}
	return slots, calls
}

// candidates returns the slots of a version that can take the call, in turn.
func (c choice) candidates(version string) (found []int, available Availability) {
	slots, calls := c.unused()
	for n := range c.slots {
		i := (c.next + n) % len(c.slots)
		if s := c.slots[i]; s.open && s.version == version && c.suits(s) {
			available = max(available, Limited)
			if calls > 0 && (s.wide() || slots > 0 || s.leases > 0 && (slots == 0 || !c.config.Strict)) {
				found, available = append(found, i), Free
			}
		}
	}
	return found, available
}

// take returns the slot for a call that prefers one, or -1.
func (c choice) take(preferred int) int {
	found, _ := c.candidates("")
	if found == nil {
		return -1
	}
	best := slices.MinFunc(found, func(a, b int) int { return c.slots[a].rank() - c.slots[b].rank() })
	if slices.Contains(found, preferred) {
		if s, b := c.slots[preferred], c.slots[best]; !s.reserve() && (s.wide() || !b.wide() && s.leases <= 2*b.leases) {
			return preferred
		}
	}
	return best
}

func TestChoiceOfSlotsFollowsTheReference(t *testing.T) {
	rng, reused := rand.New(rand.NewPCG(1, 2)), new(Processor)
	taken := func(i uint16, ok bool) int {
		if !ok {
			return -1
		}
		return int(i)
	}
	for range 4000 {
		c := randomChoice(rng)
		same := func(what string, got, want any) {
			if !reflect.DeepEqual(got, want) {
				t.Fatalf("%s: got %v, want %v for %+v and {%v}", what, got, want, c, c.config)
			}
		}
		p := Load(c.applyTo(reused), "", nil)
		same("credits after other slots were closed", p.Credits, Load(c.applyTo(new(Processor)), "", nil).Credits)
		for _, version := range []string{"", "v0", "v1"} {
			_, want := c.candidates(version)
			same("SlotFor "+version, p.SlotFor(c.route, version, &messages.ConfigureSocket{Alone: c.alone}), want)
		}
		p.Credits.Restrict(c.route)
		slots, calls := c.unused()
		for i := -1; i <= len(c.slots); i++ {
			near, own, want := p.Credits, p.Credits, c.take(i)
			same("TakeNear", taken(near.TakeNear(uint32(i+1), c.alone)), want)
			if i >= 0 && i < len(c.slots) && !c.slots[i].gone {
				s := c.slots[i]
				usable := c.suits(s) && calls > 0
				if usable && s.current() && s.leases > 0 {
					want = i
				}
				same("AcceptsExtra", own.AcceptsExtra(uint16(i), s.leases, c.alone), usable && (s.wide() && s.current() || !s.wide() && (s.leases > 0 || slots > 0)))
				same("AcceptsExtra at the largest window", !s.wide() && own.AcceptsExtra(uint16(i), messages.MaxWindow, c.alone), false)
				same("Idle", slices.Contains(own.Idle(9, c.alone), uint16(i)), c.suits(s) && s.current() && !s.reserve() && (s.leases == 0 || s.wide()))
			}
			same("TakeOwn", taken(own.TakeOwn(uint32(i+1), c.alone)), want)
			if found, _ := c.candidates("v1"); found != nil {
				best := slices.MinFunc(found, func(a, b int) int { return cmp.Or(c.slots[a].leases-c.slots[b].leases, a-b) })
				if slices.Contains(found, i) && c.slots[i].leases == c.slots[best].leases {
					best = i
				}
				got, _ := p.VersionSlot("v1", uint32(i+1), c.alone)
				same("VersionSlot", int(got), best)
			}
		}
		isHome := func(s plainSlot) bool { return c.suits(s) && !s.reserve() }
		same("ByHash finds a suitable slot", isHome(c.slots[p.Credits.ByHash(rng.Uint64(), c.alone)]), slices.ContainsFunc(c.slots, isHome))
	}
	// Replicas of older releases must store the same bytes while no newer feature is in use.
	plain := choice{config: &messages.ConfigureProcessor{}, slots: []plainSlot{{open: true}}}
	if stored, _ := plain.applyTo(reused).Get([]byte(states)); !bytes.Equal(stored, make([]byte, 5)) {
		t.Errorf("a processor with one idle slot is stored as %v", stored)
	}
}

func reloaded(p *Processor) *Processor {
	store := kv.NewMap()
	p.SaveState(store)
	return Load(store, p.ID, nil)
}

func TestTurnsSkipTheSocketsWithoutASlot(t *testing.T) {
	// Sockets 1 and 3 run alone, and the calls of 1 cost two turns. Socket 4 has ticks.
	for free, want := range map[string]string{"": "", "wide": "242424", "alone": "133133", "wide alone": "123423", "beat": "444444", "wide beat": "242424"} {
		p := new(Processor)
		for name, kind := range map[string]messages.SlotKind{"wide": messages.SlotKind_SLOT_WIDE, "alone": messages.SlotKind_SLOT_ALONE} {
			i := p.Credits.Open()
			p.Credits.Set(i, 0, strings.Contains(free, name), false)
			p.Credits.SetKind(i, kind, 0)
		}
		first, second := p.Credits.Open(), p.Credits.Open()
		p.Credits.SetBeat(second, strings.Contains(free, "beat"))
		p.Credits.SetBeat(first, strings.Contains(free, "beat"))
		if i, _ := p.Credits.Take(false); p.CanServe() || p.CanBeat() || free == "beat" && i != first {
			t.Errorf("%q: an empty ring can be served, or slot %d gets the ticks", free, i)
		}
		for socket := uint32(1); socket <= 4; socket++ {
			p.Turns.Join(socket)
			p.Turns.MarkAlone(socket, socket%2 == 1)
		}
		p.Turns.MarkBeat(4)
		got := ""
		for range 6 {
			p = reloaded(p)
			if socket, ok := p.NextTurn(); ok {
				got += fmt.Sprint(socket)
				p.Turns.Charge(unitBytes / uint64(socket))
			}
		}
		if ring := slices.Sorted(slices.Values(p.Turns.Sockets())); got != want || fmt.Sprint(ring) != "[1 2 3 4]" || p.CanServe() != (free != "" && free != "beat") {
			t.Errorf("%q: the turns are %s of %v, want %s; CanServe is %v", free, got, ring, want, p.CanServe())
		}
	}
}

func TestEachLimitGetsAsManyTurnsAsASocket(t *testing.T) {
	for sockets, want := range []string{"abababab", "a.b.a.b.", "a..b..a."} {
		p, got := new(Processor), ""
		for i := range 2 * sockets {
			p.Turns.Join(uint32(i))
			p.Limits.SocketServed() // a limit that is not ready saves no turns
		}
		if p.Limits.Due() {
			t.Error("a limit is due, but none is ready")
		}
		for range want {
			p.Limits.Set("a", true)
			p.Limits.Set("b", true)
			if p = reloaded(p); p.Limits.Due() {
				got += p.Limits.Ready[0]
				p.Limits.LimitServed(p.Limits.Ready[0], &p.Turns)
			} else {
				got += "."
				p.Limits.SocketServed()
			}
		}
		if got != want {
			t.Errorf("with %d sockets, the turns are %s, want %s", 2*sockets, got, want)
		}
	}
}

func TestRoutesNeedTheVersionTheFunctionAndTheGroup(t *testing.T) {
	route := &messages.QueueRoute{Version: "v1", Versions: []string{"v1", "v2", "v3"}, Missing: []string{"new"}, Groups: []uint32{0}}
	routing := &messages.QueueRouting{Beat: route, Nodes: []string{"in", "out"}, Groups: []uint32{0, 1}}
	p := &Processor{Config: &messages.ConfigureProcessor{Missing: []string{"old"}, Routing: routing}}
	for _, c := range []struct {
		current, version, function string
		want                       bool
	}{{"v3", "", "new", true}, {"v3", "", "old", false}, {"v4", "", "new", false}, {"v3", "v1", "old", true}, {"v3", "v1", "new", false}, {"v3", "v2", "new", true}, {"v3", "v0", "old", false}} {
		if p.Config.Commit = c.current; p.RouteRuns(route, c.version, c.function) != c.want {
			t.Errorf("RouteRuns differs from %+v", c)
		}
	}
	for _, c := range []struct {
		current, node string
		uniform, want bool
	}{{"v1", "in", false, true}, {"v2", "in", false, false}, {"v1", "out", false, false}, {"v1", "unlisted", false, false}, {"v2", "out", true, true}} {
		p.Config.Commit, routing.Uniform = c.current, c.uniform
		if _, usable := p.GroupOf(c.node+"/1", true); usable != c.want || (p.Route(&messages.ConfigureSocket{Function: messages.CeleryBeatFunction}) == nil) != c.uniform {
			t.Errorf("the beat slot or the route differs from %+v", c)
		}
	}
	routing.Uniform, routing.Beat = false, nil
	if _, usable := p.GroupOf("out/1", true); !usable {
		t.Error("a beat slot is unusable although the ticks have no route")
	}
	for i := range 16 {
		p.VersionQueue(fmt.Sprint(i&1), uint32(i&2), i&4 != 0)
	}
	if len(p.VersionQueues) != 8 {
		t.Errorf("two versions and two sockets have %d queues, want 8", len(p.VersionQueues))
	}
}

func TestSourcesAreOrderedByTheirFirstArrival(t *testing.T) {
	type config = messages.ConfigureProcessor
	canary := func(commit string) *messages.CanaryRoute {
		return &messages.CanaryRoute{Code: &messages.Code{Commit: commit}}
	}
	// Each source is followed by the time of its arrival. The level rises before the deployment at time 3.
	for want, history := range map[string][]*config{
		"":         {{Commit: "1~a"}, {Commit: "1~a"}, {Commit: "2~a"}},
		"a0b2c3":   {{Commit: "a"}, {Commit: "b"}, {Commit: "c"}, {Commit: "2~a"}},
		"a0b2d3":   {{Commit: "a"}, {Commit: "a", Canary: canary("b")}, {Commit: "d"}},
		"a0b2c3d4": {{Commit: "a"}, {Commit: "b"}, {Commit: "b", Canary: canary("c")}, {Commit: "b", Versions: []string{"d"}}},
	} {
		store, p, got := kv.NewMap(), &Processor{ID: "P"}, ""
		for i, c := range history {
			if c.Code, c.Since = (&messages.Code{Commit: c.Commit}), uint64(i+1); i >= 2 {
				p.AddSources(store, int64(i+1), c)
			}
			p.Replaced(store, messages.FeatureLevel, int64(i+1), c)
			p.Config = c
		}
		if last := int64(len(history)); len(ReplacedSince(store, "P", last)) > 0 || history[last-1].Commit != history[last-2].Commit && len(ReplacedSince(store, "P", last-1)) == 0 {
			t.Errorf("%q: wrong code was replaced since the last two deployments", want)
		}
		s := LoadSources(store, "P")
		for _, source := range s.Sources {
			got += fmt.Sprint(source.Hash, source.Arrived)
		}
		if got != want || want != "" && (s.Since != 3 || !s.Older("a", "b") || s.Find("a") == nil) || s.Older("b", "b") || s.Older("unknown", "b") || s.Find("unknown") != nil {
			t.Errorf("the sources are %v, want %q", s.CodeSources, want)
		}
		if p.Delete(store); store.Len() != 0 {
			t.Errorf("%d keys remain after the deletion", store.Len())
		}
	}
	store := kv.NewMap()
	store.Set(sourcesKey("P"), []byte{0xff})
	defer func() {
		if got := fmt.Sprint(recover()); !strings.Contains(got, "cannot decode the sources") {
			t.Errorf("with damaged sources, the panic is %s", got)
		}
	}()
	LoadSources(store, "P")
}
