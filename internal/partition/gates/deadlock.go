package gates

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/elasticcode/flow/internal/kv"
	"github.com/elasticcode/flow/internal/partition/apply"
	"github.com/elasticcode/flow/internal/partition/state/gate"
	"github.com/elasticcode/flow/internal/partition/state/socket"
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
	text := fmt.Sprintf("; what has arrived for %s is of other runs, and full (%d wait, %d are the most): ", in.Shown(), k.Gate.Of(in.Key), gate.Limit(k.Config))
	if gate.DeadLetters(k.Config) {
		text += "what comes for it is a dead letter"
	} else {
		text += "what feeds it is held back"
	}
	switch {
	case !deadlocked(k):
		return text + " until some of them are joined"
	case k.Config.GateTimeout > 0:
		return text + fmt.Sprintf("; so is all else, and nothing is joined until some reach their time-out of %s", apply.DurationText(apply.Micros(k.Config.GateTimeout)))
	}
	text += "; so is all else, and nothing is joined until some are cancelled"
	if length := sufficientLength(k); length > 0 {
		text += fmt.Sprintf(", or the max_length of the socket's queue is raised to at least %d", length)
	}
	return text + ": the gate has no time-out"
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
		return fmt.Sprintf("what waits is of different runs: nothing is joined until some reach their time-out of %s", apply.DurationText(apply.Micros(k.Config.GateTimeout)))
	}
	text := "what waits is of different runs, and the gate has no time-out: cancel some"
	if length := sufficientLength(k); length > 0 {
		text += fmt.Sprintf(", or raise max_length of its queue to at least %d", length)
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
