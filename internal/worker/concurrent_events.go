package worker

import (
	"encoding/binary"
	"errors"

	"github.com/elasticcode/flow/messages"
)

// Events for concurrent calls in one process. They are internal to this package.
type (
	alone struct{ of sent } // the call would block the others, and did not start
	said  struct {
		of       sent
		progress *messages.Progress // nil if none was reported
		text     []byte
	}
	waits struct {
		of     sent
		blocks bool // the wait blocks all other calls
	}
	goes       struct{ of sent }
	resumed    struct{} // the process has skipped all recalled calls, so it starts calls again
	responsive struct{} // its event loop has responded to an overdue frame
)

func (alone) WorkerEvent()      {}
func (said) WorkerEvent()       {}
func (waits) WorkerEvent()      {}
func (goes) WorkerEvent()       {}
func (resumed) WorkerEvent()    {}
func (responsive) WorkerEvent() {}

func (d *dialogue) concurrentEvent(kind byte, body []byte) (Event, error) {
	seq := binary.BigEndian.Uint64(body)
	d.mu.Lock()
	defer d.mu.Unlock()
	i := d.place(seq)
	if !d.together || i < 0 || d.sent[i].begun == (kind == frameAlone) {
		return nil, errors.New("internal error: the worker sent a message for a call that was not running")
	}
	switch of := d.sent[i]; kind {
	case frameAlone:
		d.remove(i)
		return alone{of}, nil
	case frameWaits:
		return waits{of, body[8] != 0}, nil
	case frameGoes:
		return goes{of}, nil
	default:
		length, rest := binary.BigEndian.Uint32(body[8:]), body[8+4:]
		if uint64(length) > uint64(len(rest)) {
			return nil, errors.New("internal error: the worker sent a truncated progress report")
		}
		return said{of: of, progress: decodeProgress(rest[:length]), text: rest[length:]}, nil
	}
}

// abort cancels one concurrent call, if it is running.
func (d *dialogue) abort(seq uint64) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if i := d.place(seq); i >= 0 && d.sent[i].begun {
		d.sent[i].aborted = true
		d.notify(seqFrame(frameCancel, seq))
	}
}

// nextSeq returns the sequence number that the next call will get.
func (d *dialogue) nextSeq() uint64 {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.next
}

// frameSize returns the size of a call's frame, or 0 if the call has completed.
func (d *dialogue) frameSize(seq uint64) int {
	d.mu.Lock()
	defer d.mu.Unlock()
	if i := d.place(seq); i >= 0 {
		return d.sent[i].size
	}
	return 0
}
