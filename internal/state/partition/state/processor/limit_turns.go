package processor

import (
	"encoding/binary"
	"slices"

	"github.com/elasticcode/flow/internal/state/partition/state/codec"
)

// LimitTurns lists the shared limits that allow a waiting call to start. Each of them gets as many
// turns as a socket of the ring.
type LimitTurns struct {
	Ready []string // their names; the first is served next
	owed  int64    // while it is positive, the sockets go first
}

// Set records whether a limit is ready.
func (t *LimitTurns) Set(name string, ready bool) {
	if i := slices.Index(t.Ready, name); ready && i < 0 {
		t.Ready = append(t.Ready, name)
	} else if !ready && i >= 0 {
		t.Ready = slices.Delete(t.Ready, i, i+1)
	}
}

// Due reports whether a limit has the next turn.
func (t *LimitTurns) Due() bool { return len(t.Ready) > 0 && t.owed <= 0 }

// LimitServed records a limit's turn. The limit goes to the back when it is next set to ready.
func (t *LimitTurns) LimitServed(name string, sockets *Turns) {
	t.Set(name, false)
	t.owed = min(t.owed, 0) + int64(len(sockets.ring))
}

// SocketServed records the turn of a socket.
func (t *LimitTurns) SocketServed() {
	if t.owed > 0 {
		t.owed -= int64(max(1, len(t.Ready)))
	}
}

func (t *LimitTurns) isEmpty() bool { return len(t.Ready) == 0 && t.owed == 0 }

func (t *LimitTurns) append(b []byte) []byte {
	b = binary.AppendUvarint(binary.AppendVarint(b, t.owed), uint64(len(t.Ready)))
	for _, name := range t.Ready {
		b = codec.Text(b, name)
	}
	return b
}

func readLimitTurns(r *codec.Reader) LimitTurns {
	t := LimitTurns{owed: r.Int()}
	for range r.Uint() {
		t.Ready = append(t.Ready, r.Text())
	}
	return t
}
