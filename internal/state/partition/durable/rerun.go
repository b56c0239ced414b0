package durable

import (
	"cmp"
	"slices"
	"strings"

	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/calls"
	"github.com/elasticcode/flow/internal/state/partition/idempotency"
	"github.com/elasticcode/flow/internal/state/partition/lineage"
	"github.com/elasticcode/flow/internal/state/partition/overload"
	"github.com/elasticcode/flow/internal/state/partition/reruns"
	"github.com/elasticcode/flow/internal/state/partition/retention"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/journal"
	"github.com/elasticcode/flow/internal/state/partition/state/processor"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/internal/state/partition/state/stateindex"
	"github.com/elasticcode/flow/internal/state/partition/workflows"
	"github.com/elasticcode/flow/messages"
)

const opRerun = "rerun"

// maxRerunBytes limits the journal that a rerun reads. A full journal keeps growing while its open
// children end.
const maxRerunBytes = 2 * messages.MaxJournalBytes

// Rerun starts a new call from a copy of an ended call's journal.
func Rerun(ctx *apply.Context, m *messages.RerunCall) (*messages.Reply, *messages.Error) {
	id, refusal := calls.ReadID(ctx, m.GetCall().GetId(), 1)
	if refusal != nil {
		return nil, refusal
	}
	place, ok := call.Find(ctx.Tx, messages.CallIDFrom(m.Of))
	if !ok {
		return nil, retention.Missing(ctx.Tx, opRerun, messages.CallIDFrom(m.Of))
	}
	old := call.At(ctx.Tx, place)
	if reply, refusal, known := idempotency.AnswerRepeated(ctx, id, messages.ScopeOf(old.Socket, m.Call.Owner), m.Call.Content); known {
		return reply, refusal
	}
	if m.SameCode && !old.Kind.Durable() && ctx.Partition.Level >= messages.LevelSameCode {
		return reruns.RerunSameCode(ctx, old, m.Call, m.Successor)
	}
	return Again(ctx, old, m)
}

// Again is Rerun for a call that was found, and a new ID that is known to be unused.
func Again(ctx *apply.Context, old *call.Record, m *messages.RerunCall) (*messages.Reply, *messages.Error) {
	return again(ctx, old, m, nil)
}

// again starts a rerun. For a repair, the new call also keeps the original's answers.
func again(ctx *apply.Context, old *call.Record, m *messages.RerunCall, repair *messages.RepairCall) (*messages.Reply, *messages.Error) {
	id, args, subject := messages.CallIDFrom(m.Call.Id), call.Arguments(ctx.Tx, old), "call "+old.ID().String()
	k, from := reruns.SocketOrSuccessor(ctx, old.Socket, m.Successor), &source{Head: &journal.Head{}}
	h, begun := journal.Load(ctx.Tx, old.Seq)
	if begun {
		from.Head = h
	}
	refusal := checkRerun(old, k, from.Head, m, subject)
	if refusal == nil {
		refusal = reruns.CheckOwner(ctx, opRerun, k, old)
	}
	if refusal == nil {
		refusal = calls.CheckArguments(ctx, id, opRerun, func() string { return subject }, args)
	}
	if refusal == nil {
		refusal = overload.CheckCapacityNow(ctx, k, old.Size)
	}
	if refusal == nil {
		refusal = reserve(ctx, from.Size, subject)
	}
	if refusal != nil {
		return nil, refusal
	}
	from.read(ctx)
	if refusal := from.chooseCut(old.Stopped(), m.FromTurn, subject); refusal != nil {
		return nil, withTurnHint(refusal, old)
	}
	var code *messages.Code
	p := ctx.Processor(k.Config.Processor)
	if m.SameCode && from.Pin != "" {
		if code = findCode(ctx, p, from.Pin); code == nil {
			return nil, messages.Errorf(messages.Gone, opRerun, subject, "the code of commit %s is no longer stored", from.Pin).
				WithHint("rerun the call on the current code")
		}
	}

	e := lineage.Rerun(old.Call, &messages.Enqueue{Arguments: args, Owner: m.Call.Owner, Content: m.Call.Content, Priority: old.Priority, Policy: old.Policy})
	e.Tracking = m.Call.Tracking
	rec := calls.Accept(ctx, k, id, e, old.Size)
	r := reruns.New(old, "rerun of call "+old.ID().String())
	if ctx.Partition.Level >= messages.LevelScheduleRules {
		r.Tick, r.CatchUp = old.Tick, old.CatchUp
	}
	if begun {
		r.HidesTags, r.KeyedByRunTags = old.HidesTags, old.KeyedByRunTags
		from.keepEvents = from.keepEvents || repair != nil
		from.prepareChecks(ctx, m.AskAgain)
		r.Head, r.Entries = from.copyHead(ctx, old.ID()), from.copyEntries(ctx)
		r.Head.Code, r.Head.AskAgain = code, m.AskAgain
		if repair != nil {
			r.Note, r.Head.RepairKey = strings.TrimSpace("repair of call "+old.ID().String()+" "+workflows.By(repair.By)), repair.Key
			r.Entries = append(r.Entries, copyUnread(ctx, old, h, func(*messages.TurnInput) bool { return true })...)
		} else if ctx.Partition.Level >= messages.Level070 {
			r.Entries = append(r.Entries, copyUnread(ctx, old, h, func(in *messages.TurnInput) bool { return in.Match != "" })...)
		}
		if h.Again, h.RelayedRepair = id, ""; repair != nil && calls.PartitionOfRerun(ctx, k, rec) != ctx.Group { // the rerun's head is not here
			h.RelayedRepair = repair.Key
		}
		h.Save(ctx.Tx)
	}
	if calls.PartitionOfRerun(ctx, k, rec) == ctx.Group {
		inheritPositions(ctx, old, rec, from.Number, from.cut)
	} else {
		_, r.Accepted = startOf(ctx.Tx, old)
		r.Entries = append(r.Entries, copyPositions(ctx.Tx, old, from.Number, from.cut)...)
	}
	kept := countCopiedAnswers(r.Entries)
	r.Start(ctx, k, rec)
	reply := apply.Enqueued(id, rec.State, false)
	reply.GetEnqueued().KeptAnswers, reply.GetEnqueued().DroppedAnswers = kept.events(), countAnswers(ctx.Tx, old, from.Head).exceeding(kept)
	return reply, nil
}

func checkRerun(old *call.Record, k *socket.Socket, h *journal.Head, m *messages.RerunCall, subject string) *messages.Error {
	switch {
	case !old.Kind.Durable():
		return messages.Errorf(messages.Invalid, opRerun, subject, "the call is not durable")
	case stateindex.Of(old.State) == stateindex.Open:
		return messages.Errorf(messages.Conflict, opRerun, subject, "the call is still running").WithHint("stop it with `flowcli workflow cancel %s`", old.ID())
	case h.Dropping:
		return messages.Errorf(messages.Gone, opRerun, subject, "the call's journal (recorded history) is no longer stored")
	case h.Open > 0:
		return messages.Errorf(messages.Conflict, opRerun, subject, "cannot rerun yet: %d calls that this call started are still in progress", h.Open).WithHint("wait for them, or cancel them")
	case k.Stage != socket.Open:
		return messages.Errorf(messages.NotFound, opRerun, subject, "socket %s no longer exists", old.Name)
	case k.Config.Kind != old.Kind:
		return messages.Errorf(messages.Conflict, opRerun, subject, "%s is no longer deployed as a durable function; submit a new call instead", old.Name)
	case m.FromTurn > max(h.Turns, 1):
		return messages.Errorf(messages.Invalid, opRerun, subject, "turn %d does not exist: the call's history has %d turns (entries)", m.FromTurn, h.Turns)
	case m.FromTurn != 0:
		return nil
	case old.State == messages.CallState_FINISHED:
		return withTurnHint(messages.Errorf(messages.Invalid, opRerun, subject, "the call has finished successfully, so nothing is left to rerun"), old)
	case !h.Again.IsZero():
		return withTurnHint(messages.Errorf(messages.Conflict, opRerun, subject, "the call was already rerun as %s, so another rerun would repeat work", h.Again), old)
	}
	return nil
}

// reserve counts a journal toward what one command may read. A redrive can name many calls.
func reserve(ctx *apply.Context, size uint64, subject string) *messages.Error {
	switch {
	case size > maxRerunBytes:
		return messages.Errorf(messages.Invalid, opRerun, subject, "the call's journal (recorded history) is too large to copy: %d MiB (limit %d MiB)", size>>20, maxRerunBytes>>20).
			WithHint("submit a new call instead")
	case ctx.Copied > 0 && ctx.Copied+size > messages.MaxJournalBytes:
		refusal := messages.Errorf(messages.Exhausted, opRerun, subject, "too many calls to rerun in one request: their recorded histories exceed %d MiB in total", messages.MaxJournalBytes>>20)
		refusal.RetryAfter = apply.FullRetry
		return refusal.WithHint("retry the remaining dead letters in another request")
	}
	ctx.Copied += size
	return nil
}

// withTurnHint adds the hint for a rerun that needs a turn. It names the command, because a redrive gets
// these refusals too.
func withTurnHint(refusal *messages.Error, old *call.Record) *messages.Error {
	return refusal.WithHint("to repeat all of its work, run `flowcli rerun %s --from 1` (from_turn in the API); "+
		"to repeat less, choose a later turn from `flowcli workflow show %[1]s`", old.ID())
}

// findCode returns a commit's code if the partition still has it.
func findCode(ctx *apply.Context, p *processor.Processor, commit string) *messages.Code {
	if code := p.Config.GetCode(); code.GetCommit() == commit {
		return code
	}
	if code := p.Config.GetCanary().GetCode(); code.GetCommit() == commit {
		return code
	}
	if code := journal.Code(ctx.Tx, p.ID, commit); code != nil {
		return code
	}
	return processor.FormerCode(ctx.Tx, p.ID, commit)
}

// source is the journal that a rerun copies.
//
// The copy has the turns before the cut. The inputs of later turns are pending in it, if their
// requests are copied. A journal has no arguments, so only the function can repeat a request that
// is before the cut. That request is left out, and its turns are marked as having more requests:
// the replay makes it again, and the first new turn sends it.
type source struct {
	*journal.Head
	turns  []*messages.Turn // the last one has the inputs that no turn received
	cancel uint32           // the number of the cancellation input, or 0

	cut          uint32 // the first turn that is not copied
	keepFailures bool   // failures that this turn received are delivered again, and not repeated
	keepEvents   bool   // answers that later turns received are retained
}

func (s *source) read(ctx *apply.Context) {
	for n := uint32(1); n <= s.Turns; n++ {
		t, _ := s.Turn(ctx.Tx, n)
		t.CallId = "" // the head stores it
		s.turns = append(s.turns, t)
	}
	s.turns = append(s.turns, &messages.Turn{Number: s.Turns + 1, Inputs: s.InputsAfter(ctx.Tx, s.Delivered, s.Inputs)})
	if s.cancel = s.Cancel; s.cancel != 0 || ctx.Partition.Level < messages.LevelRewind {
		return
	}
	for _, t := range s.turns { // the head of a rerun does not record a cancellation that was copied
		for _, in := range t.Inputs {
			if in.Kind == messages.InputKind_INPUT_CANCEL {
				s.cancel = in.Number
			}
		}
	}
}

// chooseCut sets the cut. Without fromTurn it is where the call went wrong, and it is an error if
// the function submitted anything from there on.
func (s *source) chooseCut(cancelled bool, fromTurn uint32, subject string) *messages.Error {
	if fromTurn != 0 {
		s.cut, s.keepFailures = fromTurn, true
		return nil
	}
	failedIn := s.received(func(in *messages.TurnInput) bool { return s.Escaped != 0 && in.Request == s.Escaped })
	s.cut, s.keepFailures, s.keepEvents = max(s.Turns, 1), failedIn == 0, true
	switch {
	case failedIn != 0:
		s.cut = failedIn
	case cancelled:
		if s.cut = s.received(func(in *messages.TurnInput) bool { return in.Number == s.cancel }); s.cut == 0 {
			s.cut = s.Turns + 1
		}
	}
	for _, t := range s.turns[s.cut-1:] {
		if slices.ContainsFunc(t.Requests, submits) {
			return messages.Errorf(messages.Conflict, opRerun, subject,
				"cannot resume automatically: after the function failed or was cancelled, it made more calls (in turn %d), which may have undone earlier work", t.Number)
		}
	}
	// If the failed request was the last and the only one of its turn, repeat that whole turn. A
	// timeout around the request then starts again.
	for _, t := range slices.Backward(s.turns[:s.cut-1]) {
		if failedIn != 0 && len(t.Requests) == 1 && t.Requests[0].Number == s.Escaped {
			s.cut, s.keepFailures = t.Number, true
		}
		if len(t.Requests) > 0 {
			break
		}
	}
	return nil
}

func submits(r *messages.Request) bool { return r.Kind != messages.RequestKind_REQUEST_CANCEL }

// received returns the turn that has a matching input, or 0.
func (s *source) received(match func(*messages.TurnInput) bool) uint32 {
	return uint32(slices.IndexFunc(s.turns, func(t *messages.Turn) bool { return slices.ContainsFunc(t.Inputs, match) }) + 1)
}

// repeated returns the requests that did not succeed and whose outcome no copied turn received,
// except those that a copied turn cancelled. It includes the answers to their children.
func (s *source) repeated() map[uint32]bool {
	repeated := map[uint32]bool{}
	for _, t := range s.turns[s.cut-1:] {
		for _, in := range t.Inputs {
			if in.Request != 0 && in.State != messages.CallState_FINISHED && (!s.keepFailures || t.Number != s.cut || s.cut > s.Turns) {
				repeated[in.Request] = true
			}
		}
	}
	for _, t := range s.turns[:s.cut-1] {
		for _, r := range t.Requests {
			if r.Kind == messages.RequestKind_REQUEST_CANCEL {
				delete(repeated, r.Of)
			}
		}
	}
	for _, t := range s.turns[:s.cut-1] {
		for _, r := range t.Requests {
			if r.Kind == messages.RequestKind_REQUEST_ANSWER && repeated[r.Of] {
				repeated[r.Number] = true
			}
		}
	}
	return repeated
}

// prepareChecks adds what the rerun's first turn is compared with: the original's code and old branches,
// and with askAgain its questions.
func (s *source) prepareChecks(ctx *apply.Context, askAgain bool) {
	if s.cut > 1 && ctx.Partition.Level >= messages.LevelJournalChecks {
		last := s.turns[s.cut-2]
		last.Commit, last.OldBranches = cmp.Or(last.Commit, s.Pin), s.turns[s.Turns-1].OldBranches
	}
	for _, t := range s.turns[s.cut-1:] {
		for _, in := range t.Inputs {
			in.AskAgain = in.AskAgain || askAgain && in.Kind == messages.InputKind_INPUT_EVENT
		}
	}
}

// copyHead returns the head of the copy. original is the ID of the source's call.
func (s *source) copyHead(ctx *apply.Context, original messages.CallID) *messages.CopiedHead {
	h := &messages.CopiedHead{RerunOf: original.Bytes(), Round: s.Number, Seed: s.Seed[:], Salt: []byte(s.Salt), Runtime: s.Runtime, Version: s.Version}
	if ctx.Partition.Level >= messages.Level070 {
		for _, r := range s.RecordersOf(s.cut-1, original) {
			h.Recorders = append(h.Recorders, &messages.CopiedRecorder{Id: r.ID.Bytes(), Through: r.Through})
		}
	}
	return h
}

// copyEntries returns the entries of the copy, in the order in which they must be written.
func (s *source) copyEntries(ctx *apply.Context) (entries []*messages.CopiedEntry) {
	if args := s.Arguments(ctx.Tx); args != nil {
		entries = append(entries, &messages.CopiedEntry{Arguments: args})
	}
	repeated, more := s.repeated(), false
	numbers := map[uint32]uint32{} // of the copied requests, which must have no gaps
	add := func(in *messages.TurnInput) {
		in.Request = numbers[in.Request]
		entries = append(entries, &messages.CopiedEntry{Input: in})
	}
	for _, t := range s.turns[:s.cut-1] {
		for _, in := range t.Inputs {
			add(in)
		}
		before := len(t.Requests)
		t.Requests = slices.DeleteFunc(t.Requests, func(r *messages.Request) bool { return repeated[r.Number] })
		for _, r := range t.Requests {
			numbers[r.Number] = uint32(len(numbers) + 1)
			r.Number, r.Of = numbers[r.Number], numbers[r.Of]
		}
		more = more || len(t.Requests) < before
		t.Inputs, t.More = nil, t.More || more
		entries = append(entries, &messages.CopiedEntry{Turn: t})
	}
	for _, t := range s.turns[s.cut-1:] {
		for _, in := range t.Inputs {
			switch isEvent := in.Kind == messages.InputKind_INPUT_EVENT; {
			case numbers[in.Request] != 0, isEvent && t.Number == s.cut:
				add(in)
			case isEvent && (s.keepEvents || in.Match != ""):
				entries = append(entries, &messages.CopiedEntry{Unread: in})
			}
		}
	}
	return entries
}
