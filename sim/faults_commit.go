package sim

import (
	"slices"

	"github.com/elasticcode/flow/messages"
)

// killAtCommit crashes a server that is the first to apply an entry with new calls, if a commit-kill is
// pending. The next leader must then carry out the entry's effects.
func (w *World) killAtCommit(m *machine, entry []byte) {
	if w.commitKill != nil && w.now < w.until && m.dieIn == 0 && enqueues(entry) {
		m.dieIn, m.downFor, w.commitKill = 1, int64(w.commitKill.For), nil
	}
}

func enqueues(encoded []byte) bool {
	entry, err := messages.DecodeEntry(encoded)
	return err == nil && slices.ContainsFunc(entry.Commands, func(c messages.Command) bool {
		return c.Type == messages.CommandEnqueue || c.Type == messages.CommandEnqueueBatch || c.Type == messages.CommandEnqueueLane
	})
}
