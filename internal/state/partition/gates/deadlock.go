package gates

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/state/gate"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/messages"
)

// All inputs of a gate that joins by run may be full of different runs. From LevelExemptRuns on, the
// calls that complete those runs are still leased, so the gate stalls only if they never come. Below that
// level, and with overflow dead_letter, only a timeout or a user resolves it. Either way it is reported.

// exemptsRuns reports whether a gate's backpressure lets the runs pass that wait at it.
func exemptsRuns(view kv.View, k *socket.Socket) bool {
	return !gate.DeadLetters(k.Config) && apply.LoadPartition(view).Level >= messages.LevelExemptRuns
}

// deadlocked says whether all inputs of a gate that are joined by run are full, and
// nothing else is missing. Whatever was of one run has been joined, so that none of
// what waits there belongs together.
func deadlocked(k *socket.Socket) bool {
	inputs := Inputs(k)
	return len(inputs) > 1 && slices.ContainsFunc(inputs, JoinedByRun) && !slices.ContainsFunc(inputs, func(in gate.Input) bool {
		return JoinedByRun(in) && !inputFull(k, in) || k.Gate.Of(in.Key) == 0
	})
}

// inputFull says that an input holds its sources back, or takes nothing more.
func inputFull(k *socket.Socket, in gate.Input) bool {
	return k.Gate.Of(in.Key) >= gate.Limit(k.Config) || slices.Contains(k.Stuffed, in.Key)
}

// BlockedBy says why what a run lacks has no room at a gate; "": it has.
func BlockedBy(view kv.View, k *socket.Socket, missing []gate.Input) string {
	at := slices.IndexFunc(missing, func(in gate.Input) bool { return JoinedByRun(in) && inputFull(k, in) })
	if at < 0 || exemptsRuns(view, k) {
		return ""
	}
	in := missing[at]
	text := fmt.Sprintf("; input %s is full of messages from other runs (%d waiting, limit %d): ", in.Shown(), k.Gate.Of(in.Key), gate.Limit(k.Config))
	if gate.DeadLetters(k.Config) {
		text += "new messages for it become dead letters"
	} else {
		text += "its sources are under backpressure"
	}
	switch {
	case !deadlocked(k):
		return text + " until some of the waiting messages are joined"
	case k.Config.GateTimeout > 0:
		return text + fmt.Sprintf("; all other inputs are full too, so nothing is joined until some messages time out after %s", apply.DurationText(apply.Micros(k.Config.GateTimeout)))
	}
	text += "; all other inputs are full too, so nothing is joined until some messages are cancelled"
	if length := sufficientLength(k); length > 0 {
		text += fmt.Sprintf(" or max_length on the socket's queue is raised to at least %d", length)
	}
	return text + " (the gate has no timeout)"
}

// DeadlockHint says of a whole gate that it is full of messages which do not belong
// together; "": it is not.
func DeadlockHint(view kv.View, k *socket.Socket) string {
	switch {
	case !deadlocked(k):
		return ""
	case exemptsRuns(view, k):
		return "every input is full of incomplete runs, and only their calls can run: " +
			"if they never complete, cancel the waiting messages or set --gate-timeout"
	case k.Config.GateTimeout > 0:
		return fmt.Sprintf("the waiting messages belong to different runs: nothing is joined until some time out after %s", apply.DurationText(apply.Micros(k.Config.GateTimeout)))
	}
	text := "the waiting messages belong to different runs and the gate has no timeout: cancel some of them"
	if length := sufficientLength(k); length > 0 {
		text += fmt.Sprintf(", or raise max_length on the socket's queue to at least %d", length)
	}
	return text
}

// sufficientLength is the least max_length with which each input of a gate that is full has
// room; 0: none helps, since no gate holds that many.
func sufficientLength(k *socket.Socket) uint64 {
	most := slices.MaxFunc(k.Gate, func(a, b gate.Waiting) int { return cmp.Compare(a.N, b.N) }).N
	if length := max(most, gate.Limit(k.Config)) + 1; length <= messages.MaxGate {
		return length
	}
	return 0
}
