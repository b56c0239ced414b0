package flow

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"github.com/elasticcode/flow/sdk/go/internal/wire"
)

const blobChunk = 1 << 20

var errEnded = errors.New("flow: the call has already ended")

// An attempt is one run of a task, a method, a step or a turn.
type attempt struct {
	runner  *runner
	call    wire.Call
	context callContext
	started time.Time
	ctx     context.Context
	cancel  context.CancelFunc

	function *function   // for a step, that of its parent
	parent   *Durable    // of a step
	written  *changes    // what a method has committed
	tooEarly atomic.Bool // a method cannot run ahead
	hasAsked atomic.Bool // its code may know its caller, so a live read cannot be shared
	overdue  atomic.Bool // it has outlasted its cancellation, so its requests are refused
	reply    chan []byte // runner.mu guards it

	// sending is held while the function sends frames, or waits for a reply. Frames after the
	// attempt's end would get the worker killed.
	sending                   sync.Mutex
	blobs, waits              int // the new blobs so far, and the open waits for other calls
	windowFrames, windowBytes int // the items that the node has not confirmed

	mu       sync.Mutex // guards the remaining fields, and is locked after sending
	ended    bool       // is written under both locks
	log      callLog
	progress []byte
	tags     callTags // its sent ones can be read without the lock
}

// callContext is the context of the worker protocol.
type callContext struct {
	Kind, Tag, After  string
	ActorID           string `json:"actor_id"`
	Subject           string
	Live              bool
	Visits            []Visit
	RunAhead          bool `json:"run_ahead"`
	SlowLoad          bool `json:"slow_load"`
	State, Checkpoint raw
	Maps              []mapInfo
	Snoozes           int
	Turn              *turn
	Step              stepContext
	sentTags          // for a step, those of its parent
}

type stepContext struct {
	Name, Parent, Kind string
	Request            int
	sentTags
}

type attemptKey struct{}

func newAttempt(r *runner, call wire.Call) *attempt {
	a := &attempt{runner: r, call: call, started: time.Now()}
	a.ctx, a.cancel = context.WithCancel(context.WithValue(context.Background(), attemptKey{}, a))
	return a
}

// attemptOf returns the attempt that a context belongs to, or nil.
func attemptOf(ctx context.Context) *attempt {
	a, _ := ctx.Value(attemptKey{}).(*attempt)
	return a
}

func (a *attempt) seq() []byte { return wire.Uint64(a.call.Seq) }

// result encodes what a function has returned.
func (a *attempt) result(out any, err error) ([]byte, error) {
	if err != nil {
		return nil, err
	}
	return encode(a, "the result", out, a.runner.hello.MaxResult)
}

func (a *attempt) finish(response wire.Response) {
	a.sending.Lock()
	defer a.sending.Unlock()
	a.mu.Lock()
	defer a.mu.Unlock()
	a.ended = true
	a.cancel()
	hello, link := &a.runner.hello, a.runner.link
	if len(a.progress) > progressHeader || len(a.progress) > 0 && a.context.Turn != nil {
		link.Buffer(wire.FrameProgress, a.seq(), a.progress)
	}
	if a.context.Live && !a.hasAsked.Load() {
		link.Buffer(wire.FrameShareable, a.seq())
	}
	response.Log, response.Traceback = a.log.text(hello.MaxLog), truncate(response.Traceback, hello.MaxTraceback)
	if link.Respond(a.call.Seq, a.started, response); hello.Together {
		link.Flush()
	}
}

func (a *attempt) store(data *io.SectionReader) (string, error) {
	a.sending.Lock()
	defer a.sending.Unlock()
	if a.ended {
		return "", errEnded
	}
	a.blobs++
	chunk := make([]byte, min(data.Size(), blobChunk))
	for left, last := data.Size(), byte(0); last == 0; left -= blobChunk {
		if left < blobChunk {
			chunk, last = chunk[:left], 1
		}
		if _, err := io.ReadFull(data, chunk); err != nil {
			return "", rejectf(ErrBadResult, "cannot send a file: %v", err)
		}
		a.runner.link.Send(wire.FrameBlob, a.seq(), wire.Uint32(a.blobs), []byte{last}, chunk)
	}
	return fmt.Sprint("new:", a.blobs), nil
}

func (a *attempt) open(h handle) (io.ReadCloser, error) { return a.openWith(a.ctx, h) }

// openWith reads the node's copy of an input blob, and downloads any other.
func (a *attempt) openWith(ctx context.Context, h handle) (io.ReadCloser, error) {
	open, name := os.Open, filepath.Join(a.runner.hello.Blobs, path.Base(h.URL))
	if link := a.runner.link; link != nil && link.OpenInput != nil {
		open = link.OpenInput
	}
	if file, err := open(name); err == nil {
		return file, nil
	}
	return a.runner.client.blobs(ctx, "").open(h)
}

// lendCPU lets other calls use the CPU of the call that ctx belongs to, if any. Otherwise the awaited
// call might never get one. The last of several concurrent waits reclaims the CPU.
func lendCPU(ctx context.Context) (reclaim func()) {
	a := attemptOf(ctx)
	if a == nil || a.context.After != "" {
		return func() {}
	}
	a.addWait(1)
	return func() { a.addWait(-1) }
}

func (a *attempt) addWait(n int) {
	a.sending.Lock()
	defer a.sending.Unlock()
	first, link, together := a.waits == 0, a.runner.link, a.runner.hello.Together
	switch a.waits += n; {
	case a.ctx.Err() != nil:
	case first && together:
		link.Send(wire.FrameWaits, a.seq(), []byte{0})
	case first:
		link.Send(wire.FrameLend)
	case a.waits == 0 && together:
		link.Send(wire.FrameGoes, a.seq())
	case a.waits == 0:
		link.Send(wire.FrameWant)
		link.AwaitCPU()
	}
}
