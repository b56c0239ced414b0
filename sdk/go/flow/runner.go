package flow

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/elasticcode/flow/sdk/go/internal/wire"
)

// A runner runs the calls of one worker. Usually it runs one at a time, on the goroutine that reads
// the frames. If hello.Together is set, each call has a goroutine.
type runner struct {
	ctx     context.Context // ends when the node stops the worker
	app     app
	link    *wire.Link
	client  *Client
	hello   wire.Hello
	onStall func(error) // may be nil
	inNode  bool        // it runs in package flownode, whose one slot has all its calls

	queued   []wire.Frame    // calls that arrived while an attempt waited for the node
	pending  chan wire.Frame // in a pooled worker, the calls that have not started
	durables durableCache
	ahead    aheadStates
	sole     atomic.Pointer[attempt] // the running attempt, unless calls run together

	mu       sync.Mutex
	attempts map[uint64]*attempt // the running ones, by sequence number
	running  sync.WaitGroup
	stopped  bool
}

func newRunner(ctx context.Context, functions app, link *wire.Link, client *Client) *runner {
	return &runner{ctx: ctx, app: functions, link: link, client: client, attempts: map[uint64]*attempt{}}
}

// serve runs calls until the link is closed or the context ends, and then waits for the running ones.
func (r *runner) serve() (err error) {
	if r.hello.Local == nil {
		first, err := r.link.Read()
		if err != nil || first.Type != wire.FrameHello || json.Unmarshal(first.Body, &r.hello) != nil {
			return cmp.Or(err, errors.New("the node sent an invalid handshake"))
		}
	}
	if err := r.app.checkDurations(); err != nil && r.hello.Strict {
		return err
	}
	defer r.app.joinInstances()()
	var manifest []byte
	if r.hello.App != "" {
		r.app.setConstants(r.hello.StateTypes)
		manifest = r.app.manifest(r.hello.Strict)
	}
	if r.hello.External {
		manifest = append([]byte(wire.Release), manifest...)
	}
	r.link.Send(wire.FrameReady, manifest)
	ended := make(chan error, 1)
	if r.hello.Pooled {
		r.pending = make(chan wire.Frame, maxPending)
		admitting, stop := context.WithCancel(r.ctx)
		defer stop()
		go r.admit(admitting)
	}
	go r.read(ended)
	select {
	case err = <-ended:
	case <-r.ctx.Done():
	}
	r.mu.Lock()
	r.stopped = true
	for _, a := range r.attempts {
		a.cancel()
	}
	r.mu.Unlock()
	r.running.Wait()
	if r.link.Flush(); errors.Is(err, io.EOF) {
		return nil
	}
	return err
}

// read handles frames until it sends an error to ended.
func (r *runner) read(ended chan<- error) {
	var err error
	defer func() {
		if err == nil {
			go r.read(ended) // a function has called runtime.Goexit
		}
	}()
	for err == nil && r.ctx.Err() == nil {
		var f wire.Frame
		if len(r.queued) > 0 {
			f, r.queued = r.queued[0], r.queued[1:]
		} else if f, err = r.link.Read(); err != nil {
			break
		}
		r.handle(f)
	}
	err = cmp.Or(err, io.EOF)
	ended <- err
}

func (r *runner) handle(f wire.Frame) {
	switch {
	case f.Type != wire.FrameCall && f.Type != wire.FrameStays:
		r.notify(f)
	case r.hello.Pooled:
		r.pending <- f
	default:
		r.start(f)
	}
}

// start starts a call, unless the node has recalled it.
func (r *runner) start(f wire.Frame) {
	switch {
	case !r.link.Reach(f.Seq()) && f.Type == wire.FrameCall:
		r.link.Buffer(wire.FrameLeft, f.Body[:8])
	default:
		a := r.begin(f.Call())
		if a == nil {
			return
		}
		if r.link.Send(wire.FrameBegun, f.Body[:8]); r.hello.Together {
			go r.run(a)
			return
		}
		r.sole.Store(a)
		r.run(a)
	}
}

// notify passes a frame to the attempt that it belongs to, unless that has ended.
func (r *runner) notify(f wire.Frame) {
	r.mu.Lock()
	defer r.mu.Unlock()
	switch a := r.attempts[f.Seq()]; {
	case a == nil:
	case f.Type == wire.FrameCancel:
		a.cancel()
	case f.Type == wire.FrameOverdue:
		a.overdue.Store(true)
	case a.reply != nil:
		a.reply <- f.Body[8:]
		a.reply = nil
	}
}

// begin registers an attempt. It returns nil if the worker is stopping.
func (r *runner) begin(call wire.Call) *attempt {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.stopped || r.ctx.Err() != nil {
		return nil
	}
	a := newAttempt(r, call)
	r.attempts[call.Seq] = a
	r.running.Add(1)
	return a
}

// run runs an attempt, and responds however its function ends.
func (r *runner) run(a *attempt) {
	growStack(0)
	var response wire.Response
	defer func() {
		if response.Outcome == 0 {
			response = responseOf(nil, cmp.Or(a.parent.misused(), panicError(recover())))
		}
		if a.ctx.Err() != nil { // the result of an interrupted function may be incomplete
			response = wire.Response{Outcome: wire.Interrupted, Types: "Interrupted", Message: response.Message}
		}
		if response.Outcome == wire.Stalled && r.onStall != nil {
			r.onStall(fmt.Errorf("flowtest: a call of %s has stalled: %s", a.call.Function, response.Message))
		}
		a.finish(r.ahead.finish(a, response))
		r.sole.Store(nil)
		r.mu.Lock()
		delete(r.attempts, a.call.Seq)
		r.mu.Unlock()
		r.running.Done()
	}()
	response = r.dispatch(a)
}

func (r *runner) dispatch(a *attempt) wire.Response {
	if a.call.Context != nil {
		if err := a.context.decode(a.call.Context); err != nil {
			return responseOf(nil, rejectf(ErrBadValue, "cannot decode the call's context: %v", err))
		}
	}
	if a.tags.sent = a.context.sentTags; a.context.Step.Request != 0 {
		a.tags.sent = a.context.Step.sentTags
	}
	f, kind := r.app[a.call.Function], cmp.Or(a.context.Step.Kind, a.context.Kind, kindTask)
	a.function = f
	isMethod := func(kind string) bool { return kind == kindMethod || kind == kindReadOnly }
	switch missing := f == nil || f.kind != kind && !(isMethod(kind) && isMethod(f.kind)); {
	case missing && a.call.Function == indexFunction:
		return responseOf(r.app.indexValues(a.call.Arguments[0]))
	case missing && strings.HasSuffix(a.call.Function, rewriteMethod):
		return r.rewrite(a)
	case missing && r.hello.Local != nil && strings.HasPrefix(a.call.Function, "?"):
		return responseOf(r.app.probe(a.call))
	case missing && a.context.Turn != nil:
		return responseOf(nil, stallf(errMissingCode, "the program has no durable handler for %s", a.call.Function))
	case missing:
		return responseOf(nil, fmt.Errorf("%w: the program has no handler of the kind %s for %s", errMissingCode, kind, a.call.Function))
	case a.context.Turn != nil:
		return r.runDurable(a, f)
	case f.state != nil:
		return r.runMethod(a, f)
	case f.isBatch:
		return responseOf(f.runBatch(a))
	}
	in, err := f.input(a, a.call.Arguments)
	if err != nil {
		return responseOf(nil, err)
	}
	return responseOf(a.result(f.run(a, nil, in)))
}

// exchange sends a frame, and waits for the node's reply. The caller holds a.sending.
func (r *runner) exchange(a *attempt, frameType byte, parts ...[]byte) ([]byte, error) {
	if err := a.ctx.Err(); err != nil {
		return nil, err
	}
	reply := make(chan []byte, 1)
	r.mu.Lock()
	a.reply = reply
	r.mu.Unlock()
	if r.link.Send(frameType, parts...); !r.hello.Together {
		go r.readReply(a)
	}
	select {
	case body := <-reply:
		return body, nil
	case <-a.ctx.Done():
		return nil, a.ctx.Err()
	}
}

// readReply reads in place of the goroutine that is running the attempt. It outlives exchange only
// if the worker is stopping.
func (r *runner) readReply(a *attempt) {
	for {
		switch f, err := r.link.Read(); {
		case err != nil:
			a.cancel()
			return
		case f.Seq() == a.call.Seq:
			r.notify(f)
			return
		default:
			r.queued = append(r.queued, f)
		}
	}
}
