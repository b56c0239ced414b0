package gate

import (
	"encoding/binary"
	"slices"

	"github.com/elasticcode/flow/internal/fault/plant"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/messages"
)

// Match returns the arrivals that would form a call, one per input in order, and the inputs that
// lack one.
//
// Inputs that are joined by run and have the same number use arrivals of one run: the run of last,
// if last is for one of them, or else the oldest complete run. All other inputs use their oldest
// arrival.
func (h Held) Match(view kv.View, socket uint32, inputs []Input, last *messages.Arrival) (seqs []uint64, missing []Input) {
	seqs = make([]uint64, len(inputs))
	for i, in := range inputs {
		switch first := slices.IndexFunc(inputs, func(other Input) bool { return other.Run == in.Run }); {
		case in.Run == 0:
			seqs[i] = h.oldest(view, socket, in)
		case first == i:
			h.matchRun(view, socket, inputs, in.Run, last, seqs)
		}
	}
	for i, seq := range seqs {
		if seq == 0 {
			missing = append(missing, inputs[i])
		}
	}
	return seqs, missing
}

func (h Held) oldest(view kv.View, socket uint32, in Input) (oldest uint64) {
	for seq := range h.Waiting(view, socket, in.Key) {
		oldest = seq
		if !plant.On(plant.LIFOGate) {
			break
		}
	}
	return oldest
}

// matchRun fills the inputs with the given number from one run. If no run is complete and some
// inputs are empty, the others are filled from any run. If no input is empty, their arrivals all
// belong to different runs.
func (h Held) matchRun(view kv.View, socket uint32, inputs []Input, number uint32, last *messages.Arrival, seqs []uint64) {
	members := func(yield func(int, Input) bool) {
		for i, in := range inputs {
			if in.Run == number && !yield(i, in) {
				return
			}
		}
	}
	fill := func(of messages.CallID) (complete bool) {
		complete = true
		for i, in := range members {
			seqs[i] = oldestOf(view, socket, in, of)
			complete = complete && seqs[i] != 0
		}
		return complete
	}
	var first *Input
	for _, in := range members {
		if last != nil && last.Input == in.Key {
			fill(run(last))
			return
		}
		if first == nil {
			first = &in
		}
	}
	for seq := range h.Waiting(view, socket, first.Key) {
		if fill(run(Get(view, seq))) {
			return
		}
	}
	lacks := false
	for i, in := range members {
		seqs[i] = h.oldest(view, socket, in)
		lacks = lacks || seqs[i] == 0
	}
	for i := range members {
		if !lacks {
			seqs[i] = 0
		}
	}
}

func oldestOf(view kv.View, socket uint32, in Input, run messages.CallID) uint64 {
	prefix := runPrefix(socket, run, in.Key)
	for k := range view.Scan(prefix, kv.PrefixEnd(prefix)) {
		return binary.BigEndian.Uint64(k[len(k)-8:])
	}
	return 0
}

// Lacks reports whether an input has no arrival of a run.
func Lacks(view kv.View, socket uint32, in Input, run messages.CallID) bool {
	return oldestOf(view, socket, in, run) == 0
}

// Latest returns the arrival from which a joined call inherits its run and parent. That is the
// newest arrival, preferring inputs that are joined by run.
func Latest(inputs []Input, arrivals []*messages.Arrival) (latest *messages.Arrival) {
	byRun := slices.ContainsFunc(inputs, func(in Input) bool { return in.Run == 1 })
	for i, a := range arrivals {
		if (!byRun || inputs[i].Run == 1) && (latest == nil || a.Seq > latest.Seq) {
			latest = a
		}
	}
	return latest
}
