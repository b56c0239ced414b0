package durable_test

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"math/rand/v2"
	"slices"

	. "github.com/elasticcode/flow/internal/state/partition/partitiontest"
	"github.com/elasticcode/flow/messages"
)

// program is a random durable function with a runner that follows the worker protocol. Its argument
// is a seed, the depth of its durable descendants, and its remaining rounds.
type program struct {
	seed, depth, rounds uint64
	rng                 *rand.Rand
	steps               int
	hasClosures         bool // the round may request steps, and emit items
	items               [][]byte
	now                 int64

	requests []*request
	sent     uint32
	blocking []*request // the function waits for all of these
	event    string     // or for this event
	deadline int64      // or until this time

	answers, consumed []*messages.TurnInput // kept for a later wait, and returned by a wait
	missedCancel      uint32                // the cancellation that arrived after the function had ended
	cancelled         bool
	outcome           messages.Outcome // 0 while the function runs
	escaped           *request
}

type request struct {
	*messages.Request // its number is 0 until it is sent
	of                *request
	result            *messages.TurnInput
	seen, cancelling  bool
}

func programArgument(seed, depth, rounds uint64) []byte {
	return fmt.Appendf(nil, "[%d,%d,%d]", seed, depth, rounds)
}

func newProgram(s *messages.Start) *program {
	p, args := &program{hasClosures: s.Turn.Version >= 2}, s.Arguments
	if _, err := fmt.Sscanf(string(args.Positional[len(args.Positional)-1]), "[%d,%d,%d]", &p.seed, &p.depth, &p.rounds); err != nil {
		panic(err)
	}
	p.rng = rand.New(rand.NewPCG(p.seed, 0))
	p.steps = 1 + p.rng.IntN(5)
	return p
}

func (p *program) add(r *messages.Request, identity ...any) *request {
	digest := sha256.Sum256(fmt.Appendln(nil, identity...))
	r.Digest = digest[:16]
	p.requests = append(p.requests, &request{Request: r})
	return p.requests[len(p.requests)-1]
}

func (p *program) submit(awaited bool) {
	seed, socket := p.rng.Uint64N(1000), "A"
	if p.depth > 0 && p.rng.IntN(3) == 0 {
		socket = "F"
	}
	r := p.add(&messages.Request{Socket: socket, Partition: uint32(partitions[p.rng.IntN(2)]), Awaited: awaited,
		Arguments: &messages.Arguments{Positional: [][]byte{programArgument(seed, max(p.depth, 1)-1, seed%2)}}}, len(p.requests), seed)
	if p.hasClosures && awaited && seed%3 == 0 { // its closure returns the argument
		r.Kind, r.Target, p.items = messages.RequestKind_REQUEST_STEP, "closure", append(p.items, fmt.Append(nil, seed))
	}
	if p.rng.IntN(20) == 0 {
		r.Rejected = &messages.Failure{Type: messages.FailureDenied}
	}
	if awaited {
		p.blocking = append(p.blocking, r)
	}
}

// settle runs the function until it waits or ends.
func (p *program) settle() {
	for p.outcome == 0 {
		if i := slices.IndexFunc(p.answers, func(in *messages.TurnInput) bool { return in.Event == p.event }); i >= 0 {
			p.consumed, p.event, p.deadline = append(p.consumed, p.answers[i]), "", 0
			p.answers = slices.Delete(p.answers, i, i+1)
		}
		if slices.ContainsFunc(p.blocking, func(r *request) bool { return r.result == nil }) {
			return
		}
		for _, r := range p.blocking {
			if r.seen, p.deadline = true, 0; r.result.State == IsFailed && p.seed%3 == 0 {
				p.outcome, p.escaped = messages.Outcome_EXCEPTION, r
			}
		}
		if p.blocking = nil; p.outcome != 0 || p.event != "" || p.deadline != 0 {
			return
		}
		p.step()
	}
}

func (p *program) step() {
	timeout := p.now + (1+p.rng.Int64N(3))*Second
	switch p.steps--; {
	case p.cancelled && p.steps < 0:
		p.outcome = messages.Outcome_TURN_CANCELLED
	case p.cancelled:
		p.submit(true) // compensation
	case p.steps < 0 && p.rounds > 0:
		p.outcome = messages.Outcome_SUSPENDED
	case p.steps < 0:
		p.outcome = messages.Outcome_OK
	default:
		switch kind := p.rng.IntN(7); kind {
		case 0:
			p.submit(false)
		case 1, 2:
			for range kind {
				p.submit(true)
			}
		case 3: // a race with a timer
			p.submit(true)
			p.deadline = timeout
		case 4:
			p.deadline = timeout
		default:
			if p.event = events[p.rng.IntN(2)]; kind == 5 {
				p.deadline = timeout
			}
		}
	}
}

// interrupt ends the current wait. The function continues when the children that it cancels have ended.
func (p *program) interrupt() {
	p.event, p.deadline = "", 0
	for _, r := range p.blocking {
		if r.result == nil && !r.cancelling {
			r.cancelling = true
			p.add(&messages.Request{Kind: messages.RequestKind_REQUEST_CANCEL}, "cancel", r.Digest).of = r
		}
	}
	p.settle()
}

func (p *program) run(t *messages.Turn) error {
	fire := func(until int64) {
		if p.deadline != 0 && p.deadline <= until {
			p.interrupt()
		}
	}
	p.now, p.items = t.Time, nil
	p.settle()
	for _, in := range t.Inputs {
		fire(in.Time)
		switch {
		case in.Kind == messages.InputKind_INPUT_EVENT:
			p.answers = append(p.answers, in)
		case in.Kind == messages.InputKind_INPUT_CANCEL && p.outcome != 0:
			p.missedCancel = in.Number
		case in.Kind == messages.InputKind_INPUT_CANCEL:
			p.cancelled, p.steps = true, int(p.seed%2)
			p.interrupt()
		default:
			i := slices.IndexFunc(p.requests, func(r *request) bool { return r.Number == in.Request })
			if i < 0 || p.requests[i].result != nil {
				return fmt.Errorf("turn %d has an outcome for request %d, which is not open", t.Number, in.Request)
			}
			if p.requests[i].result = in; in.State == IsFinished && !bytes.Equal(in.Value, p.requests[i].Arguments.Positional[0]) {
				return fmt.Errorf("request %d with the argument %s has the result %s", in.Request, p.requests[i].Arguments.Positional[0], in.Value)
			}
		}
		p.settle()
	}
	fire(t.Time)
	return nil
}

// replay runs a recorded turn, and returns an error if it does not match.
func (p *program) replay(t *messages.Turn) error {
	if err := p.run(t); err != nil {
		return err
	}
	for _, recorded := range t.Requests {
		i := slices.IndexFunc(p.requests, func(r *request) bool { return r.Number == 0 && bytes.Equal(r.Digest, recorded.Digest) })
		if i < 0 {
			return fmt.Errorf("turn %d: request %d was not made", t.Number, recorded.Number)
		}
		p.requests[i].Number, p.requests[i].Call = recorded.Number, recorded.Call
		p.sent++
	}
	if !t.More && (int(p.sent) < len(p.requests) || p.outcome != 0) || t.Deadline >= 0 && t.Deadline != p.deadline {
		return fmt.Errorf("turn %d: the function has more requests, has ended, or has another deadline", t.Number)
	}
	return nil
}

// report returns the outcome and the changes of a new turn, with at most limit requests.
func (p *program) report(limit int) (messages.Outcome, *messages.Changes) {
	c := &messages.Changes{Deadline: p.deadline, Version: 1, Items: p.items}
	for _, r := range p.requests {
		if r.Number == 0 && len(c.Requests) < limit {
			p.sent++
			if r.Number = p.sent; r.of != nil {
				r.Of = r.of.Number
			}
			c.Requests = append(c.Requests, r.Request)
		}
		if r.result.GetState() == IsFailed && !r.seen {
			c.Orphans = append(c.Orphans, refs(r.Number)...)
		}
	}
	if p.event != "" {
		c.Awaits = awaits(p.event).Awaits
	}
	if c.More = int(p.sent) < len(p.requests); c.More || p.outcome == 0 {
		return messages.Outcome_SUSPENDED, c
	}
	if p.escaped != nil {
		c.Escaped = p.escaped.Number
	}
	if p.outcome == messages.Outcome_SUSPENDED {
		c.ContinueAsNew, c.Unread = JSONArgs(string(programArgument(p.seed, p.depth, p.rounds-1))), refs(p.missedCancel)
		for _, in := range p.answers {
			c.Unread = append(c.Unread, refs(in.Number)...)
		}
	}
	return p.outcome, c
}
