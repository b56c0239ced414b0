package durable

import (
	"fmt"
	"math"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/calls"
	"github.com/elasticcode/flow/internal/state/partition/plugs"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/journal"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/internal/state/partition/tags"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/stable"
)

// A step is a child whose code is a closure of its parent. It is a call of an internal socket, so the
// keys, rate limit and plugs of the parent's socket do not apply to it.

// StepConfig returns the configuration of the internal socket for a durable function's steps.
func StepConfig(c *messages.ConfigureSocket) *messages.ConfigureSocket {
	return &messages.ConfigureSocket{Socket: messages.StepSocket(c.Socket), Name: c.Name, Processor: c.Processor, Function: c.Function,
		Kind: messages.FunctionKind_FUNCTION_STEP, Retention: c.Retention, Alone: c.Alone, SharedLimit: c.SharedLimit, Cost: c.Cost, AfterRetries: c.AfterRetries}
}

// OpenStepSocket returns the socket for a function's steps, and opens it if necessary. It stays open until
// the function's socket is removed.
func OpenStepSocket(ctx *apply.Context, k *socket.Socket) *socket.Socket {
	id := messages.StepSocket(k.ID)
	steps, ok := ctx.Socket(id)
	if !ok {
		steps = ctx.NewSocket(id)
	} else if steps.Stage == socket.Open {
		return steps
	}
	if !ok || steps.Stage == socket.Removed {
		steps.Config = StepConfig(k.Config)
		ctx.Processor(k.Config.Processor).Sockets++
	}
	steps.Stage = socket.Open
	steps.SaveConfig(ctx.Tx)
	return steps
}

// asCall converts the request for a step into the request for its call, and the closure that the call
// runs. It returns any other request unchanged.
func asCall(ctx *apply.Context, k *socket.Socket, rec *call.Record, h *journal.Head, r *messages.Request) (*messages.Request, *messages.Closure) {
	if r.Kind != messages.RequestKind_REQUEST_STEP || r.Rejected != nil || h.Version < 2 {
		return r, nil
	}
	converted := &messages.Request{Number: r.Number, Target: k.Config.Name, Digest: r.Digest, Ordinal: r.Ordinal, Awaited: r.Awaited,
		Policy: r.Policy, RunTags: r.RunTags, Socket: OpenStepSocket(ctx, k).ID, Partition: uint32(ctx.Group)}
	closure := &messages.Closure{Name: call.Cut(r.Target, messages.MaxStepName), Turn: h.Turns + 1, Tag: rec.Attempt, SharedLimit: stepLimit(ctx, r)}
	if ctx.Partition.Level >= messages.LevelRunTags {
		closure.Tags = tags.OfStep(rec.Call, r.RunTags)
	}
	if ctx.Partition.Level >= messages.Level070 {
		closure.NoLimit, closure.Estimate = r.NoLimit, r.Estimate
	}
	return converted, closure
}

// undeclaredLimit returns why a turn cannot be committed if one of its steps names an unknown shared
// limit, or else "". The turn then runs again after an upgrade, which can correct the name.
func undeclaredLimit(ctx *apply.Context, k *socket.Socket, c *messages.Changes) string {
	for _, r := range c.GetRequests() {
		if name := stepLimit(ctx, r); name != "" && ctx.Limit(k.Config.Processor, name) == nil {
			return stable.Sprintf("step %.80s: shared limit %.80q is not declared; declare it outside any function, deploy, and upgrade this call", r.Target, name)
		}
	}
	return ""
}

// stepLimit returns the shared limit that a request names. Older replicas ignore the field.
func stepLimit(ctx *apply.Context, r *messages.Request) string {
	if r.Kind != messages.RequestKind_REQUEST_STEP || ctx.Partition.Level < messages.LevelSharedLimits {
		return ""
	}
	return r.SharedLimit
}

// addStep adds to a step's start what a worker needs to rebuild the closure, and returns the commit to
// run. That is the parent's, which an upgrade can change. parent is nil if its round is over. The start
// then gets no turn, and the slot reports a stall. The same happens if the parent must move to the served
// code first.
func addStep(view kv.View, level uint32, rec, parent *call.Record, h *journal.Head, start *messages.Start, served string, warm bool) (commit string) {
	if parent == nil {
		return rec.Step.Commit
	}
	if stepMayCross(view, start.Processor, h, served) {
		return h.Pin
	}
	closure := rec.Step.Closure
	t := newTurnStart(level, h)
	t.Turn, t.Tag = &messages.Turn{Number: closure.Turn + 1}, closure.Tag
	t.Step = &messages.StepStart{Parent: parent.Id, Kind: parent.Kind, Request: rec.Step.Request, Name: closure.Name}
	if !warm {
		t.History = shortHistory(view, h, closure.Turn)
	}
	if start.Turn, start.Arguments = t, h.Arguments(view); start.Arguments == nil {
		start.Arguments = call.Arguments(view, parent)
	}
	calls.AddActor(view, start, parent)
	tags.AddToStep(view, start, rec.Call, parent.Call)
	return h.Pin
}

// StallStep holds a step whose closure cannot be rebuilt, and stalls its parent. If the parent has a
// turn or an upgrade in progress, the step is tried again after that instead.
func (Journals) StallStep(ctx *apply.Context, k *socket.Socket, rec *call.Record, reason string) {
	_, h, ok := journal.ParentOfStep(ctx.Tx, rec)
	if !ok {
		rec.Note(ctx.Now, call.Cancelled, "the durable function no longer waits for this step")
		calls.Terminate(ctx, k, rec, messages.CallState_CANCELLED, plugs.Ending{})
		return
	}
	reason = call.Cut(fmt.Sprintf("step %s: %s", rec.Step.Closure.Name, reason), maxReason)
	rec.Note(ctx.Now, call.Stalled, reason)
	calls.HoldStalled(ctx, k, rec)
	h.StalledSteps = true
	h.Save(ctx.Tx)
	if parent := calls.Load(ctx, h.Seq); parent.State != messages.CallState_RUNNING && !h.Upgrading && parent.Stalled == "" {
		stallParent(ctx, parent, h, rec.Commit, reason)
	}
}

// retrySteps queues the steps that StallStep has held. The caller writes the head.
func retrySteps(ctx *apply.Context, h *journal.Head) {
	if !h.StalledSteps {
		return
	}
	h.StalledSteps = false
	open := h.Children(ctx.Tx, 0, math.MaxInt)
	ctx.Later(func() {
		for _, child := range open {
			if place, ok := call.Find(ctx.Tx, child.ID); ok {
				calls.ReleaseStep(ctx, place.Seq)
			}
		}
	})
}
