package durable

import (
	"cmp"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/idempotency"
	"github.com/elasticcode/flow/internal/state/partition/retention"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/dead"
	"github.com/elasticcode/flow/internal/state/partition/state/inbox"
	"github.com/elasticcode/flow/internal/state/partition/state/journal"
	"github.com/elasticcode/flow/internal/state/partition/workflows"
	"github.com/elasticcode/flow/messages"
)

// A repair selects a call and changes it in one command, so that repeating it repeats no work. A rewind
// removes the requests that matched, and a failed call gets at most one rerun.

const opRepair = "repair"

// reasonCompensated is why a repair's rewind fails after its trial.
const reasonCompensated = "the call began to compensate after the repair was requested"

// A repair is the plan for one call.
type repair struct {
	*messages.RepairedCall
	rec        *call.Record
	head       *journal.Head
	cut        journal.Cut
	unresolved [][]byte
	repeated   bool // the command was applied before
}

// Repair rewinds an unfinished call, or reruns a failed one, if a step of it ran on some code.
func Repair(ctx *apply.Context, m *messages.RepairCall) (*messages.Reply, *messages.Error) {
	r, refusal := planRepair(ctx, m)
	switch {
	case refusal != nil:
		return nil, refusal
	case r.repeated:
	case r.Outcome == messages.CallRepair_CALL_REPAIR_REWOUND:
		r.rewind(ctx, m)
		return r.reply(), nil
	case r.Outcome == messages.CallRepair_CALL_REPAIR_RERUN:
		if refusal := r.rerun(ctx, m); refusal != nil {
			return nil, refusal
		}
		return r.reply(), nil
	}
	return ctx.Unchanged(r.reply()), nil
}

// WouldRepair returns the reply that a repair would get, without changing the state.
func WouldRepair(view kv.View, group messages.GroupID, now int64, m *messages.RepairCall) (*messages.Reply, error) {
	r, refusal := planRepair(apply.New(kv.NewOverlay(view), group, now, new(apply.Recent), nil), m)
	if refusal != nil {
		return nil, refusal
	}
	if r.Plan != nil {
		r.Plan.Answers = countAnswers(view, r.rec, r.head).events()
	}
	return r.reply(), nil
}

func (r *repair) reply() *messages.Reply {
	return &messages.Reply{Result: &messages.Reply_Call{Call: &messages.CallReply{Repair: r.RepairedCall, Unresolved: r.unresolved, Repeated: r.repeated}}}
}

func planRepair(ctx *apply.Context, m *messages.RepairCall) (*repair, *messages.Error) {
	id := messages.CallIDFrom(m.Call)
	place, ok := call.Find(ctx.Tx, id)
	if !ok {
		return nil, retention.Missing(ctx.Tx, opRepair, id)
	}
	rec, subject := call.At(ctx.Tx, place), "call "+id.String()
	h, begun := journal.Load(ctx.Tx, rec.Seq)
	r := &repair{RepairedCall: &messages.RepairedCall{Id: id.String(), Socket: rec.Name}, rec: rec, head: h}
	switch {
	case m.Step == "" || m.Code == "" && !m.Failed || m.Key == "" || max(len(m.Step), len(m.Code), len(m.From), len(m.Key)) > maxText:
		return nil, messages.Errorf(messages.Invalid, opRepair, subject, "the step, the code and the key must each have 1 to %d bytes", maxText)
	case !rec.Kind.Durable():
		return nil, messages.Errorf(messages.Invalid, opRepair, subject, "only a call of a durable function can be repaired")
	case !begun || h.Dropping || m.Failed && rec.State != messages.CallState_FAILED:
		return r, nil
	case h.Rewind.Key == m.Key && (h.Rewinding() || h.Rewind.Done):
		r.Outcome, r.Plan, r.repeated = messages.CallRepair_CALL_REPAIR_REWOUND, h.Rewind.Plan(), true
		return r, nil
	case h.Size > maxRerunBytes:
		return nil, messages.Errorf(messages.Invalid, opRepair, subject, "the call's journal (recorded history) is too large: %d MiB (limit %d MiB)", h.Size>>20, maxRerunBytes>>20)
	}
	if refusal := r.decide(ctx, m, subject); refusal != nil {
		return nil, refusal
	}
	return r, nil
}

// decide sets the outcome and the cut.
func (r *repair) decide(ctx *apply.Context, m *messages.RepairCall, subject string) *messages.Error {
	h, ran := r.head, findRun(ctx, r.head, m)
	r.Codes, r.unresolved, r.cut = ran.codes, ran.unresolved, cutAt(ctx.Tx, h, ran.turn)
	if m.From != "" {
		r.cut = findCut(ctx.Tx, h, m.From)
	}
	rerun, hasRerun := rerunOf(ctx, r.rec, h)
	switch {
	case ran.turn == 0 && ran.unknown == 0:
		if !h.Over && selects(m, h.Pin) && !r.isCurrent(ctx, m) {
			r.Outcome = messages.CallRepair_CALL_REPAIR_PINNED
		}
	case hasRerun:
		r.Outcome, r.Rerun = messages.CallRepair_CALL_REPAIR_HAS_RERUN, rerun.String()
		if copied, ok := headOf(ctx, rerun); ok && copied.Rewind.Key == m.Key || h.RelayedRepair == m.Key {
			r.Outcome, r.Plan, r.repeated = messages.CallRepair_CALL_REPAIR_RERUN, r.cut.Plan(), true
		}
	case ran.turn == 0 || ran.unknown != 0 && ran.unknown < r.cut.Turn:
		r.Outcome = messages.CallRepair_CALL_REPAIR_UNKNOWN
	case h.Over && (r.rec.State != messages.CallState_FAILED || h.Cancel != 0) || cancelledAfter(ctx.Tx, h, r.cut):
		r.Outcome = messages.CallRepair_CALL_REPAIR_ENDED
	case h.Over && r.rec.Step != nil:
		r.Outcome = messages.CallRepair_CALL_REPAIR_CHILD
	case !h.Over && r.isCurrent(ctx, m):
		r.Outcome = messages.CallRepair_CALL_REPAIR_CURRENT
	case r.cut.Turn == 0 || r.cut.Turn > ran.turn:
		return messages.Errorf(messages.Invalid, opRepair, subject, "the call did not request %s before %s, so the repair would keep the bad result", m.From, m.Step)
	default:
		return r.checkChange(ctx, m, subject)
	}
	return nil
}

// checkChange sets the outcome of a call that matches.
func (r *repair) checkChange(ctx *apply.Context, m *messages.RepairCall, subject string) *messages.Error {
	h := r.head
	if first := keptChild(ctx.Tx, h, r.cut); first != nil && !m.AllowCompensated && compensated(ctx.Tx, h, r.cut) {
		r.Outcome, r.From = messages.CallRepair_CALL_REPAIR_COMPENSATED, cmp.Or(first.Name, first.Target)
		return nil
	}
	if r.Plan = r.cut.Plan(); h.Over {
		r.Outcome, r.Rerun = messages.CallRepair_CALL_REPAIR_RERUN, r.rec.ID().Repaired().String()
		return checkRerun(r.rec, ctx.MustSocket(r.rec.Socket), h, &messages.RerunCall{FromTurn: r.cut.Turn}, subject)
	}
	if r.Outcome = messages.CallRepair_CALL_REPAIR_REWOUND; h.Upgrading && (!h.Rewinding() || h.Rewind.Turn != r.cut.Turn) {
		return otherUpgrade(opRepair, r.rec.ID())
	}
	return nil
}

// isCurrent reports whether a repeated request of the step would run on the selected code again.
func (r *repair) isCurrent(ctx *apply.Context, m *messages.RepairCall) bool {
	own := ctx.MustSocket(r.rec.Socket).Config.Processor
	if m.Processor != "" && m.Processor != own {
		return selects(m, m.Serving)
	}
	return selects(m, currentCode(ctx, ctx.Processor(own), r.rec).Commit)
}

// rerunOf returns the call that repeats an ended call, however it was started.
func rerunOf(ctx *apply.Context, rec *call.Record, h *journal.Head) (messages.CallID, bool) {
	if !h.Again.IsZero() {
		return h.Again, true
	}
	redriven := dead.RedrivenID(rec.ID(), ctx.Group) // a redrive with edited arguments copies no journal
	return redriven, h.Over && idempotency.Known(ctx, redriven)
}

func (r *repair) rewind(ctx *apply.Context, m *messages.RepairCall) {
	h := r.head
	if !h.Upgrading { // otherwise the request joins the pending rewind
		beginRewind(ctx, r.rec, h, cmp.Or(m.From, m.Step), r.cut, m.By)
		h.Rewind.Guarded = !m.AllowCompensated
	}
	h.Rewind.Key, h.Rewind.AskAgain = m.Key, h.Rewind.AskAgain || m.AskAgain
	settle(ctx, ctx.MustSocket(r.rec.Socket), r.rec, h)
}

// rerun starts the call to which the key of a failed call leads from now on. It has the original's
// content hash, so that it is a duplicate of the same requests.
func (r *repair) rerun(ctx *apply.Context, m *messages.RepairCall) *messages.Error {
	old := r.rec
	command := &messages.RerunCall{FromTurn: r.cut.Turn, AskAgain: m.AskAgain,
		Call: &messages.Enqueue{Id: old.ID().Repaired().Bytes(), Owner: old.Owner, Content: old.Content, Tracking: old.Tracking}}
	_, refusal := again(ctx, old, command, m)
	if refusal == nil {
		retention.DropLetter(ctx, dead.Letter{At: old.Finished, Kind: dead.Call, Seq: old.Seq})
	}
	return refusal
}

// copyUnread returns selected answers that a rerun's original never asked for. It omits those that are
// also in the original's journal, and the asks, whose senders have received a failure.
func copyUnread(ctx *apply.Context, old *call.Record, h *journal.Head, selected func(*messages.TurnInput) bool) (entries []*messages.CopiedEntry) {
	for _, in := range inbox.Of(old.Call).Oldest(ctx.Tx, maxRerunBytes) {
		if selected(in) && len(in.Ask) == 0 && !isRecorded(ctx.Tx, h, in) {
			entries = append(entries, &messages.CopiedEntry{Unread: in})
		}
	}
	return entries
}

// isRecorded reports whether an answer in a call's inbox is also in its journal.
func isRecorded(view kv.View, h *journal.Head, in *messages.TurnInput) bool {
	if in.Number == 0 || in.Number > h.Inputs {
		return false
	}
	recorded, _ := h.Input(view, in.Number)
	return proto.Equal(in, recorded)
}

// keptChild returns the first request for a child if it precedes a cut, or nil.
func keptChild(view kv.View, h *journal.Head, cut journal.Cut) *messages.Request {
	for n := uint32(1); n < cut.Turn; n++ {
		for _, r := range h.Decisions(view, n).Requests {
			if len(r.Call) > 0 && !r.Kind.Answers() {
				return r
			}
		}
	}
	return nil
}

// compensated reports whether a call made requests after something went wrong beyond a cut. Those may
// have undone the work of earlier children. A timeout looks like the end of a sleep, so a timer counts
// only if the call then failed with an error of its own.
func compensated(view kv.View, h *journal.Head, cut journal.Cut) bool {
	wrong, deadline := false, h.Decisions(view, cut.Turn).Deadline
	for n := cut.Turn + 1; n <= h.Turns; n++ {
		t, _ := h.Turn(view, n)
		timedOut := h.Over && h.Escaped == 0 && deadline != 0 && deadline <= t.Time
		wrong = wrong || timedOut || slices.ContainsFunc(t.Inputs, func(in *messages.TurnInput) bool { return in.Error != nil })
		if wrong && slices.ContainsFunc(t.Requests, submits) {
			return true
		}
		deadline = t.Deadline
	}
	return false
}

// latestRepair returns the call that receives the answers to a call: itself, or its rerun after a repair.
func latestRepair(ctx *apply.Context, id messages.CallID) (call.Place, bool) {
	place, ok := call.Find(ctx.Tx, id)
	if ctx.Partition.Level >= messages.LevelBulkRepair && (!ok || call.At(ctx.Tx, place).State == messages.CallState_FAILED) {
		return call.Find(ctx.Tx, retention.LatestRepair(ctx.Tx, id))
	}
	return place, ok
}

// answeredBefore reports whether a call, or a call that it repairs, has accepted an answer.
func answeredBefore(ctx *apply.Context, rec *call.Record, m *messages.Answer) bool {
	for !workflows.Repeated(ctx, inbox.Of(rec.Call), m) {
		if !rec.ID().IsRepair() {
			return false
		}
		place, ok := call.Find(ctx.Tx, messages.CallIDFrom(rec.Parent))
		if !ok {
			return false
		}
		rec = call.At(ctx.Tx, place)
	}
	return true
}
