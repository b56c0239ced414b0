package messages

import (
	"encoding/binary"
	"errors"
	"fmt"
)

// EntryFormat is the first byte of a log entry.
const EntryFormat = 1

// MaxEntryCommands and MaxEntryBytes bound one log entry.
const (
	MaxEntryCommands = 512
	MaxEntryBytes    = 1 << 20
)

// Entry is what one log entry holds: commands that are applied as one batch,
// at one time. On disk: format, time (8 bytes, microseconds UTC), n, then n
// times type, length and body; numbers are uvarints unless said otherwise.
type Entry struct {
	Time     int64 // microseconds since 1970, UTC
	Commands []Command
}

// Append encodes the entry onto b.
func (e Entry) Append(b []byte) []byte {
	b = append(b, EntryFormat)
	b = binary.BigEndian.AppendUint64(b, uint64(e.Time))
	b = binary.AppendUvarint(b, uint64(len(e.Commands)))
	for _, c := range e.Commands {
		b = binary.AppendUvarint(b, uint64(c.Type))
		b = binary.AppendUvarint(b, uint64(len(c.Body)))
		b = append(b, c.Body...)
	}
	return b
}

var errEntry = errors.New("corrupt data: a Raft log entry is truncated or malformed")

// DecodeEntry reads a log entry. The commands' bodies share b's memory.
func DecodeEntry(b []byte) (Entry, error) {
	var e Entry
	if len(b) < 10 {
		return e, errEntry
	}
	if b[0] != EntryFormat {
		return e, fmt.Errorf("a Raft log entry has the unknown format %d; it may have been written by a newer version of Flow", b[0])
	}
	e.Time = int64(binary.BigEndian.Uint64(b[1:9]))
	b = b[9:]
	n, b, ok := uvarint(b)
	if !ok || n > uint64(len(b)) {
		return e, errEntry
	}
	e.Commands = make([]Command, 0, n)
	for range n {
		var t, size uint64
		if t, b, ok = uvarint(b); !ok || t > 1<<16-1 {
			return e, errEntry
		}
		if size, b, ok = uvarint(b); !ok || size > uint64(len(b)) {
			return e, errEntry
		}
		e.Commands = append(e.Commands, Command{CommandType(t), b[:size:size]})
		b = b[size:]
	}
	if len(b) != 0 {
		return e, errEntry
	}
	return e, nil
}

func uvarint(b []byte) (uint64, []byte, bool) {
	v, n := binary.Uvarint(b)
	if n <= 0 {
		return 0, b, false
	}
	return v, b[n:], true
}
