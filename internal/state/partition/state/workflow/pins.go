package workflow

import (
	"encoding/binary"
	"fmt"
	"maps"
	"slices"

	"github.com/elasticcode/flow/internal/fault/plant"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/state/codec"
	"github.com/elasticcode/flow/messages"
)

// An open workflow holds one pin for each socket in its tree. A pin names the workflow's model index,
// which the socket's partition maps to a version of the code. Map members rely on the pins of the
// workflow that owns their tree.

func pinKey(socket string, index uint64) []byte {
	return binary.BigEndian.AppendUint64(codec.Text([]byte(pins), socket), index)
}

func (e *Engine) pin() {
	if e.Level >= messages.LevelCountedPins && e.state.Tree == e.place && e.state.Pinned != 0 {
		e.state.Counted = true
		e.countPins(1)
	}
}

func (e *Engine) unpin() {
	if e.state.Counted {
		e.state.Counted = false
		e.countPins(-1)
	}
}

func (e *Engine) countPins(delta int64) {
	for _, socket := range e.sockets() {
		k := pinKey(socket, e.state.Pinned)
		value, _ := e.tx.Get(k)
		if n := pinCount(value) + delta; n > 0 {
			e.tx.Set(k, binary.AppendVarint(nil, n))
		} else {
			e.tx.Delete(k)
		}
	}
}

// pinCount returns 0 for a missing value.
func pinCount(value []byte) int64 {
	n, _ := binary.Varint(value)
	return n
}

// sockets returns the distinct sockets of the tree, including those of its on_error part. It omits the
// evaluator, which has no code.
func (e *Engine) sockets() (ids []string) {
	end := e.part(e.state.OnError).End
	if plant.On(plant.HandlerUnpinned) {
		end = e.part(0).End
	}
	for n := range end {
		if p := e.part(n); p.Kind == messages.PartKind_PART_STEP && p.Evaluation == nil {
			ids = append(ids, p.Socket)
		}
	}
	slices.Sort(ids)
	return slices.Compact(ids)
}

// Pins returns the lowest pin of each socket in each range. It reads one key for each, however many
// workflows are open.
func Pins(view kv.View, q *messages.WorkflowPinsQuery) (found []*messages.WorkflowPin) {
	for _, socket := range q.GetSockets() {
		for from, ends := uint64(0), q.Ends; len(ends) > 0; {
			index, ok := lowestPin(view, socket, from, ends[len(ends)-1])
			if !ok {
				break
			}
			found = append(found, &messages.WorkflowPin{Socket: socket, Index: index})
			i := slices.IndexFunc(ends, func(end uint64) bool { return index < end })
			from, ends = ends[i], ends[i+1:]
		}
	}
	return found
}

func lowestPin(view kv.View, socket string, from, to uint64) (index uint64, ok bool) {
	if from >= to {
		return 0, false
	}
	for k := range view.Scan(pinKey(socket, from), pinKey(socket, to)) {
		return binary.BigEndian.Uint64(k[len(k)-8:]), true
	}
	return 0, false
}

// CheckPins returns the differences between the stored counts and the open workflows.
func CheckPins(view kv.View) (errs []error) {
	missing := map[string]int64{}
	for _, place := range Places(view) {
		e := reader(view, place)
		if !e.state.Counted {
			continue
		}
		if e.state.Over {
			errs = append(errs, fmt.Errorf("workflow %d has ended but still holds its pins", place))
		}
		for _, socket := range e.sockets() {
			missing[string(pinKey(socket, e.state.Pinned))]++
		}
	}
	for k, value := range view.Scan([]byte(pins), kv.PrefixEnd([]byte(pins))) {
		missing[string(k)] -= pinCount(value)
	}
	for _, k := range slices.Sorted(maps.Keys(missing)) {
		if missing[k] != 0 {
			errs = append(errs, fmt.Errorf("the count of pin %q differs from its open workflows by %d", k, -missing[k]))
		}
	}
	return errs
}
