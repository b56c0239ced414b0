package slots

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/elasticcode/flow/actors"
	"github.com/elasticcode/flow/actors/agent/transfer"
	"github.com/elasticcode/flow/internal/worker/contract"
	"github.com/elasticcode/flow/messages"
)

// Messages about the items and checkpoints of a running attempt.
type (
	// appends passes frames from an owner to its slot.
	appends struct {
		generation uint64
		frames     []contract.Append // of one attempt, in order
	}
	// itemsBlocked notifies a slot that a runner waits for a full target.
	itemsBlocked struct{ stream *itemStream }
	// itemsCommitted notifies a slot that a frame for which the runner waits is committed.
	itemsCommitted struct{ stream *itemStream }
	// itemsRejected notifies a slot that an attempt must stop.
	itemsRejected struct{ stream *itemStream }
	// appended notifies an owner that it can let the waiting runner continue.
	appended struct {
		generation uint64
		attempt    attempt
	}
)

// itemStream commits the items and checkpoints of one attempt, one command at a time. Its memory is
// bounded, because the runner regularly waits for a commit.
type itemStream struct {
	*Crew
	attempt
	ctx     context.Context // ends when the remaining frames are not wanted
	cancel  context.CancelFunc
	slot    *actor.PID
	lessee  *actor.PID // as in seat
	session string
	group   messages.GroupID
	known   *transfer.AttemptBlobs // the blobs that the attempt has received

	mu       sync.Mutex
	frames   []contract.Append      // not yet committed
	imported int                    // the number of those whose handles are imported
	number   uint64                 // of the last command
	drained  chan struct{}          // closed when no frames are left; nil if there are none
	stopped  bool                   // the partition accepts no more frames
	problem  *transfer.AttemptError // why, unless the lease has ended
}

// add queues frames without blocking.
func (t *itemStream) add(frames []contract.Append) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.stopped {
		return
	}
	if t.frames = append(t.frames, frames...); t.drained == nil {
		t.drained = make(chan struct{})
		t.pool.Do(t.run)
	}
}

func (t *itemStream) run() {
	for fresh, ok := t.unimported(); ok; fresh, ok = t.unimported() {
		var reply *messages.Reply
		var frames int
		var unstage []func()
		problem := t.outcomes.To(t.group).Importer.ImportFrames(t.known, fresh)
		if problem == nil {
			var m *messages.AppendItems
			m, frames = t.next(fresh)
			reply, problem = t.commit(m)
		}
		t.mu.Lock()
		if problem != nil || reply.GetCompleted().GetStale() {
			if t.ctx.Err() == nil {
				t.problem = problem
			}
			t.stopped, t.frames = true, nil
			t.system.Tell(t.slot, &itemsRejected{t})
		} else {
			if t.frames[frames-1].Wait {
				t.system.Tell(t.slot, &itemsCommitted{t})
			}
			unstage = unstagers(t.frames[:frames])
			t.frames, t.imported = slices.Delete(t.frames, 0, frames), t.imported-frames
		}
		t.mu.Unlock()
		for _, release := range unstage {
			release()
		}
	}
}

// unimported returns a copy of the frames whose handles are not imported yet. It returns false if all
// frames are committed, and run must then return.
func (t *itemStream) unimported() (fresh []contract.Append, ok bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if len(t.frames) == 0 {
		close(t.drained)
		t.drained = nil
		return nil, false
	}
	return slices.Clone(t.frames[t.imported:]), true
}

// next replaces frames with their imported copies. It then combines the oldest frames into a command,
// and returns their number.
func (t *itemStream) next(imported []contract.Append) (m *messages.AppendItems, frames int) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.imported += copy(t.frames[t.imported:], imported)
	t.number++
	m = &messages.AppendItems{Session: t.session, Slot: cmp.Or(t.lessee, t.slot).Id, Call: t.call.Bytes(), Attempt: t.attempt.number, Number: t.number}
	bytes := 0
	for _, f := range t.frames[:t.imported] {
		if bytes += len(f.Item); frames > 0 && (bytes > messages.MaxInline || len(m.Items) == messages.MaxAppendItems) {
			break
		}
		if len(f.Item) > 0 {
			m.Items = append(m.Items, f.Item)
		}
		if len(f.Checkpoint) > 0 {
			m.Checkpoint = f.Checkpoint
		}
		if frames++; f.Wait {
			break
		}
	}
	return m, frames
}

// commit proposes a command until the partition applies it or rejects it permanently.
func (t *itemStream) commit(m *messages.AppendItems) (*messages.Reply, *transfer.AttemptError) {
	for pause := actors.FirstRetryPause; ; pause = min(2*pause, actors.MaxRetryPause) {
		reply, _, err := t.proposer.Propose(t.ctx, t.group, m)
		if err == nil && reply.GetError() != nil {
			err = reply.Error.Err()
		}
		switch {
		case err == nil:
			return reply, nil
		case errors.Is(err, messages.Conflict):
			if problem := t.outcomes.To(t.group).Importer.BringAgain(t.known, m, err); problem != nil {
				return nil, problem
			}
		case !actors.Temporary(err):
			return nil, transfer.BadResult(err)
		}
		var full *messages.Error
		if errors.Is(err, messages.Exhausted) && errors.As(err, &full) {
			if full.RetryAfter > 0 {
				pause = min(full.RetryAfter, actors.MaxRetryPause)
			}
			if t.runnerWaits() {
				t.system.Tell(t.slot, &itemsBlocked{t})
			}
		}
		if !actors.Sleep(t.ctx, pause) {
			return nil, transfer.BadResult(t.ctx.Err())
		}
	}
}

func (t *itemStream) runnerWaits() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.frames[len(t.frames)-1].Wait
}

// finish waits until all frames are committed. If one could not be stored, it replaces the
// attempt's outcome with that failure.
func (t *itemStream) finish(c *messages.Complete) {
	defer t.cancel()
	t.mu.Lock()
	defer t.mu.Unlock()
	if drained := t.drained; drained != nil {
		t.mu.Unlock()
		<-drained
		t.mu.Lock()
	}
	if t.problem != nil && c.Outcome != messages.Outcome_CRASH {
		c.Outcome, c.Result, c.Output, c.Routed, c.Members, c.Workflow = t.problem.Outcome, nil, nil, nil, nil, nil
		c.Snooze, c.Failure = nil, t.problem.Failure("an item or checkpoint cannot be stored")
	}
}

// appends passes the running attempt's frames to its stream.
func (e *executor) appends(c actor.Context, m *appends) {
	a := attempt{m.frames[0].Call, m.frames[0].Attempt}
	if m.generation != e.worker.generation || !e.queue.runs() || e.queue.first().attempt != a {
		return
	}
	if r := e.queue.first().read; r != nil {
		r.respond(&messages.ReadOutcome{Fallback: messages.ReadFallback_FALLBACK_EFFECT})
		e.reading.abort(c)
		return
	}
	t := e.streams[a]
	if t == nil {
		t = &itemStream{Crew: e.Crew, attempt: a, slot: c.Self(), lessee: e.lessee, session: e.session, group: e.job.Group}
		t.ctx, t.cancel = context.WithCancel(e.ctx)
		t.known = e.knownBlobs(t.ctx, e.queue.first())
		e.streams[a] = t
	}
	t.add(m.frames)
}

// isStreaming reports whether a stream belongs to the running attempt.
func (e *executor) isStreaming(t *itemStream) bool {
	return e.queue.runs() && e.streams[e.queue.first().attempt] == t
}

// itemsBlocked lends the CPU of a blocked generator. The target may need it to make progress.
func (e *executor) itemsBlocked(c actor.Context, m *itemsBlocked) {
	if e.isStreaming(m.stream) && e.cpu.state.isHeld() {
		e.lendCPU(c)
	}
}

// itemsCommitted lets the runner continue as soon as it has a CPU.
func (e *executor) itemsCommitted(c actor.Context, m *itemsCommitted) {
	if e.isStreaming(m.stream) {
		e.worker.unacked = append(e.worker.unacked, m.stream.attempt)
		e.worker.reclaimCPU(c)
	}
}

// itemsRejected stops an attempt whose lease has ended, or whose frames are invalid.
func (e *executor) itemsRejected(c actor.Context, m *itemsRejected) {
	if t := m.stream; e.isStreaming(t) {
		e.abort(c, &messages.Abort{Session: t.session, Call: t.call.Bytes(), Attempt: t.attempt.number})
	}
}

// dropStreams abandons the uncommitted frames of all attempts.
func (s *seat) dropStreams() {
	for a := range s.streams {
		s.dropStream(a)
	}
}

// dropStream abandons the uncommitted frames of an attempt.
func (s *seat) dropStream(a attempt) {
	if t := s.streams[a]; t != nil {
		t.cancel()
		delete(s.streams, a)
	}
}

// forwardAppends passes frames to the slot. A checkpoint restarts the time limit, and the limit is
// paused while the runner waits.
func (o *owner) forwardAppends(c actor.Context, frames []contract.Append) {
	if len(frames) == 0 || len(o.fed) == 0 {
		return
	}
	if slices.ContainsFunc(frames, func(f contract.Append) bool { return len(f.Checkpoint) > 0 }) {
		o.arm(c)
	}
	if frames[len(frames)-1].Wait && o.disarm != nil {
		left := max(time.Until(o.deadline), 1)
		o.stopTimer()
		o.timeLeft = left
	}
	c.Send(o.slot, &appends{o.generation, frames})
}

// appended lets the waiting runner continue.
func (o *owner) appended(c actor.Context, m *appended) {
	if m.generation != o.generation || len(o.fed) == 0 || o.fed[0].attempt != m.attempt {
		return
	}
	if o.timeLeft > 0 {
		o.startTimer(c, o.timeLeft)
	}
	o.worker.Appended(m.attempt.call, m.attempt.number)
}

// unstagers returns the functions that release the staged blobs of frames.
func unstagers(frames []contract.Append) (all []func()) {
	for _, f := range frames {
		if f.Unstage != nil {
			all = append(all, f.Unstage)
		}
	}
	return all
}
