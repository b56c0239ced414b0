package partition

import (
	"slices"

	"github.com/elasticcode/flow/internal/fault/plant"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/outbox"
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/state/journal"
	"github.com/elasticcode/flow/internal/state/partition/state/processor"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/internal/state/partition/state/workflow"
	"github.com/elasticcode/flow/messages"
)

// A workflow's pins are in its own partition, and the code is in the partitions of its steps. A sweep
// connects them. It reads CodeSweeps, sends each query to all partitions, and proposes the result.

// maxForget limits the versions that one command deletes. The next sweep deletes the rest.
const maxForget = 1000

// CodeSweep decides which replaced versions of one processor are still needed.
type CodeSweep struct {
	Query *messages.WorkflowPinsQuery

	processor string
	history   processor.History
}

// CodeSweeps returns a sweep for each processor of the partition whose code has been replaced.
func CodeSweeps(view kv.View) (sweeps []CodeSweep) {
	if apply.LoadPartition(view).Level < messages.LevelCountedPins {
		return nil
	}
	sockets := map[string][]string{}
	for _, k := range socket.All(view) {
		sockets[k.Config.Processor] = append(sockets[k.Config.Processor], k.ID)
	}
	for _, p := range processor.All(view) {
		if h := processor.HistoryOf(view, p.ID); len(h.Recent) > 0 {
			query := &messages.WorkflowPinsQuery{Sockets: sockets[p.ID], Ends: slices.Concat(h.Archived, h.Recent)}
			sweeps = append(sweeps, CodeSweep{Query: query, processor: p.ID, history: h})
		}
	}
	return sweeps
}

// Command returns the command that completes a sweep, or nil if nothing would change. pins must have
// the responses of all partitions, each from a linearizable read.
func (s CodeSweep) Command(pins []*messages.WorkflowPin) *messages.RetainCode {
	needed, mayForget := map[int]bool{}, true
	for _, pin := range pins {
		if pin.Socket == "" { // see WorkflowPins
			mayForget = false
			continue
		}
		i, _ := slices.BinarySearch(s.Query.Ends, pin.Index+1)
		if plant.On(plant.PinOneShort) {
			i, _ = slices.BinarySearch(s.Query.Ends, pin.Index)
		}
		needed[i] = true
	}
	c := &messages.RetainCode{Processor: s.processor}
	for i, until := range s.Query.Ends {
		if needed[i] {
			c.Pinned = append(c.Pinned, until)
		} else if mayForget && i < len(s.history.Archived) && len(c.Forget) < maxForget {
			c.Forget = append(c.Forget, until)
		}
	}
	if len(c.Forget) == 0 && slices.Equal(c.Pinned, s.history.Pinned) {
		return nil
	}
	return c
}

func retainCode(ctx *apply.Context, c *messages.RetainCode) (*messages.Reply, *messages.Error) {
	if ctx.Partition.Level < messages.LevelCountedPins {
		return nil, messages.Errorf(messages.Unavailable, "retain code", c.Processor, "the upgrade of %s is not complete", ctx.Group.Name())
	}
	processor.Retain(ctx.Tx, c)
	return &messages.Reply{}, nil
}

// WorkflowPins returns pins of the partition's open workflows.
//
// A step can start another attempt after its workflow has ended, until its cancellation arrives. The
// cancellation does not name the step's code. So while one is undelivered, the result includes a pin
// without a socket, which leaves all deletions to a later sweep.
func WorkflowPins(view kv.View, q *messages.WorkflowPinsQuery) []*messages.WorkflowPin {
	pins := workflow.Pins(view, q)
	cancel, _ := messages.TypeOf(&messages.Cancel{})
	for m := range outbox.Pending(view) {
		if m.Command.Type == cancel {
			return append(pins, &messages.WorkflowPin{})
		}
	}
	return pins
}

// QueryPins is PinnedCode for a query, which can also ask for the numbers of stalled calls.
func QueryPins(view kv.View, q *messages.PinsQuery) []*messages.Pin {
	pins := PinnedCode(view, q.GetProcessor())
	if q.GetPatches() {
		pins = withPatchWarnings(view, q.Processor, pins)
	}
	if !q.GetStalled() || journal.StalledCount(view, 0) == 0 {
		return pins
	}
	own := []uint32{}
	for _, k := range socket.All(view) {
		if k.Config.Processor == q.Processor {
			own = append(own, k.Number)
		}
	}
	for _, seq := range journal.Stalled(view, own) {
		h, ok := journal.Load(view, seq)
		if !ok { // the call is not durable
			continue
		}
		commit := h.Pin
		if i := slices.IndexFunc(pins, func(pin *messages.Pin) bool { return pin.Code.Commit == commit }); i >= 0 {
			pins[i].Stalled++
		}
	}
	return pins
}

// PinnedCode returns the code of a processor that open calls are pinned to, and the code that
// workflows needed at the latest sweep.
func PinnedCode(view kv.View, id string) []*messages.Pin {
	pins := Pins(view, id)
	for _, code := range processor.PinnedCode(view, id) {
		pins = append(pins, &messages.Pin{Processor: id, Code: code})
	}
	return pins
}
