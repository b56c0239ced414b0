package audit

import (
	"fmt"

	"github.com/elasticcode/flow/messages"
)

// The guarantees that Stateful checks.
const (
	PromiseTurns     = "a turn receives each input once, and the same inputs when it is repeated"
	PromiseProgram   = "a durable call does what its program does on the recorded inputs"
	PromiseChildren  = "each request has one child and one outcome"
	PromiseSteps     = "a step runs the closure that its turn created, and never after its outcome is stored"
	PromiseOrphans   = "a child's failure is delivered or is a dead letter"
	PromiseAsks      = "an ask gets the one reply that its call committed, or fails after that call has ended"
	PromisePins      = "a durable call and its children keep their code"
	PromiseStalls    = "a durable call stalls only for a documented reason"
	PromiseActors    = "a method's changes commit together, and only if it succeeds"
	PromiseLinear    = "each actor is linearizable"
	PromiseSum       = "transfers conserve their sum"
	PromiseReminders = "an actor's latest reminder runs, and no other"
	PromisePermits   = "a key stays within its concurrency and rate"
	PromiseFairness  = "keys take turns, and the calls of a key start in order"
	PromiseDelays    = "a delayed call does not start early"
	PromiseFollowers = "a follower runs nothing and ends as its leader does"
	PromiseItems     = "each item is committed once, without gaps"
	PromiseStored    = "readers get the items that a generator committed"
)

// Event is something that a partition's log records.
type Event struct {
	At  int64 // when it was first applied, in nanoseconds of a clock that all partitions share
	Now int64 // the log's time, in microseconds

	Partition messages.GroupID

	// What is a LeaseEnded, a Start or Ended effect, or a command that was accepted. Completions and
	// appends of stale attempts are left out, and so are repeated enqueues.
	What any
}

// LeaseEnded reports that a slot has stopped holding an attempt.
type LeaseEnded struct{ Call messages.CallID }

// Observation is what a client saw of a call that finished.
type Observation struct {
	Invoked, Returned int64 // on the clock of Event.At
	Result            string

	Socket, ActorID string // set only for a read, which is in no log
}

// Final reads the partitions after all calls have ended.
type Final interface {
	IsDeadLetter(id messages.CallID) bool
	States(a Actor) []string // one for each partition that has the actor
	Notifications(a Actor) []string
	Items(id messages.CallID) []string
}

// Problem is a violation of a guarantee.
type Problem struct {
	Promise string
	At      int64
	Detail  string
}

// Stateful checks the calls of package standin. The events are those of all partitions, ordered by
// At. It also returns the calls that requests, reminders and items account for.
func Stateful(events []Event, seen map[messages.CallID]Observation, final Final) (problems []Problem, caused []messages.CallID) {
	t := &timeline{final: final, sockets: map[string]*messages.ConfigureSocket{}, calls: map[messages.CallID]*tracked{},
		children: map[messages.CallID][]*tracked{}, records: recordsOf(events)}
	checkers := []checker{newJournals(t), newMatches(t), newActors(t, seen), newActorWrites(t), newMarkers(t), newKeys(t), newLimits(t), newItems(t), newEmitted(t), newRunTags(t), newOutages(t), newBatches(t)}
	for _, t.Event = range events {
		c := t.record()
		for _, one := range checkers {
			one.observe(c)
		}
	}
	for _, one := range checkers {
		one.finish()
	}
	return t.problems, t.caused
}

// checker follows a timeline.
type checker interface {
	// observe is called after the timeline has recorded its current event. c is the call that the
	// event is about, or nil.
	observe(c *tracked)
	finish()
}

// timeline has what all checkers need to know about the events so far.
type timeline struct {
	Event
	final    Final
	sockets  map[string]*messages.ConfigureSocket // by ID
	calls    map[messages.CallID]*tracked
	ended    []*tracked                         // in order
	children map[messages.CallID][]*tracked     // those that have ended, by parent
	records  map[messages.CallID]*messages.Call // of all calls that end, also after the current event
	problems []Problem
	caused   []messages.CallID
	outcomes int
}

// tracked is the history of one call.
type tracked struct {
	id      messages.CallID
	starts  []*messages.Start
	started Event // the first start
	leases  int
	delay   int64          // the requested delay in milliseconds
	end     *messages.Call // nil while the call is open
	endedAt int64
	stopped bool  // the call has ended and has no lease
	stopAt  int64 // when that became true

	outcome   int // the position of its latest outcome among all outcomes, from 1
	outcomeAt int64
}

// last returns the start of the call's latest attempt.
func (c *tracked) last() *messages.Start { return c.starts[len(c.starts)-1] }

func (t *timeline) call(id messages.CallID) *tracked {
	if t.calls[id] == nil {
		t.calls[id] = &tracked{id: id}
	}
	return t.calls[id]
}

func (t *timeline) report(promise, format string, args ...any) {
	t.problems = append(t.problems, Problem{promise, t.At, fmt.Sprintf(format, args...)})
}

// record applies the current event, and returns the call that it is about.
func (t *timeline) record() (c *tracked) {
	switch m := t.What.(type) {
	case *messages.ConfigureSocket:
		t.sockets[m.Socket] = m
	case *messages.Enqueue:
		c = t.call(messages.CallIDFrom(m.Id))
		c.delay = m.Delay
	case *messages.SendCall:
		c = t.call(messages.CallIDFrom(m.Call.Id))
	case *messages.Answer:
		c = t.call(messages.CallIDFrom(m.Workflow))
	case *messages.Start:
		c = t.call(messages.CallIDFrom(m.Call))
		if c.starts = append(c.starts, m); len(c.starts) == 1 {
			c.started = t.Event
		}
		c.leases++
	case LeaseEnded:
		c = t.call(m.Call)
		c.leases--
	case *messages.Ended:
		if len(m.Call.Joined) > 0 {
			return nil // an arrival at a gate
		}
		if m.Call.Error.GetType() == "refused_send" {
			return nil // a dead letter without a call, which Check compares with its sender
		}
		c = t.call(messages.CallIDFrom(m.Call.Id))
		c.end, c.endedAt = m.Call, t.At
		parent := messages.CallIDFrom(m.Call.Parent)
		t.ended = append(t.ended, c)
		if len(m.Call.RelayOf) == 0 { // otherwise its follower is the child
			t.children[parent] = append(t.children[parent], c)
		}
	case *messages.Complete:
		c = t.call(messages.CallIDFrom(m.Call))
		t.outcomes++
		c.outcome, c.outcomeAt = t.outcomes, t.At
	case interface{ GetCall() []byte }: // AppendItems and Cancel
		c = t.call(messages.CallIDFrom(m.GetCall()))
	}
	if c != nil && !c.stopped && c.end != nil && c.leases == 0 {
		c.stopped, c.stopAt = true, t.At
	}
	return c
}

func failed(state messages.CallState) bool {
	return state == messages.CallState_FAILED || state == messages.CallState_EXPIRED
}
