package protocol

import (
	"bytes"
	"encoding/binary"
	"errors"

	"github.com/elasticcode/flow/messages"
)

// A progress report is the amount done and the total, with 8 bytes each. If the report has data or a
// message, they follow as JSON text, a newline and UTF-8 text.
const (
	reportHeader = 2 * 8
	MaxReport    = reportHeader + messages.MaxProgress + 1
)

// DecodeProgress returns nil for a report that is empty or invalid.
func DecodeProgress(report []byte) *messages.Progress {
	if len(report) < reportHeader || len(report) > MaxReport {
		return nil
	}
	data, message, _ := bytes.Cut(report[reportHeader:], []byte("\n"))
	if len(data) > 0 && !messages.IsJSON(data) {
		return nil
	}
	return &messages.Progress{Done: binary.BigEndian.Uint64(report), Total: binary.BigEndian.Uint64(report[8:]), Message: validText(message), Data: validText(data)}
}

// lastProgress keeps the report in a progress frame until the call's response arrives.
func (d *Dialogue) lastProgress(body []byte) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	i := d.place(binary.BigEndian.Uint64(body))
	if i < 0 || !d.sent[i].Begun {
		return errors.New("internal error: the worker sent a progress report for a call that was not running")
	}
	if hasDetails := len(body) > 8+reportHeader; hasDetails || d.sent[i].isTurn { // a waiting durable call has no worker to ask
		d.sent[i].progress = DecodeProgress(body[8:])
	}
	return nil
}
