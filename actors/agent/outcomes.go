package agent

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/actors"
	"github.com/elasticcode/flow/internal/conc/pool"
	"github.com/elasticcode/flow/messages"
)

// maxOutcomeBytes bounds the results and logs that one command carries; one
// that is larger goes alone.
const maxOutcomeBytes = 256 << 10

// outcomes tells the partitions how the attempts of a node ended.
type outcomes struct {
	proposer actors.Proposer
	values   Values
	blobs    Blobs
	trees    Trees
	resolver Resolver
	pool     *pool.Pool
	ctx      context.Context
	stop     context.CancelFunc

	serverResolves bool // see unresolved.go

	mu  sync.Mutex
	all map[messages.GroupID]*outcomeStream
}

func newOutcomes(p actors.Proposer, v Values, t Trees, r Resolver, pool *pool.Pool) *outcomes {
	o := &outcomes{proposer: p, values: v, trees: t, resolver: r, pool: pool, all: map[messages.GroupID]*outcomeStream{}}
	o.ctx, o.stop = context.WithCancel(context.Background())
	return o
}

// to gives the stream to a partition.
func (o *outcomes) to(group messages.GroupID) *outcomeStream {
	o.mu.Lock()
	defer o.mu.Unlock()
	s, ok := o.all[group]
	if !ok {
		s = &outcomeStream{outcomes: o, group: group}
		o.all[group] = s
	}
	return s
}

// outcomeStream tells one partition, in the order in which attempts ended: one
// command at a time, which takes along all that came while the last one was on
// its way. See isHolding for when it waits for more.
type outcomeStream struct {
	*outcomes
	group messages.GroupID

	commit atomic.Int64 // moving average of a command's duration, in nanoseconds

	mu       sync.Mutex
	waiting  []*outcome // bounded by the windows of the node's slots
	sending  bool
	timerSet bool // a timer will end the hold

	parked       []*turnClaim // of the steps whose outcomes wait for their turns, oldest first
	parkTimerSet bool
}

// outcome is one of them, and who wants to know when it is told.
type outcome struct {
	ctx      context.Context // ends with the session that held the attempt
	group    messages.GroupID
	complete *messages.Complete
	who      interface {
		answered(*messages.Reply, error) // an error: the session, or the node, has ended
	}
	stowed  func() // called when large values have gone ahead
	stowing bool   // they are about to
	read    bool   // the workflow that the function answered with is one that a partition can start

	holdUntil time.Time // how long it may wait for more outcomes; zero if it must not wait

	unordered bool   // it is from a wide slot, whose outcomes can overtake each other
	chain     string // with unordered: the actor whose outcomes must keep their order, or empty

	claims    *turnClaim // of a step that claims a turn
	claimedBy *turnClaim // of that turn

	blobs *outcomeBlobs // nil if there are no handles to import

	items     *itemStream // must be committed first; nil if the attempt has not appended
	processor string      // with requests: the ID of the processor that made them
	commit    string      // with requests: the commit that made them
}

// needsUpload reports whether items, blobs or large values must reach the partition before the outcome.
func (o *outcome) needsUpload() bool { return o.items != nil || o.blobs != nil || large(o.complete) }

// send does not block.
func (s *outcomeStream) send(some ...*outcome) {
	s.mu.Lock()
	defer s.mu.Unlock()
	var requesting []*outcome // resolved together, so that they stay in one command
	for _, one := range some {
		if one.complete.Claim != 0 {
			s.park(one.claims)
			continue
		}
		if one.complete.Outcome == messages.Outcome_CRASH { // it ends all leases of its slot
			s.unpark(len(s.parked))
		}
		s.waiting = append(s.waiting, one)
		switch {
		case one.needsUpload():
			one.stowing = true
			s.pool.Do(func() { s.stowAll(one) })
		case len(one.complete.Changes.GetRequests()) > 0:
			one.stowing = true
			requesting = append(requesting, one)
		}
	}
	if len(requesting) > 0 {
		s.pool.Do(func() { s.stowAll(requesting...) })
	}
	s.start()
}

// commitTime returns how long the partition has recently taken to commit outcomes.
func (s *outcomeStream) commitTime() time.Duration { return time.Duration(s.commit.Load()) }

// start sends what can be sent; mu is held.
func (s *outcomeStream) start() {
	if !s.sending && len(s.waiting) > 0 && !s.isHolding() {
		s.sending = true
		s.pool.Do(s.run)
	}
}

func (s *outcomeStream) run() {
	for batch := s.next(); batch != nil; batch = s.next() {
		batch = current(batch)
		if len(batch) == 0 {
			continue
		}
		began := time.Now()
		reply, err := actors.Settle(s.ctx, s.proposer, s.group, command(batch))
		s.commit.Add(int64(min(time.Since(began), maxCommit)-s.commitTime()) / 8)
		for i, one := range batch {
			one.who.answered(part(reply, i, len(batch)), err)
		}
	}
}

// next gives what goes with the next command; nil: nothing can go. What ended at
// a slot after an attempt whose values have not gone ahead yet waits for it.
func (s *outcomeStream) next() (batch []*outcome) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.isHolding() {
		s.sending = false
		return nil
	}
	s.joinSteps()
	var behind []string
	kept, bytes := s.waiting[:0:0], 0
	for i, one := range s.waiting {
		c := one.complete
		order := c.Slot
		if one.unordered {
			order = one.chain
		}
		if blocked := slices.Contains(behind, order); blocked || one.stowing {
			if kept = append(kept, one); !blocked && (order != "" || !one.unordered) {
				behind = append(behind, order)
			}
			continue
		}
		bytes += weight(c)
		if len(batch) == messages.MaxCompletes || len(batch) > 0 && bytes > maxOutcomeBytes {
			kept = append(kept, s.waiting[i:]...)
			break
		}
		batch = append(batch, one)
	}
	s.waiting = kept
	s.sending = batch != nil
	return batch
}

// weight is the bytes of what a function gave back.
func weight(c *messages.Complete) int {
	f := c.GetFailure()
	n := len(c.Result) + len(c.Workflow) + len(c.Output) + len(c.Artifacts) + len(c.SeenEntries) + len(c.Log) + len(f.GetTraceback()) + len(f.GetMessage()) + f.DetailsSize() + c.Progress.DetailsSize()
	for _, base := range f.GetBases() {
		n += len(base)
	}
	for _, why := range c.Restarts {
		n += len(why)
	}
	for _, tag := range c.SetTags {
		n += len(tag)
	}
	for _, r := range c.Routed {
		n += len(r.Name) + len(r.Value)
	}
	if c.Changes != nil {
		n += proto.Size(c.Changes)
	}
	return n
}

// current drops those whose session has ended.
func current(batch []*outcome) []*outcome {
	kept := batch[:0]
	for _, one := range batch {
		if err := one.ctx.Err(); err != nil {
			one.who.answered(nil, err)
			continue
		}
		kept = append(kept, one)
	}
	return kept
}

func command(batch []*outcome) proto.Message {
	if len(batch) == 1 {
		return batch[0].complete
	}
	all := &messages.CompleteBatch{Completes: make([]*messages.Complete, len(batch))}
	for i, one := range batch {
		all.Completes[i] = one.complete
	}
	all.Shorten()
	return all
}

// part is the reply to one of n commands that went together.
func part(reply *messages.Reply, i, n int) *messages.Reply {
	if n == 1 || reply == nil || reply.GetError() != nil {
		return reply
	}
	if all := reply.GetReplies().GetReplies(); i < len(all) {
		return all[i]
	}
	return &messages.Reply{Error: messages.InfoOf(messages.Errorf(messages.Unavailable, "complete", "", "internal error: saving was confirmed for only %d of %d results", len(reply.GetReplies().GetReplies()), n))}
}
