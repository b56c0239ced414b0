package actors

import (
	"cmp"
	"slices"
	"time"

	"github.com/elasticcode/flow/internal/fault/plant"
	"github.com/elasticcode/flow/messages"
)

const (
	// wholeCPU is a CPU in the unit of claim.size.
	wholeCPU = 1000
	// turn is how long a slot has its CPU at least before it passes it on.
	turn = 100 * time.Millisecond
	// parkedPerCPU is how many workers stay, for each CPU, though nothing runs there.
	parkedPerCPU = 2
	// usualWeight is that of a processor that was given none.
	usualWeight = 10
)

// cpus decides which slots of a node have its CPUs, who is next in line, and which
// workers stay though nothing runs there. It is pure: the time comes with each
// question, and whoever asks carries out what is decided.
//
// A CPU belongs to its slot from when it is given until the slot has said that
// nothing runs there. Nothing that runs is ever stopped to take it back: who waits gets
// what is free, what is idle, or what is passed on between two calls.
//
// In line each processor has a clock, which runs with the CPU time that its slots take,
// divided by its weight. The one that is furthest behind is next, and who comes anew
// starts where the others stand: start-time fair queueing (Goyal, Vin, Cheng 1996).
//
// Invariant: the sizes of the claims that are busy or idle add up to total at most, and
// nobody is in line while there is room for the first, in CPUs and in memory.
type cpus struct {
	total  int
	free   int
	come   uint64 // numbers those in line
	claims []*claim
	line   []*claim
	shares map[string]*share
	waited time.Duration // in line, of all that have got a CPU
	moves  uint64        // times that a slot got a CPU which it did not have
	memory int64         // bytes of the node; 0: not known
}

// claim is what one slot has of the CPUs.
type claim struct {
	share *share
	wants int  // of the CPUs; wholeCPU: one
	size  int  // what it has, while it is busy or idle
	kept  bool // it is never lent
	state claimState

	memory int64 // bytes that its worker may take; 0: no limit
	beside int64 // bytes of the worker that starts beside it

	given   time.Time // when it got its CPU
	charged time.Time // up to when its time is on the clock
	used    time.Time // when a call ran last
	came    time.Time // in line: when it came
	order   uint64    // the same, as a number
	worker  bool      // it has a process
	process int       // its id, from when it is ready until it has ended; 0: there is none
	warm    warm      // for as long; other slots may take it over

	call messages.CallID // that it was asked for last; for people
}

type claimState int

const (
	claimResting claimState = iota // it has no CPU, and wants none
	claimWaiting                   // in line
	claimIdle                      // it has a CPU that others may take
	claimBusy
	claimLent // a call runs there that waits for another, and needs none meanwhile
)

// share is what a processor's slots have together.
type share struct {
	processor string
	weight    int           // 0: only what nobody else wants
	idle      time.Duration // how long a worker stays that nobody uses; 0: for ever
	clock     time.Duration
	claims    int
}

// decided is what follows for others.
type decided struct {
	given []*claim // have a CPU now
	ended []*claim // their workers are to end: there are too many that do nothing
}

func newCPUs(n int) *cpus {
	return &cpus{total: n * wholeCPU, free: n * wholeCPU, shares: map[string]*share{}}
}

// terms are what a processor's slot may expect.
type terms struct {
	weight int
	idle   time.Duration
	size   int   // of the CPUs that a call takes
	kept   bool  // the CPU is the slot's alone
	memory int64 // bytes that its worker may take; 0: no limit
}

// join makes a claim for a slot of a processor.
func (p *cpus) join(processor string, t terms) *claim {
	s := p.shares[processor]
	if s == nil {
		s = &share{processor: processor}
		p.shares[processor] = s
	}
	s.claims++
	c := &claim{share: s}
	p.claims = append(p.claims, c)
	p.change(c, t)
	return c
}

// change sets the terms. Another size counts from when the slot gets a CPU again.
func (p *cpus) change(c *claim, t terms) {
	c.share.weight, c.share.idle = t.weight, t.idle
	c.wants, c.kept, c.memory = min(max(t.size, 1), p.total), t.kept && !plant.On(plant.KeptLent), t.memory
	if plant.On(plant.WeightIgnored) {
		c.share.weight = usualWeight
	}
}

// quit ends a claim.
func (p *cpus) quit(c *claim, now time.Time) decided {
	after := p.leave(c, now)
	p.claims = slices.DeleteFunc(p.claims, func(other *claim) bool { return other == c })
	if c.share.claims--; c.share.claims == 0 {
		delete(p.shares, c.share.processor)
	}
	return after
}

// take says whether a slot may run calls now. If not, it is in line from now on, and
// among those given later.
func (p *cpus) take(c *claim, now time.Time) (has bool, after decided) {
	switch c.state {
	case claimBusy:
		return true, after
	case claimWaiting:
		return false, after
	case claimIdle:
		if c.memory == 0 || c.kept || c.worker && len(p.line) == 0 && !p.lacksMemory(c) {
			c.state, c.given, c.charged = claimBusy, now, now
			return true, after
		}
		p.free += c.size // it has a CPU, but may have to wait for memory
	}
	p.settle(now)
	p.catchUp(c.share)
	p.come++
	c.state, c.came, c.order = claimWaiting, now, p.come
	p.line = append(p.line, c)
	after = p.serve(now)
	after.given = slices.DeleteFunc(after.given, func(given *claim) bool { return given == c })
	return c.state == claimBusy, after
}

// rest says that nothing runs at a slot. It keeps its CPU until somebody wants it.
func (p *cpus) rest(c *claim, now time.Time) decided {
	if c.state != claimBusy {
		return decided{}
	}
	if c.wants != c.size {
		return p.leave(c, now)
	}
	p.charge(c, now)
	c.state, c.used = claimIdle, now
	return p.serve(now)
}

// leave takes a slot's CPU, or its place in line.
func (p *cpus) leave(c *claim, now time.Time) decided {
	switch c.state {
	case claimResting, claimLent:
		c.state = claimResting
		return decided{}
	case claimWaiting:
		p.line = slices.DeleteFunc(p.line, func(other *claim) bool { return other == c })
	case claimBusy:
		p.charge(c, now)
		c.used = now
		fallthrough
	default:
		p.free += c.size
	}
	c.state = claimResting
	return p.serve(now)
}

// lend says that the call that runs at a slot waits for another: it takes a CPU again when
// it can go on.
func (p *cpus) lend(c *claim, now time.Time) decided {
	after := p.leave(c, now)
	c.state = claimLent
	return after
}

// lent is how many slots of a processor run calls that wait for others.
func (p *cpus) lent(processor string) (n int) {
	for _, c := range p.claims {
		if c.state == claimLent && c.share.processor == processor {
			n++
		}
	}
	return n
}

// passes says whether a slot is to leave its CPU to who is in line, now that a call of
// it has ended.
func (p *cpus) passes(c *claim, now time.Time) bool {
	if len(p.line) == 0 || c.state != claimBusy || c.kept {
		return false
	}
	if last := c.share.weight == 0; last != (p.first().share.weight == 0) {
		return last
	}
	if now.Sub(c.given) < turn {
		return false
	}
	p.settle(now)
	return p.first().share.clock <= c.share.clock
}

// awaits says whether a slot where nothing runs any more keeps its CPU for the next call,
// which may be on its way: others are in line, and it is not their turn yet. Otherwise a
// processor with one slot would lose its CPU with each call, whatever its weight
// (Anticipatory scheduling, Iyer and Druschel 2001).
func (p *cpus) awaits(c *claim, now time.Time) bool {
	return len(p.line) > 0 && c.state == claimBusy && !c.kept && !p.passes(c, now)
}

// serve gives what there is to those in line.
func (p *cpus) serve(now time.Time) (after decided) {
	if len(p.line) == 0 {
		return after
	}
	p.settle(now)
	slices.SortFunc(p.line, sooner)
	for i := p.next(); i >= 0 && p.makeRoom(p.needs(p.line[i])); i = p.next() {
		c := p.line[i]
		p.line = slices.Delete(p.line, i, i+1)
		p.moves++
		p.waited += now.Sub(c.came)
		p.give(c, now)
		after.given = append(after.given, c)
	}
	if slices.ContainsFunc(after.given, func(c *claim) bool { return c.memory > 0 }) {
		after.ended = p.evict()
	}
	return after
}

// place is a slot's place in line; the next one's is 1.
func (p *cpus) place(c *claim) int {
	n := 1
	for _, other := range p.line {
		if sooner(other, c) < 0 {
			n++
		}
	}
	return n
}

func (p *cpus) first() *claim { return slices.MinFunc(p.line, sooner) }

func sooner(a, b *claim) int {
	if (a.share.weight == 0) != (b.share.weight == 0) {
		return cmp.Compare(b.share.weight, a.share.weight)
	}
	return cmp.Or(cmp.Compare(a.share.clock, b.share.clock), cmp.Compare(a.order, b.order))
}

// needs is what a slot waits for: what it wants, but no more than the others can ever give
// back. It and all behind it would wait for the CPUs that some keep.
func (p *cpus) needs(c *claim) int {
	most := p.total
	for _, other := range p.claims {
		if other.kept && other != c && (other.state == claimBusy || other.state == claimIdle) {
			most -= other.size
		}
	}
	return min(c.wants, max(most, 1))
}

func (p *cpus) give(c *claim, now time.Time) {
	c.size = p.needs(c)
	p.free -= c.size
	c.state, c.given, c.charged = claimBusy, now, now
}

// makeRoom takes idle CPUs, those first that have been idle for the longest, if that
// makes room.
func (p *cpus) makeRoom(size int) bool {
	if p.free >= size {
		return true
	}
	var lent []*claim
	room := p.free
	for _, c := range p.claims {
		if (c.state == claimIdle || c.state == claimBusy && plant.On(plant.CPUTwice)) && !c.kept {
			lent = append(lent, c)
			room += c.size
		}
	}
	if room < size {
		return false
	}
	slices.SortFunc(lent, func(a, b *claim) int { return a.used.Compare(b.used) })
	for _, c := range lent {
		if p.free >= size {
			break
		}
		c.state = claimResting
		p.free += c.size
	}
	return true
}

// settle puts on the clocks what runs.
func (p *cpus) settle(now time.Time) {
	for _, c := range p.claims {
		if c.state == claimBusy {
			p.charge(c, now)
		}
	}
}

func (p *cpus) charge(c *claim, now time.Time) {
	took := max(now.Sub(c.charged), 0)
	c.charged = now
	c.share.clock += took / wholeCPU * time.Duration(c.size) * usualWeight / time.Duration(max(c.share.weight, 1))
}

// catchUp lets a processor start where the others stand that run or wait: it has no
// claim to what it did not use.
func (p *cpus) catchUp(s *share) {
	least, some := time.Duration(0), false
	for _, c := range p.claims {
		if c.state != claimBusy && c.state != claimWaiting || (c.share.weight == 0) != (s.weight == 0) {
			continue
		}
		if c.share == s {
			return
		}
		if !some || c.share.clock < least {
			least, some = c.share.clock, true
		}
	}
	s.clock = max(s.clock, least)
}
