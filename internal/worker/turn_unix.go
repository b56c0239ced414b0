//go:build unix

package worker

import "encoding/binary"

// Resume responds to Wants: the running attempt has a CPU again.
func (p *Process) Resume() {
	// The write fails only if the worker has exited.
	_, _ = p.turn.Write(binary.NativeEndian.AppendUint64(nil, 1))
}
