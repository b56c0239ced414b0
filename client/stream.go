package client

import (
	"context"
	"errors"
	"io"
	"slices"
	"sync"
	"time"

	"connectrpc.com/connect"

	"github.com/elasticcode/flow/internal/conc/wake"
	"github.com/elasticcode/flow/messages"
)

// MaxUnanswered is how many requests of a stream may be without an answer that
// was received; Send waits for a place.
const MaxUnanswered = 1024

// frameBytes is how much the requests of one frame have together: one that is
// larger goes by itself.
const frameBytes = 64 << 10

// maxRefusals is how often one node may put a request off before the stream
// goes on to the next node.
const maxRefusals = 3

// Answer is what became of one request of a stream.
type Answer struct {
	Tag  uint64             // what Send gave
	Call *messages.CallInfo // the call that ended, or with SendOnly was accepted
	Err  error              // a *messages.Error: the request was refused for good
}

// Stream sends calls one after the other, without waiting for their ends, and
// gives answers as they come, in any order. When the node dies it goes on with
// the next, and sends again, under the same keys, what has no answer yet. Send
// and Receive may be used by two goroutines at once; whoever sends more than
// MaxUnanswered requests must receive meanwhile.
//
// Calls to one actor, and to a socket that is ordered or has keys, are stored in order. SendInOrder and
// SendOnly keep the order for every socket. Behind a proxy that does not forward streams, waiting for a
// call is a separate request, and at most 100 are in flight.
//
// A shard without a quorum delays only its own calls. They count toward MaxUnanswered until they fail.
type Stream struct {
	client *Client
	ctx    context.Context
	cancel context.CancelFunc
	done   chan struct{} // run has ended

	places  chan struct{} // one for each request whose answer was not received
	answers chan Answer   // as long as places: an answer always has room
	wake    chan struct{} // there is something to send, or nothing more will come

	wakeOrdered chan struct{}  // ordered has a new call
	senders     sync.WaitGroup // of the calls in ordered

	mu         sync.Mutex
	ordered    []*request      // the calls that have yet to be stored in order, oldest first
	parked     map[string]bool // the shards whose calls in ordered have their own sender
	byShard    bool            // the last response for the other calls has named a shard
	needsOrder map[string]bool // by socket, once it has been looked up
	pending    map[uint64]*request
	unsent     []uint64 // tags, in the order to be sent
	tag        uint64
	closed     bool
	err        error // why the stream ended before its time
}

// request is one that has no answer yet.
type request struct {
	message   *messages.StreamRequest
	size      int       // bytes
	queued    time.Time // when it was added to ordered
	inOrdered bool      // it must not be sent on the stream yet
	isNew     bool      // sendOrdered has created its call, which the stream will report as a duplicate
	refusals  int       // put off by the node in use
	since     time.Time // when it was first put off
	after     time.Time // not to be sent again before

	shard   string // set while it is parked, because that shard does not respond
	newKeys int    // how often its key may still be replaced; 0 if the key is the user's, or the call may be stored
	sends   int    // on the stream, under its current key
}

// replaceKey gives the call a new key if an error asks for one and that is safe. It reports whether it has.
func (r *request) replaceKey(refusal error) bool {
	if !wantsNewKey(refusal) || r.newKeys == 0 || r.sends > 1 {
		return false
	}
	run, err := withNewKey(r.message.Run)
	if err != nil {
		return false
	}
	r.message, r.newKeys, r.sends = &messages.StreamRequest{Tag: r.message.Tag, Run: run, NoWait: r.message.NoWait}, r.newKeys-1, 0
	return true
}

// Stream opens a stream that lasts until it is closed or ctx ends. Close it.
func (c *Client) Stream(ctx context.Context) *Stream {
	ctx, cancel := context.WithCancel(ctx)
	s := &Stream{
		client: c, ctx: ctx, cancel: cancel, done: make(chan struct{}),
		places: make(chan struct{}, MaxUnanswered), answers: make(chan Answer, MaxUnanswered), wake: make(chan struct{}, 1),
		wakeOrdered: make(chan struct{}, 1), pending: map[uint64]*request{}, needsOrder: map[string]bool{}, parked: map[string]bool{},
	}
	go s.run()
	return s
}

// Send sends a call, and gives the tag of its answer. It waits while
// MaxUnanswered are without one. An error is the stream's end, unless it reports that
// the node is too old for the call's options.
func (s *Stream) Send(m *messages.RunRequest) (tag uint64, err error) {
	return s.send(m, s.isOrderedSocket(m.GetSocket()), false)
}

// SendInOrder is like Send, but stores the calls to any one socket in order. It needs two requests for a call.
func (s *Stream) SendInOrder(m *messages.RunRequest) (tag uint64, err error) {
	return s.send(m, true, false)
}

// SendOnly is SendInOrder for a call whose answer is due when it is durable, not when
// it has ended.
func (s *Stream) SendOnly(m *messages.RunRequest) (tag uint64, err error) {
	return s.send(m, true, true)
}

func (s *Stream) send(m *messages.RunRequest, inOrder, noWait bool) (uint64, error) {
	isGenerated := m.GetId() == ""
	m, err := withKey(m)
	if err != nil {
		return 0, err
	}
	if err := s.client.checkVersion(s.ctx, m); err != nil {
		return 0, err
	}
	select {
	case s.places <- struct{}{}:
	case <-s.done:
		return 0, s.failure()
	}
	size, invalid := checkStreamed(m)
	s.mu.Lock()
	if s.closed {
		s.mu.Unlock()
		<-s.places
		return 0, messages.Errorf(messages.Invalid, "send on", "stream", "cannot submit more calls after CloseSend")
	}
	s.tag++
	tag := s.tag
	if invalid != nil {
		s.deliver(Answer{Tag: tag, Err: invalid})
		s.mu.Unlock()
		return tag, nil
	}
	r := &request{message: &messages.StreamRequest{Tag: tag, Run: m, NoWait: noWait}, size: size, inOrdered: inOrder}
	if s.pending[tag] = r; isGenerated {
		r.newKeys = maxNewKeys
	}
	sender := s.wake
	if inOrder {
		r.queued, s.ordered, sender = time.Now(), append(s.ordered, r), s.wakeOrdered
	} else {
		s.unsent = append(s.unsent, tag)
	}
	s.mu.Unlock()
	wake.Up(sender)
	return tag, nil
}

// CloseSend says that no more requests come. Receive goes on to the last answer.
func (s *Stream) CloseSend() {
	s.mu.Lock()
	s.closed = true
	s.mu.Unlock()
	s.nudge()
}

// Receive gives the next answer; io.EOF after CloseSend and the last one.
func (s *Stream) Receive() (Answer, error) {
	select {
	case a := <-s.answers:
		<-s.places
		return a, nil
	case <-s.done:
	}
	select {
	case a := <-s.answers:
		<-s.places
		return a, nil
	default:
		return Answer{}, s.failure()
	}
}

// Close ends the stream. Requests without an answer may or may not have been
// accepted; with the same Id they can be sent again.
func (s *Stream) Close() {
	s.cancel()
	<-s.done
}

func (s *Stream) failure() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.err != nil {
		return s.err
	}
	return io.EOF
}

func (s *Stream) nudge() {
	wake.Up(s.wake)
}

// run goes from node to node until all is answered.
func (s *Stream) run() {
	defer close(s.done)
	defer s.senders.Wait()
	defer s.cancel()
	s.senders.Go(s.sendOrdered)
	t := s.client.newTries()
	for s.awaitSend() {
		answered := false
		n, err := s.client.node(s.ctx)
		if err == nil {
			answered, err = runSession(s, nextLane(n))
			if err == nil {
				return
			}
			if connect.CodeOf(err) == connect.CodeUnimplemented {
				s.fail(s.sendSeparately())
				return
			}
			if answered {
				s.client.reached.Store(true)
				*t = *s.client.newTries()
			}
			if err = s.client.restored(err); t.foundSecret(n, err) {
				continue
			}
			elsewhere := t.elsewhere(s.ctx, err)
			if !elsewhere && !tryAgain(s.ctx, err) {
				s.fail(t.final(s.ctx, err))
				return
			}
			if s.client.leave(n); elsewhere {
				continue
			}
		}
		if err := t.pause(s.ctx, err); err != nil {
			s.fail(err)
			return
		}
	}
}

// awaitSend waits until a call needs the stream, because a proxy may close an idle stream.
// It returns false if the stream has ended.
func (s *Stream) awaitSend() bool {
	for !s.finished() {
		s.mu.Lock()
		needed := len(s.pending) > len(s.ordered)
		s.mu.Unlock()
		if needed {
			return true
		}
		select {
		case <-s.wake:
		case <-s.ctx.Done():
			s.fail(s.ctx.Err())
			return false
		}
	}
	return false
}

func (s *Stream) fail(err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.err == nil {
		s.err = err
	}
}

// runSession speaks to one node until all is answered (nil), or the node fails.
func runSession(s *Stream, to *lane) (answered bool, err error) {
	ctx, cancel := context.WithCancel(s.ctx)
	stream := to.tasks.Stream(ctx)
	// Receive hears of the context's end only through this: while the request's
	// body is open and still, net/http does not look at the context.
	defer context.AfterFunc(ctx, func() { _ = stream.CloseResponse() })()
	s.restart()
	sent := make(chan error, 1)
	go func() {
		err := sendAll(ctx, s, stream)
		if err != nil {
			cancel() // Receive must not wait for a node that takes nothing
		}
		sent <- err
	}()
	defer func() { <-sent }()
	defer cancel()
	for {
		m, err := stream.Receive()
		if err != nil {
			if errors.Is(err, io.EOF) && s.finished() {
				return answered, nil
			}
			return answered, errors.Join(err, stream.CloseResponse())
		}
		answered = true
		if err := s.take(m); err != nil {
			return answered, err
		}
	}
}

// restart makes all that has no answer due to be sent, in order.
func (s *Stream) restart() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.unsent = s.unsent[:0]
	for tag, r := range s.pending {
		if !r.inOrdered {
			r.refusals, r.after = 0, time.Time{}
			s.unsent = append(s.unsent, tag)
		}
	}
	slices.Sort(s.unsent)
}

// sendAll sends what is due, as it becomes due, and closes its side when no
// more can come.
func sendAll(ctx context.Context, s *Stream, stream *connect.BidiStreamForClient[messages.StreamRequest, messages.StreamResponse]) error {
	for {
		m, wait, finished := s.next()
		if finished {
			return stream.CloseRequest()
		}
		if m != nil {
			if err := stream.Send(m); err != nil {
				return err
			}
			continue
		}
		var due <-chan time.Time
		if wait > 0 {
			due = time.After(wait)
		}
		select {
		case <-s.wake:
		case <-due:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// next gives the requests that are due, as many as one frame takes, or how long
// to wait for the next one (0: for a nudge), or says that all has been answered.
func (s *Stream) next() (frame *messages.StreamRequest, wait time.Duration, finished bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	now, size := time.Now(), 0
	left := s.unsent[:0]
	for i, tag := range s.unsent {
		r := s.pending[tag] // it stays there until it was sent and answered
		if later := r.after.Sub(now); later > 0 {
			if wait == 0 || later < wait {
				wait = later
			}
			left = append(left, tag)
			continue
		}
		if size += r.size; frame != nil && (size > frameBytes || len(frame.More) == messages.MaxTogether-1) {
			left = append(left, s.unsent[i:]...)
			break
		}
		r.sends++
		if m := r.message; frame == nil {
			frame = &messages.StreamRequest{Tag: m.Tag, Run: m.Run}
		} else {
			frame.More = append(frame.More, m)
		}
	}
	s.unsent = left
	return frame, wait, s.closed && len(s.pending) == 0
}

// finished says that nothing is left to be answered, now or later.
func (s *Stream) finished() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.closed && len(s.pending) == 0
}

// take hands the answers of a frame on. An error: this node puts off too often.
func (s *Stream) take(frame *messages.StreamResponse) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	err := s.answered(frame)
	for _, m := range frame.More {
		if again := s.answered(m); err == nil {
			err = again
		}
	}
	return err
}

// answered hands an answer on, or puts the request off when another try may give
// a better one.
func (s *Stream) answered(m *messages.StreamResponse) error {
	r, ok := s.pending[m.Tag]
	if !ok {
		return nil
	}
	err := m.Error.Err()
	if r.replaceKey(err) {
		s.unsent = append(s.unsent, m.Tag)
		s.nudge()
		return nil
	}
	waits := r.message.Run.WaitFull && errors.Is(err, messages.Exhausted)
	if waits || err != nil && tryAgain(s.ctx, err) && s.patient(r) {
		if r.refusals = min(r.refusals+1, maxRefusals+1); r.refusals > maxRefusals && !waits {
			return err
		}
		r.after = time.Now().Add(notBefore(err, firstPause<<r.refusals))
		s.unsent = append(s.unsent, m.Tag)
		s.nudge()
		return nil
	}
	s.deliver(Answer{Tag: m.Tag, Call: m.Call, Err: err})
	return nil
}

// deliver passes a request's final answer to Receive. s.mu is held.
func (s *Stream) deliver(a Answer) {
	if r := s.pending[a.Tag]; r != nil && r.isNew && a.Call != nil {
		a.Call.Duplicate = false
	}
	delete(s.pending, a.Tag)
	s.answers <- a
	if s.closed && len(s.pending) == 0 {
		s.nudge()
	}
}

// patient says whether a request that was put off may be sent once more.
func (s *Stream) patient(r *request) bool {
	if r.since.IsZero() {
		r.since = time.Now()
	}
	patience := s.client.options.Patience
	return patience < 0 || time.Since(r.since) < patience
}
