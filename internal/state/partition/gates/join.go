package gates

import (
	"slices"

	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/calls"
	"github.com/elasticcode/flow/internal/state/partition/lineage"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/gate"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/internal/state/partition/state/timer"
	"github.com/elasticcode/flow/internal/state/partition/tags"
	"github.com/elasticcode/flow/internal/state/partition/values"
	"github.com/elasticcode/flow/internal/state/storedtext"
	"github.com/elasticcode/flow/messages"
)

// join creates a call if every input of a gate has a matching arrival. last is the newest arrival,
// or nil. A set with a placeholder stalls the gate, unless it was given up. join reports whether a set has
// left the gate.
func join(ctx *apply.Context, k *socket.Socket, last *messages.Arrival) bool {
	inputs := gate.Inputs(k.Config)
	seqs, missing := k.Gate.Match(ctx.Tx, k.Number, inputs, last)
	if len(missing) > 0 || len(inputs) == 0 {
		return false
	}
	set := make([]*messages.Arrival, len(seqs))
	for i, seq := range seqs {
		set[i] = gate.Get(ctx.Tx, seq)
	}
	switch {
	case !slices.ContainsFunc(set, isPlaceholder):
		makeCall(ctx, k, inputs, set)
	case isGivenUp(set):
		dropSet(ctx, k, set, "dropped")
	default:
		return false
	}
	return true
}

// makeCall creates a call from one arrival per input.
func makeCall(ctx *apply.Context, k *socket.Socket, inputs []gate.Input, arrivals []*messages.Arrival) {
	hops, written := uint32(0), ctx.Now
	for _, a := range arrivals {
		hops, written = max(hops, a.Hops), min(written, lineage.ValueWritten(a))
	}
	latest := gate.Latest(inputs, arrivals)
	id := messages.DeriveCallID(messages.CallIDFrom(latest.Id).String(), "gate", 0, ctx.Group)
	args := gate.Arguments(inputs, arrivals)
	values.MoveLarge(ctx, args)
	e := asEnqueue(latest, id.Bytes(), args)
	e.RunTags, e.Replaces = tags.Agreed(arrivals), replacedBy(ctx, k, inputs, arrivals)
	rec := calls.Accept(ctx, k, id, e, call.Size(args))
	rec.Hops, rec.Plug = hops, latest.PlugName
	if ctx.Partition.Level >= messages.Level080 {
		rec.Written = written
	}
	for _, a := range arrivals {
		if len(a.Parent) > 0 {
			rec.Parents = append(rec.Parents, a.Parent)
		}
		rec.Arrivals = append(rec.Arrivals, a.Id)
		withdrawArrival(ctx, k, a)
		values.DropNames(ctx, gate.References(a)) // the call holds the references now
		a.State, a.Joined, a.Ended, a.Expires, a.Value = messages.ArrivalState_ARRIVAL_CONSUMED, id.Bytes(), ctx.Now, 0, nil
		gate.Save(ctx.Tx, a)
	}
	if f := mismatch(ctx, inputs, arrivals); f != nil {
		rec.State = messages.CallState_QUEUED
		ctx.Enter(k, rec.State, rec.Size)
		calls.Fail(ctx, k, rec, f)
		return
	}
	calls.Wait(ctx, k, rec)
}

// Reconcile updates a gate after its socket is configured. Arrivals for removed inputs become dead
// letters, and complete sets become calls. It handles up to budget of them, sets a timer to
// continue, and returns the number handled.
func Reconcile(ctx *apply.Context, k *socket.Socket, budget int) (done int) {
	if len(k.Gate) == 0 {
		return 1
	}
	done = evict(ctx, k, budget)
	done += evictPlaceholders(ctx, k, budget-done)
	if inputs := Inputs(k); slices.ContainsFunc(inputs, JoinedByRun) {
		done += joinRuns(ctx, k, inputs, budget-done)
	} else {
		for done < budget && join(ctx, k, nil) {
			done++
		}
	}
	if done >= budget {
		ctx.SetTimer(timer.Timer{At: ctx.Now, Kind: timer.Tend, Target: timer.Seq(uint64(k.Number))})
	}
	ctx.Settle(k)
	return max(1, done)
}

// Inputs returns the inputs of a gate. A socket that is being deleted has none.
func Inputs(k *socket.Socket) []gate.Input {
	if k.Stage != socket.Open {
		return nil
	}
	return gate.Inputs(k.Config)
}

// evict turns arrivals for removed inputs into dead letters.
func evict(ctx *apply.Context, k *socket.Socket, budget int) (done int) {
	inputs := Inputs(k)
	reason := evictionReason(ctx, k, inputs)
	for _, held := range slices.Clone(k.Gate) {
		if slices.ContainsFunc(inputs, func(in gate.Input) bool { return in.Key == held.Key }) {
			continue
		}
		for _, seq := range waiting(ctx, k, held.Key, budget-done) {
			discard(ctx, k, gate.Get(ctx.Tx, seq), reason)
			done++
		}
	}
	return done
}

// evictionReason returns the dead-letter reason for an evicted arrival.
func evictionReason(ctx *apply.Context, k *socket.Socket, inputs []gate.Input) string {
	switch {
	case k.Stage != socket.Open:
		return storedtext.TargetDeleting.At(ctx.Partition.Level, k.Config.Name)
	case len(inputs) == 0:
		return storedtext.GateRemoved.At(ctx.Partition.Level, k.Config.Name)
	}
	return storedtext.InputRemoved.At(ctx.Partition.Level, k.Config.Name, gate.Shown(inputs))
}

// waiting returns the first arrivals that wait for an input.
func waiting(ctx *apply.Context, k *socket.Socket, input string, limit int) (seqs []uint64) {
	for seq := range k.Gate.Waiting(ctx.Tx, k.Number, input) {
		if len(seqs) >= limit {
			break
		}
		seqs = append(seqs, seq)
	}
	return seqs
}

// joinRuns creates the calls of all complete runs.
func joinRuns(ctx *apply.Context, k *socket.Socket, inputs []gate.Input, budget int) (done int) {
	first := inputs[slices.IndexFunc(inputs, JoinedByRun)]
	for _, seq := range waiting(ctx, k, first.Key, messages.MaxGate) {
		if done >= budget {
			break
		}
		a := gate.Get(ctx.Tx, seq)
		if a.State == messages.ArrivalState_ARRIVAL_WAITING && join(ctx, k, a) {
			done++
		}
	}
	return done
}

func JoinedByRun(in gate.Input) bool { return in.Run != 0 }
