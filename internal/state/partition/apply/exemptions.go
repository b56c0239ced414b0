package apply

import (
	"slices"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/state/exempt"
	"github.com/elasticcode/flow/internal/state/partition/state/gate"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/messages"
)

// A gate that joins by run would deadlock if all its inputs were full of different runs. So a full input
// exempts from its backpressure the runs that it lacks and that wait at another input. A source with no
// call of an exempt run forwards the exemption to the sockets that it blocks itself. An exemption
// ends when the missing message arrives, so an input exceeds its limit only by what the others hold
// and by the calls in flight.
//
// A gate that joins oldest first would deadlock if a full input blocked the fallback or retry that replaces its
// oldest placeholder. So it exempts that placeholder's run, and can exceed its limit by the rest of that run.

// maxExemptions limits the runs in one message to another partition.
const maxExemptions = 1024

// review lists the runs for which a socket's exemptions may have changed during a command.
type review struct {
	socket *socket.Socket
	runs   []messages.CallID
	all    bool
}

// reviewOf returns a socket's review, or nil if the socket grants no exemptions.
func (ctx *Context) reviewOf(k *socket.Socket) *review {
	if !k.Full && len(k.Stuffed) == 0 || ctx.Partition.Level < messages.LevelExemptRuns {
		return nil
	}
	if i := slices.IndexFunc(ctx.reviews, func(r *review) bool { return r.socket == k }); i >= 0 {
		return ctx.reviews[i]
	}
	r := &review{socket: k}
	ctx.reviews = append(ctx.reviews, r)
	return r
}

// ReviewRun notes that what a socket holds of a run has changed.
func (ctx *Context) ReviewRun(k *socket.Socket, run messages.CallID) {
	if r := ctx.reviewOf(k); r != nil {
		r.runs = append(r.runs, run)
	}
}

// ReviewAllRuns notes that any of a socket's exemptions may have changed.
func (ctx *Context) ReviewAllRuns(k *socket.Socket) {
	if r := ctx.reviewOf(k); r != nil {
		r.all = true
	}
}

// UpdateExemptions grants and revokes exemptions for the sockets under review.
func (ctx *Context) UpdateExemptions() {
	for len(ctx.reviews) > 0 {
		r := ctx.reviews[0]
		ctx.reviews = ctx.reviews[1:]
		for _, shards := range BySocket(Throttled(r.socket, r.socket.Config)) {
			ctx.updateGrants(r, shards)
		}
	}
}

// BySocket groups a result of Throttled. A socket has one source for each of its shards.
func BySocket(sources []Source) (groups [][]Source) {
	for i, from := range sources {
		if i == 0 || from.Socket != sources[i-1].Socket {
			groups = append(groups, nil)
		}
		groups[len(groups)-1] = append(groups[len(groups)-1], from)
	}
	return groups
}

func (ctx *Context) updateGrants(r *review, shards []Source) {
	source := shards[0].Socket
	k, granted := r.socket, exempt.Granted(r.socket.Number, source)
	rule, runs := newExemptionRule(ctx.Tx, k, source), r.runs
	if r.all {
		runs = append(granted.Runs(ctx.Tx), rule.candidates()...)
	}
	var grant, revoke [][]byte
	for _, run := range runs {
		due := rule.exempts(run)
		if due == granted.Has(ctx.Tx, run) {
			continue
		}
		if granted.Put(ctx.Tx, run, due); due {
			grant = append(grant, run.Bytes())
		} else {
			revoke = append(revoke, run.Bytes())
		}
	}
	for len(grant)+len(revoke) > 0 {
		g, v := min(len(grant), ctx.Cap(maxExemptions)), min(len(revoke), ctx.Cap(maxExemptions))
		m := &messages.Throttle{Target: k.ID, Sources: []string{source}, Full: true, Exempt: grant[:g], NoLongerExempt: revoke[:v]}
		grant, revoke = grant[g:], revoke[v:]
		for _, from := range shards {
			if from.Partition == ctx.Group {
				ctx.ReceiveExemptions(source, m)
			} else {
				ctx.sendThrottle(from.Partition, m)
			}
		}
	}
}

// forgetGrants deletes a target's record of the exemptions that it granted to a source.
func (ctx *Context) forgetGrants(k *socket.Socket, source string) {
	granted := exempt.Granted(k.Number, source)
	for _, run := range granted.Runs(ctx.Tx) {
		granted.Put(ctx.Tx, run, false)
	}
}

// exemptionRule decides which runs a target exempts at one source.
type exemptionRule struct {
	view   kv.View
	target *socket.Socket
	feeds  bool         // a plug leads from the source to the target; a queue has none
	inputs []gate.Input // of the target's gate
	fed    []gate.Input // those that the source feeds
}

func newExemptionRule(view kv.View, k *socket.Socket, source string) exemptionRule {
	r := exemptionRule{view: view, target: k, inputs: gate.Inputs(k.Config)}
	for _, p := range k.Config.Incoming {
		if p.Source != source {
			continue
		}
		r.feeds = true
		if in, ok := gate.ForPlug(k.Config, r.inputs, p.Plug, p.Argument); ok {
			r.fed = append(r.fed, in)
		}
	}
	return r
}

func (r exemptionRule) exempts(run messages.CallID) bool {
	forwards := r.feeds && lacksExemptRun(r.view, r.target, run)
	if len(r.inputs) == 0 {
		return forwards
	}
	lacks := func(in gate.Input) bool { return gate.Lacks(r.view, r.target.Number, in, run) }
	return slices.ContainsFunc(r.fed, func(in gate.Input) bool {
		waits := slices.ContainsFunc(r.partners(in), func(other gate.Input) bool { return !lacks(other) })
		return (forwards || waits) && lacks(in) || slices.Contains(r.awaited(in), run)
	})
}

// awaited returns the run of a full input's oldest placeholder, if it has one.
func (r exemptionRule) awaited(in gate.Input) []messages.CallID {
	if slices.Contains(r.target.Stuffed, in.Key) {
		if run, ok := gate.AwaitedRun(r.view, r.target.Number, in.Key); ok {
			return []messages.CallID{run}
		}
	}
	return nil
}

// partners returns the other non-empty inputs that a full input is joined with by run.
func (r exemptionRule) partners(in gate.Input) (all []gate.Input) {
	if in.Run == 0 || !slices.Contains(r.target.Stuffed, in.Key) {
		return nil
	}
	for _, other := range r.inputs {
		if other.Run == in.Run && other.Key != in.Key && r.target.Gate.Of(other.Key) > 0 {
			all = append(all, other)
		}
	}
	return all
}

// candidates returns a superset of the exempt runs.
func (r exemptionRule) candidates() (runs []messages.CallID) {
	if slices.ContainsFunc(r.fed, func(in gate.Input) bool { return len(r.partners(in)) > 0 }) {
		runs = gate.Runs(r.view, r.target.Number)
	}
	for _, in := range r.fed {
		runs = append(runs, r.awaited(in)...)
	}
	for _, target := range r.target.Blocked {
		runs = append(runs, exempt.Received(r.target.Number, target).Runs(r.view)...)
	}
	return runs
}

// IsExempt reports whether a target of a socket has exempted a run from backpressure.
func IsExempt(view kv.View, k *socket.Socket, run messages.CallID) bool {
	return slices.ContainsFunc(k.Blocked, func(target string) bool { return exempt.Received(k.Number, target).Has(view, run) })
}

// lacksExemptRun reports whether a run is exempt at a socket whose mailbox has no call of it.
func lacksExemptRun(view kv.View, k *socket.Socket, run messages.CallID) bool {
	if !IsExempt(view, k, run) {
		return false
	}
	_, pending := exempt.Cursor(view, k.Number, run)
	return !pending
}

// ReceiveExemptions applies the exemptions that a target has granted to a source or revoked.
func (ctx *Context) ReceiveExemptions(source string, m *messages.Throttle) {
	k, ok := ctx.Socket(source)
	if !ok || !slices.Contains(k.Blocked, m.Target) {
		return
	}
	for _, id := range m.Exempt {
		run := messages.CallIDFrom(id)
		if !IsExempt(ctx.Tx, k, run) {
			ctx.markPending(k, run, 0)
		}
		exempt.Received(k.Number, m.Target).Put(ctx.Tx, run, true)
	}
	for _, id := range m.NoLongerExempt {
		ctx.dropExemption(k, m.Target, messages.CallIDFrom(id))
	}
	ctx.Settle(k)
}

func (ctx *Context) dropExemptions(k *socket.Socket, target string) {
	for _, run := range exempt.Received(k.Number, target).Runs(ctx.Tx) {
		ctx.dropExemption(k, target, run)
	}
}

func (ctx *Context) dropExemption(k *socket.Socket, target string, run messages.CallID) {
	if exempt.Received(k.Number, target).Put(ctx.Tx, run, false); !IsExempt(ctx.Tx, k, run) {
		ctx.ClearPending(k, run)
	}
}

// NoteQueued notes that calls of a run have entered a mailbox, the first of them at seq. The caller
// settles the socket.
func (ctx *Context) NoteQueued(k *socket.Socket, run messages.CallID, seq uint64) {
	if IsExempt(ctx.Tx, k, run) {
		ctx.markPending(k, run, seq)
	}
}

// NoteQueuedRoots is NoteQueued for calls with consecutive ids, each of which starts a run.
func (ctx *Context) NoteQueuedRoots(k *socket.Socket, first, last messages.CallID, seq uint64) {
	for _, target := range k.Blocked {
		for _, run := range exempt.Received(k.Number, target).Between(ctx.Tx, first, last) {
			ctx.markPending(k, run, seq)
		}
	}
}

func (ctx *Context) markPending(k *socket.Socket, run messages.CallID, seq uint64) {
	if cursor, pending := exempt.Cursor(ctx.Tx, k.Number, run); pending {
		seq = min(seq, cursor)
	} else {
		k.Pending++
		ctx.ReviewRun(k, run)
	}
	exempt.SetCursor(ctx.Tx, k.Number, run, seq)
}

// ClearPending notes that a socket has no exempt call of a run. The caller settles the socket.
func (ctx *Context) ClearPending(k *socket.Socket, run messages.CallID) {
	if _, pending := exempt.Cursor(ctx.Tx, k.Number, run); pending {
		exempt.DropCursor(ctx.Tx, k.Number, run)
		k.Pending--
	}
	ctx.ReviewRun(k, run)
}

// RecheckExemptRuns makes a socket search again for the calls of all its exempt runs. The caller
// settles the socket.
func (ctx *Context) RecheckExemptRuns(k *socket.Socket) {
	for _, target := range k.Blocked {
		for _, run := range exempt.Received(k.Number, target).Runs(ctx.Tx) {
			ctx.markPending(k, run, 0)
		}
	}
}
