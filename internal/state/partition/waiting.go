package partition

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/calls"
	"github.com/elasticcode/flow/internal/state/partition/ratelimits"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/processor"
	"github.com/elasticcode/flow/internal/state/partition/state/slot"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/internal/state/partition/state/stateindex"
	"github.com/elasticcode/flow/internal/state/partition/state/workflow"
	"github.com/elasticcode/flow/internal/state/queueroute"
	"github.com/elasticcode/flow/messages"
)

// SocketPaused is the cause for which the calls of a paused socket wait.
const SocketPaused = "socket_paused"

// waits words what calls wait for. It reads each socket and processor once, so
// that a page of calls is worded quickly.
type waits struct {
	view       kv.View
	now        int64
	sockets    map[string]*socket.Socket
	processors map[string]*processor.Processor
	idle       map[idleKey]string        // why no slot runs a processor
	diskHold   *bool                     // nil until it is read
	limited    map[string][]*call.Record // see limitedAttempts
}

func newWaits(view kv.View, now int64) *waits {
	return &waits{view, now, map[string]*socket.Socket{}, map[string]*processor.Processor{}, map[idleKey]string{}, nil, nil}
}

// explain says in the call what it waits for; nothing, once it has ended.
func (w *waits) explain(rec *call.Record) {
	if stateindex.Of(rec.State) != stateindex.Open {
		return
	}
	why := w.why(rec)
	rec.Waiting, rec.Cause = why.Text, why.Cause
	if rec.State == messages.CallState_RUNNING {
		if k := w.socket(rec.Socket); k != nil {
			retries, _ := calls.Policy(w.processor(k.Config.Processor).Config, k, rec)
			rec.MaxRetries = int32(retries)
		}
	}
	if rec.State == messages.CallState_QUEUED && rec.Kind == messages.FunctionKind_FUNCTION_PLAIN && rec.Attempt == 0 && rec.Step == nil {
		// A call may get its kind only when it is leased. A reader must know earlier whether it has items.
		if k := w.socket(rec.Socket); k != nil && k.Config.Kind == messages.FunctionKind_FUNCTION_GENERATOR {
			rec.Kind = k.Config.Kind
		}
	}
	if rec.Resumes() && rec.Finished == 0 {
		rec.Awaits = w.awaited(rec)
	}
}

// why says what a call waits for; nothing, once it has ended.
func (w *waits) why(rec *call.Record) *messages.Explanation {
	switch rec.State {
	case messages.CallState_QUEUED:
		if rec.Socket == messages.WorkflowSocket {
			return w.workflow(rec)
		}
		if rec.Answered() {
			return w.answered(rec)
		}
		if rec.Held != messages.Hold_HOLD_NONE && rec.Held != messages.Hold_HOLD_VERSION && rec.Held != messages.Hold_HOLD_LIMIT {
			return w.held(rec)
		}
		if k := w.socket(rec.Socket); k != nil {
			return w.queued(k, rec)
		}
	case messages.CallState_RUNNING:
		return w.running(rec)
	}
	return &messages.Explanation{}
}

// answered says which workflow a call waits for.
func (w *waits) answered(rec *call.Record) *messages.Explanation {
	id := messages.CallIDFrom(rec.Workflow)
	why := &messages.Explanation{Since: waitsSince(rec), Behind: id.String()}
	if place, ok := call.Find(w.view, id); ok {
		if workflow.Known(w.view, place.Seq) && workflow.Paused(w.view, place.Seq) {
			return because(why, Paused, "workflow %s is paused", id)
		}
		if round := call.At(w.view, place).Step.GetLoop().GetRound(); round > 1 {
			return because(why, Running, "loop is in round %d: workflow %s", round, id)
		}
	}
	return because(why, Running, "the function returned workflow %s", id)
}

// workflow says how a workflow stands, and fills in which events it waits for.
func (w *waits) workflow(rec *call.Record) *messages.Explanation {
	state, why := workflow.Load(w.view, rec.Seq), &messages.Explanation{Since: rec.Received}
	steps := fmt.Sprintf("%d steps ended, %d running", state.Ended, state.Begun-state.Ended)
	if state.Ended == 1 {
		steps = strings.Replace(steps, "steps", "step", 1)
	}
	var names []string
	for _, e := range workflow.Awaits(w.view, rec.Seq) {
		if rec.Awaits = append(rec.Awaits, e.Awaited); !slices.Contains(names, e.Event) {
			names = append(names, e.Event)
		}
	}
	switch {
	case state.Paused != 0:
		why.Since = state.Paused
		return because(why, Paused, "paused; %s", steps)
	case len(names) > 0:
		return because(why, Awaiting, "waiting for an answer to %s; %s", strings.Join(names[:min(3, len(names))], ", "), steps)
	}
	return because(why, Running, "%s", steps)
}

func (w *waits) queued(k *socket.Socket, rec *call.Record) *messages.Explanation {
	p := w.processor(k.Config.Processor)
	why := &messages.Explanation{Since: waitsSince(rec)}
	if rec.MethodMissing {
		return because(why, Stalled, "stalled: %s", rec.Stalled)
	}
	if k.Config.Processor == "" {
		return because(why, NoWorker, "the partition has not received the socket's configuration yet")
	}
	switch status := p.Config.GetStatus(); status {
	case processor.Running, "starting": // new code that has not passed its review
	case "failed":
		return because(why, BuildFailed, "processor failed: %s", p.Config.Message)
	case "":
		return because(why, NoWorker, noWorker) // it is not known here yet, or not any more
	default:
		return because(why, status, "the processor is %s", status) // paused, stopped
	}
	if k.Paused() && !rec.Resumes() {
		return because(why, SocketPaused, "socket %s is paused", k.Config.Name)
	}
	if rec.RetryAt != 0 {
		why.Until, why.Attempt = rec.RetryAt, rec.Attempt+1
		if rec.SnoozedIn(rec.Attempt) {
			return because(why, Snoozed, "snoozed; continues in %s", apply.DurationText(rec.RetryAt-w.now))
		}
		return because(why, Retry, "retry in %s", apply.DurationText(rec.RetryAt-w.now))
	}
	if w.inDiskHold() {
		return because(why, DiskFull, "disk full: no call starts until the servers have free space; run flowcli doctor")
	}
	if rec.Keyed() && !rec.Permit && w.keyBlocks(k, rec, why) {
		return why
	}
	if plug := k.HeldBack(); plug != nil && !rec.Resumes() && !apply.IsExempt(w.view, k, messages.CallIDFrom(rec.Tracking)) {
		why.Plug, why.Target = plug.Name, plug.TargetName
		return because(why, Blocked, "backpressure: socket %s, the target of plug %s, is full", plug.TargetName, plug.Name)
	}
	if w.limitBlocks(rec, why) {
		return why
	}
	route := queueroute.Of(p.Config.Routing, k.Config.Name, k.Config.Function)
	switch version := cmp.Or(rec.NeededVersion, calls.VersionOf(w.view, p, k, rec)); {
	case route != nil && route.Version == "" && version == "" && route.Name == "":
		return because(why, NoWorker, "no node has --beat")
	case route != nil && route.Version == "" && version == "":
		return because(why, NoWorker, "no node runs the queue %s; start one with: flow-node worker -Q %s", route.Name, route.Name)
	case route != nil && version != "" && !p.RouteRuns(route, version, k.Config.Function):
		return because(why, Version, "only version %s has a node for the queue %s, and it lacks the function %s", version, route.Name, k.Config.Function)
	case p.HasNode(version):
		return because(why, Version, "waiting for a free slot of version %s", version)
	case !p.Lacks(k.Config.Function):
	case version != "":
		return because(why, Version, "no node runs %s, and the current version %s lacks the function %s", calls.CodeName(version), p.Config.Commit, k.Config.Function)
	default:
		return because(why, Version, "the current version %s lacks the function %s; deploy a version that has it, or cancel the call", p.Config.Commit, k.Config.Function)
	}
	need := idleKey{p.ID, k.Config.Alone}
	reason, known := w.idle[need]
	if !known {
		reason = w.noWorker(p, need.alone)
		w.idle[need] = reason
	}
	switch {
	case reason == noWorker:
		return because(why, NoWorker, "%s", reason)
	case reason == noCPU:
		return because(why, NoCPU, "%s", reason)
	case strings.HasPrefix(reason, Starting):
		return because(why, Starting, "%s", reason)
	case reason != "":
		return because(why, Building, "%s", reason)
	}
	if reason, until := ratelimits.RateLimited(k, p); reason != "" && !rec.Resumes() {
		why.Until = until
		return because(why, RateLimited, "%s", reason)
	}
	if k.Config.Ordered && k.Holder.Seq != 0 && k.Holder.Seq != rec.Seq {
		if first, ok := call.Get(w.view, k.Holder.Seq); ok {
			why.Behind = first.ID().String()
		}
		return because(why, Ordered, "behind another call of an ordered socket")
	}
	return because(why, Turn, "behind other calls")
}

const (
	noWorker = "no worker"
	noCPU    = "no free CPU"
)

// idleKey identifies the slots that can run a call.
type idleKey struct {
	processor string
	alone     bool
}

// noWorker says why no slot runs the processor's commit, if none does.
func (w *waits) noWorker(p *processor.Processor, alone bool) string {
	there := false
	for _, index := range p.Credits.Indexes() {
		name, _ := slot.Named(w.view, p.ID, index)
		if l, ok := slot.Load(w.view, name); ok && !l.Beat && l.Commit == p.Config.Commit && p.Credits.Suits(index, alone) {
			if there = true; l.Window > 0 {
				return ""
			}
		}
	}
	if p.Config.Message != "" {
		return p.Config.Message // e.g. building environment
	}
	if there && p.Config.Concurrency > 0 {
		return noCPU // its slots have handed calls back, and wait for one
	}
	return noWorker
}

func (w *waits) running(rec *call.Record) *messages.Explanation {
	why := &messages.Explanation{Since: waitsSince(rec), Node: rec.Node, Attempt: rec.Attempt}
	l, ok := slot.Load(w.view, slot.Name{Session: rec.Session, Slot: rec.Slot})
	if ok && !l.IsWide() && len(l.Leases) > 0 && l.Leases[0].Seq != cmp.Or(rec.BatchSeq, rec.Seq) {
		why.Behind = l.Leases[0].Call.String()
		return because(why, Leased, "behind another call on node %s", rec.Node)
	}
	return because(why, Running, "running on node %s, attempt %d", rec.Node, rec.Attempt)
}

// waitsSince is when a call began to wait, or to run: its latest event.
func waitsSince(rec *call.Record) int64 {
	if n := len(rec.Events); n > 0 {
		return rec.Events[n-1].Time
	}
	return rec.Received
}

func because(why *messages.Explanation, cause, format string, args ...any) *messages.Explanation {
	why.Cause, why.Text = cause, fmt.Sprintf(format, args...)
	return why
}

func (w *waits) socket(id string) *socket.Socket {
	if k, ok := w.sockets[id]; ok {
		return k
	}
	k, _ := socket.Load(w.view, id, nil)
	w.sockets[id] = k
	return k
}

func (w *waits) processor(id string) *processor.Processor {
	p, ok := w.processors[id]
	if !ok {
		p = processor.Load(w.view, id, nil)
		w.processors[id] = p
	}
	return p
}
