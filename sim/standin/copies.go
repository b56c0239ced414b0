package standin

import (
	"bytes"
	"fmt"

	"github.com/elasticcode/flow/messages"
)

// In a run with blobs, a state or a checkpoint is stored together with a blob that has a copy of it.

const copyStart, valueStart = `{"copy":`, `,"value":`

// AddCopies adds copies to the checkpoints of an attempt, and to its state unless the call is durable.
// store returns the handle of a new blob for a value.
func (a Attempt) AddCopies(kind messages.FunctionKind, store func(value []byte) []byte) {
	withCopy := func(value []byte) []byte {
		return fmt.Appendf(nil, "%s%s%s%s}", copyStart, store(value), valueStart, value)
	}
	for i, one := range a.Appends {
		if one.Checkpoint != nil {
			a.Appends[i].Checkpoint = withCopy(one.Checkpoint)
		}
	}
	if c := a.End.GetChanges(); len(c.GetState()) > 0 && !kind.Durable() {
		c.State = withCopy(c.State)
	}
}

// SplitCopy returns a state or a checkpoint without its copy, and the copy's handle if it has one.
func SplitCopy(text []byte) (value, handle []byte) {
	rest, ok := bytes.CutPrefix(text, []byte(copyStart))
	if !ok {
		return text, nil
	}
	handle, value, _ = bytes.Cut(rest[:len(rest)-1], []byte(valueStart))
	return value, handle
}
