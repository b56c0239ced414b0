package protocol

import (
	"bufio"
	"cmp"
	"encoding/binary"
	"errors"
	"io"
	"os"
	"slices"
	"sort"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/elasticcode/flow/internal/worker/contract"
	"github.com/elasticcode/flow/messages"
)

// MaxSent is the most works that a worker may hold unanswered.
const MaxSent = 4 * messages.MaxWindow

// Dialogue is what the node says to a worker and what it hears from it, whatever
// carries the frames.
type Dialogue struct {
	Requests  func([]Sent, []contract.Work) (n int, err error) // sends the first n works, as AppendCalls encodes them; must not block
	Notify    func(frame []byte)                               // sends a frame that has no response; must not block
	Marks     Marks
	Completes func(d *contract.Done, of Sent, fresh bool) // adds to an answer what did not come with it; fresh: it is the first of those read together
	Together  bool                                        // works run side by side, and are answered as they end
	Pooled    bool                                        // with together: the environment has Sharing.Processes
	FewMarks  bool                                        // marks cost the worker system calls, which a work that stays spares it
	Deadlines bool                                        // call frames include the time limit

	ResizePipe func(large bool) // changes the capacity of the response pipe; may be nil
	KillWorker func()           // kills a worker that has an inputs directory

	OnSaid func(seq uint64, text []byte) // receives the output of concurrent calls; may be nil

	mu     sync.Mutex
	next   uint64 // sequence number of the next work
	sent   []Sent // works without an answer, oldest first
	store  []Sent // the memory of sent, which moves through it
	taken  int    // of them, those that were taken back
	holes  int    // the entries of sent that are only placeholders
	over   bool   // takes no more works
	reason string // why it was ended; empty: it was not
	inputs inputs

	completing atomic.Bool // a call has left sent, but its output has not been collected yet
	killed     atomic.Bool // the worker behind a Pipe was killed

	fresh bool // no answer of those that were read together was told yet; for read alone

	largePipe bool // used only by read
}

// Sent is the record of a work that has no answer yet.
type Sent struct {
	Seq      uint64
	Call     messages.CallID
	Attempt  uint32
	size     int  // of its frame
	hasLimit bool // its frame includes the time limit
	isTurn   bool // of a durable call
	Begun    bool
	Stays    bool // it cannot be taken back
	recalled bool // it will not begin, and nobody waits for it
	removed  bool // it only holds the place of an answered work, and is never the first
	aborted  bool // of those side by side: it was told to end

	changes  *messages.Changes  // from its changes frame
	progress *messages.Progress // from its progress frame
	setTags  []string           // from its last tags frame
	cost     *int64             // from its last cost frame

	shareable bool // it has sent frameShareable

	readMap messages.MapReader
	reading bool // a read of a map has no response yet

	blobs   contract.Blobs
	inputs  []messages.Reference
	outputs *outputs // nil until it sends a blob or artifacts
}

// Send hands works to the worker, in their order; it never blocks. An error means
// that the work it names, and those behind it, will not be run. Works may be sent
// before the module is imported.
func (d *Dialogue) Send(works ...contract.Work) error {
	for i := range works {
		if w := &works[i]; w.Tracking.IsZero() {
			w.Tracking = w.Call
		}
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.over {
		return Refused(works, messages.Unavailable, "the worker has exited")
	}
	room := len(works)
	if !d.Pooled {
		room = min(room, MaxSent-(len(d.sent)-d.holes-d.taken))
	}
	for i := range works[:room] {
		if err := d.inputs.add(&works[i]); err != nil {
			d.over, d.reason = true, "was terminated: cannot create the file of an input blob: "+err.Error()
			go d.KillWorker()
			return Refused(works, messages.Unavailable, "the worker %s", d.reason)
		}
	}
	first := len(d.sent)
	d.reserve(room)
	for i := range works[:room] {
		w := &works[i]
		stays := d.FewMarks && len(d.sent) == 0 && d.next > 0 // it waits neither for a call nor for the import
		d.sent = append(d.sent, Sent{Seq: d.next + uint64(i), Call: w.Call, Attempt: w.Attempt, Stays: stays, isTurn: w.Kind.Durable(), hasLimit: d.Deadlines && w.TimeLimit > 0,
			blobs: w.Blobs, inputs: w.Inputs, readMap: w.ReadMap})
	}
	n, err := d.Requests(d.sent[first:], works[:room])
	for _, w := range works[n:room] {
		d.inputs.remove(w.Inputs)
	}
	d.sent, d.next = slices.Delete(d.sent, first+n, len(d.sent)), d.next+uint64(n)
	if err == nil && room < len(works) {
		err = Refused(works[room:], messages.Exhausted, "the worker is busy: it already has %d calls", MaxSent)
	}
	return err
}

// reserve lets d.sent take n more works without an allocation.
func (d *Dialogue) reserve(n int) {
	needed := len(d.sent) + n
	if needed <= cap(d.sent) {
		return
	}
	if len(d.store) < 2*needed || len(d.store) > max(8*needed, 64) {
		d.store = make([]Sent, 3*needed)
	}
	kept := copy(d.store, d.sent)
	clear(d.store[kept:])
	d.sent = d.store[:kept]
}

// Refused says why the first of some works is not sent.
func Refused(works []contract.Work, kind messages.KindError, reason string, args ...any) error {
	if len(works) == 0 {
		return nil
	}
	return messages.Errorf(kind, "send call", works[0].Call.String(), reason, args...)
}

// Idle reports whether the worker's output belongs to no call.
func (d *Dialogue) Idle() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return len(d.sent) == 0 && !d.completing.Load()
}

// Oldest returns the first work that has no answer, if there is one.
func (d *Dialogue) Oldest() (first Sent, ok bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if len(d.sent) == 0 {
		return Sent{}, false
	}
	return d.sent[0], true
}

// EndReason returns why the worker was ended, or "".
func (d *Dialogue) EndReason() string {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.reason
}

// End takes no more works, and keeps the first reason that was given.
func (d *Dialogue) End(reason string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.over = true
	if d.reason == "" {
		d.reason = reason
	}
}

// maxTogether is how many events are told together.
const maxTogether = 128

// ReadEvents tells the worker's events until its answers end, together what was read
// together. An error says what it sent that is no answer.
func (d *Dialogue) ReadEvents(answers io.Reader, events func(...contract.Event)) (loaded bool, err error) {
	r := bufio.NewReaderSize(answers, 64<<10)
	defer d.abortOutputs()
	var some []contract.Event
	for {
		clear(some) // what a call gave may be large
		some, d.fresh = some[:0], true
		// A blob frame may wait for disk space, so earlier events are delivered first.
		for err == nil && (len(some) == 0 || len(some) < maxTogether && HasFrame(r) && !isBlobNext(r)) {
			var e contract.Event
			if e, err = d.readEvent(r, loaded); e != nil && err == nil {
				some, loaded = append(some, e), true
			}
		}
		if len(some) > 0 {
			events(some...)
		}
		if errors.Is(err, io.EOF) || errors.Is(err, os.ErrClosed) {
			return loaded, nil
		}
		if err != nil {
			return loaded, err
		}
	}
}

func (d *Dialogue) readEvent(r *bufio.Reader, loaded bool) (contract.Event, error) {
	if isBlobNext(r) {
		_, size, err := readFrameHeader(r)
		if err != nil {
			return nil, err
		}
		return nil, d.readBlob(r, size)
	}
	kind, body, err := ReadFrame(r)
	if err != nil {
		return nil, err
	}
	return d.event(kind, body, loaded)
}

// event turns a frame into the event it stands for, if it is one. Answers come in the order
// in which works were sent, unless those run side by side: anything else is garbage.
func (d *Dialogue) event(kind byte, body []byte, loaded bool) (contract.Event, error) {
	if loaded == (kind == FrameReady) {
		return nil, errors.New("internal error: the worker sent a message out of order")
	}
	switch kind {
	case FrameReady:
		return contract.Ready{Manifest: string(body)}, nil
	case FrameBegun:
		first, err := d.begin(binary.BigEndian.Uint64(body))
		return contract.Begun{Call: first.Call, Attempt: first.Attempt}, err
	case frameLeft:
		return d.left(binary.BigEndian.Uint64(body))
	case frameStray:
		return contract.Stray{Call: strings.TrimSpace(string(body[:strayHeader])), Error: string(body[strayHeader:])}, nil
	case frameChanges:
		return nil, d.changes(body)
	case frameProgress:
		return nil, d.lastProgress(body)
	case frameTags:
		return nil, d.setTags(body)
	case frameCost:
		return nil, d.setCost(body)
	case frameShareable:
		return nil, d.markShareable(binary.BigEndian.Uint64(body))
	case frameArtifacts:
		return nil, d.artifacts(body)
	case frameReadMap:
		return nil, d.readMap(body)
	case frameAppend:
		return d.appendEvent(body)
	case frameAlive:
		return Responsive{}, nil
	case frameOutput:
		return contract.SharedOutput{Text: body}, nil
	case frameWarning:
		return contract.Warning{Text: string(body)}, nil
	case frameLend:
		return contract.Lends{}, nil
	case frameWant:
		return contract.Wants{}, nil
	case frameAlone, frameSaid, frameWaits, frameGoes:
		e, err := d.concurrentEvent(kind, body)
		if s, ok := e.(Said); ok && d.OnSaid != nil {
			d.OnSaid(s.Of.Seq, s.Text)
		}
		return e, err
	default:
		return d.done(kind, body)
	}
}

func (d *Dialogue) begin(seq uint64) (Sent, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	i := d.place(seq)
	if i < 0 || d.sent[i].Begun || d.sent[i].recalled {
		return Sent{}, errors.New("internal error: the worker reported the start of an unexpected call")
	}
	d.sent[i].Begun = true
	return d.sent[i], nil
}

// place finds the work that an answer may be about: the first, or any of those side by side.
func (d *Dialogue) place(seq uint64) int {
	if !d.Together {
		if len(d.sent) == 0 || d.sent[0].Seq != seq {
			return -1
		}
		return 0
	}
	i, found := sort.Find(len(d.sent), func(i int) int { return cmp.Compare(seq, d.sent[i].Seq) })
	if !found || d.sent[i].removed {
		return -1
	}
	return i
}

// remove takes out a work that was answered.
func (d *Dialogue) remove(i int) (answered Sent) {
	answered = d.sent[i]
	d.inputs.remove(answered.inputs)
	d.sent[i] = Sent{Seq: answered.Seq, removed: true} // moving the others would be slow with thousands
	d.holes++
	for len(d.sent) > 0 && d.sent[0].removed {
		d.sent = d.sent[1:]
		d.holes--
	}
	if d.holes > len(d.sent)/2 {
		d.sent, d.holes = slices.DeleteFunc(d.sent, func(s Sent) bool { return s.removed }), 0
	}
	return answered
}

// left hears that the worker has found a work taken back. Somebody still waits for one
// that it was about to begin when that happened.
func (d *Dialogue) left(seq uint64) (contract.Event, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	i := d.place(seq)
	if i < 0 || d.sent[i].Begun {
		return nil, errors.New("internal error: the worker reported the end of an unexpected call")
	}
	first := d.remove(i)
	if first.recalled {
		if d.taken--; d.taken == 0 && d.Pooled {
			return Resumed{}, nil
		}
		return nil, nil
	}
	return &contract.Done{Call: first.Call, Attempt: first.Attempt, Outcome: messages.Outcome_RELEASED}, nil
}

func (d *Dialogue) done(kind byte, body []byte) (contract.Event, error) {
	seq, answer, err := decodeAnswer(kind, body)
	if err != nil {
		return nil, err
	}
	d.mu.Lock()
	i := d.place(seq)
	if i < 0 || !d.sent[i].Begun {
		d.mu.Unlock()
		return nil, errors.New("internal error: the worker sent a response to a call that was not running")
	}
	if answer.Outcome == messages.Outcome_RELEASED && !d.over && !d.sent[i].aborted {
		d.mu.Unlock()
		return nil, nil // SIGTERM came from somewhere else: the worker dies running the call
	}
	first := d.remove(i)
	d.completing.Store(true)
	d.mu.Unlock()
	answer.Call, answer.Attempt, answer.Changes, answer.Progress = first.Call, first.Attempt, first.changes, first.progress
	answer.SetTags, answer.Cost, answer.Shareable = first.setTags, first.cost, first.shareable
	d.addOutputs(answer, first.outputs)
	d.Completes(answer, first, d.fresh)
	d.completing.Store(false)
	d.fresh = false
	if answer.Next {
		_, err = d.begin(seq + 1)
	}
	return answer, err
}
