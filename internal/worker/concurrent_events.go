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
	goes struct{ of sent }
)

func (alone) event() {}
func (said) event()  {}
func (waits) event() {}
func (goes) event()  {}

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

// abort returns the frame that cancels one concurrent call, or nil if it is not running.
func (d *dialogue) abort(call messages.CallID, attempt uint32) (frame []byte) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for i := range d.sent {
		if s := &d.sent[i]; s.call == call && s.attempt == attempt && s.begun {
			s.aborted = true
			frame = append(binary.BigEndian.AppendUint32(nil, 1+8), frameCancel)
			return binary.BigEndian.AppendUint64(frame, s.seq)
		}
	}
	return nil
}
