package durable

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/elasticcode/flow/internal/fault/plant"
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/calls"
	"github.com/elasticcode/flow/internal/state/partition/plugs"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/inbox"
	"github.com/elasticcode/flow/internal/state/partition/state/journal"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/internal/state/partition/values"
	"github.com/elasticcode/flow/messages"
)

// maxText limits the source lines, targets and names that a journal stores.
const maxText = 256

// Completed commits a turn, and suspends or ends its call. A turn that cannot be committed stalls
// the call, and none of it is sent.
func (Journals) Completed(ctx *apply.Context, k *socket.Socket, rec *call.Record, c *messages.Complete) {
	h := journal.MustLoad(ctx.Tx, rec.Seq)
	if retryWithRecordedIDs(ctx, k, rec, h, c) {
		return
	}
	if h.TriesRewind() {
		endTrial(ctx, k, rec, h, c)
		return
	}
	call.AppendLog(ctx.Tx, rec, c.Log)
	if stallOnMisfit(ctx, k, rec, h, c) {
		return
	}
	if calls.IsSnooze(ctx, c) {
		stall(ctx, k, rec, h, "Snooze cannot be used in a durable function; use sleep, or snooze in a step")
		return
	}
	if reason := cmp.Or(stallReason(h, c), undeclaredLimit(ctx, k, c.Changes)); reason != "" {
		stall(ctx, k, rec, h, reason)
		return
	}
	if reason := matchProblem(ctx, rec, c.Changes); reason != "" {
		stall(ctx, k, rec, h, fmt.Sprintf("turn %d: %s", h.Turns+1, reason))
		return
	}
	if stallOnCrossing(ctx, k, rec, h, c.Changes) {
		return
	}
	calls.SetTags(ctx, rec, c.SetTags)
	changes := cmp.Or(c.Changes, &messages.Changes{})
	deadline := wakeTime(ctx, rec, h, changes.Deadline)
	commit(ctx, k, rec, h, changes)
	switch {
	case c.Outcome != messages.Outcome_SUSPENDED:
		if finish(ctx, k, rec, h, c, changes); rec.State != messages.CallState_CANCELLED {
			countForCanary(ctx, k, rec, rec.State == messages.CallState_FAILED)
		}
		return
	case changes.ContinueAsNew != nil:
		continueAsNew(ctx, k, rec, h, changes)
	default:
		setDeadline(ctx, h, deadline)
		await(ctx, rec, h, changes.Awaits)
		awaitChildren(ctx, rec, h, changes.Waits)
		rec.TurnOffered = reservesTurn(ctx, rec, h, changes)
	}
	calls.Suspend(ctx, k, rec)
	settle(ctx, k, rec, h)
}

// stallReason returns why a turn cannot be committed, or "".
func stallReason(h *journal.Head, c *messages.Complete) string {
	changes, problem := c.Changes, ""
	continues := c.Outcome == messages.Outcome_SUSPENDED && changes.GetContinueAsNew() == nil
	switch {
	case c.Outcome == messages.Outcome_STALLED && c.Failure.GetMessage() != "":
		return c.Failure.Message
	case c.Outcome == messages.Outcome_STALLED:
		problem = "the worker cannot run the function"
	case c.Outcome == messages.Outcome_TIMEOUT:
		problem = "the turn exceeded the time limit"
	case c.Outcome == messages.Outcome_EXCEPTION && changes == nil && h.Turns > 0:
		// The function did not raise this, so failing the call would skip its compensation.
		problem = fmt.Sprintf("the worker cannot run the function: %s: %s", c.Failure.GetType(), c.Failure.GetMessage())
	case continues && int(h.Entries())+1+len(changes.GetRequests()) > messages.MaxJournalEntries:
		problem = fmt.Sprintf("the journal is full (limit %d turns, requests and inputs); use continue_as_new", messages.MaxJournalEntries)
	case continues && h.Size >= messages.MaxJournalBytes:
		problem = fmt.Sprintf("the journal is full (limit %d MiB); use continue_as_new", messages.MaxJournalBytes>>20)
	case changes != nil:
		if problem = malformed(h, changes); problem == "" && h.Version >= 2 {
			problem = calls.CheckEmitted(changes.Items)
		}
	}
	if problem == "" {
		return ""
	}
	return fmt.Sprintf("turn %d: %s", h.Turns+1, problem)
}

// malformed describes how a turn's changes break the worker protocol, or returns "".
func malformed(h *journal.Head, c *messages.Changes) string {
	switch {
	case c.Version > max(h.Version, 1):
		return fmt.Sprintf("the worker uses replay rules of version %d (limit %d)", c.Version, max(h.Version, 1))
	case len(c.Requests) > messages.MaxRequests:
		return fmt.Sprintf("the turn has %d requests (limit %d)", len(c.Requests), messages.MaxRequests)
	case len(c.Awaits) > messages.MaxRequests:
		return fmt.Sprintf("the turn waits for %d events (limit %d)", len(c.Awaits), messages.MaxRequests)
	case len(c.Patches) > messages.MaxPatches:
		return fmt.Sprintf("the turn has %d new patches (limit %d)", len(c.Patches), messages.MaxPatches)
	case slices.ContainsFunc(c.Patches, func(name string) bool { return len(name) > messages.MaxName }):
		return fmt.Sprintf("a patch's name is too long (limit %d bytes)", messages.MaxName)
	case call.Size(c.ContinueAsNew) > messages.MaxValue || c.ContinueAsNew.Inline() > messages.MaxInline:
		return fmt.Sprintf("the arguments of continue_as_new are too large: %d bytes", call.Size(c.ContinueAsNew))
	}
	for i, r := range c.Requests {
		switch number := h.Requests + uint32(i) + 1; {
		case r.Number != number:
			return fmt.Sprintf("request %d has the number %d", number, r.Number)
		case len(r.Digest) != digestSize:
			return fmt.Sprintf("request %d has no valid digest", number)
		case r.Kind == messages.RequestKind_REQUEST_CANCEL && (r.Of == 0 || r.Of >= number):
			return fmt.Sprintf("request %d cancels the unknown request %d", number, r.Of)
		case r.Kind.Answers() && (r.Of >= number || h.Version < 2):
			return fmt.Sprintf("request %d is an answer that this round cannot send", number)
		}
	}
	for _, w := range c.Awaits {
		if len(w.Event) > messages.MaxName {
			return fmt.Sprintf("an event's name is too long: %d bytes (limit %d)", len(w.Event), messages.MaxName)
		}
	}
	return ""
}

const digestSize = 16

// commit records the planned turn and sends its requests.
func commit(ctx *apply.Context, k *socket.Socket, rec *call.Record, h *journal.Head, c *messages.Changes) {
	noteDroppedPatches(ctx, k, rec, h, c)
	keepReplayedIDs(ctx, rec, h)
	if h.Trial != "" {
		adoptTrial(ctx, k, h)
	}
	if h.Runtime == "" {
		h.Runtime = call.Cut(c.Runtime, messages.MaxName)
		if h.Version < 2 { // the first lease sets later versions
			h.Version = c.Version
		}
	}
	keepDrawnSalt(ctx, k, h, c.Salt)
	calls.SetStalled(ctx, k, rec, "")
	if !plant.On(plant.CrashesAccumulate) {
		calls.ForgetCrashes(ctx, k, rec)
	}
	t := plannedTurn(ctx.Tx, h)
	t.Deadline, t.More, t.Line = max(c.Deadline, 0), c.More, call.Cut(c.Line, maxText)
	if ctx.Partition.Level >= messages.LevelSteps {
		t.Attempt = rec.Attempt
	}
	if ctx.Partition.Level >= messages.LevelPatches {
		t.Patches = c.Patches
	}
	if ctx.Partition.Level >= messages.LevelJournalChecks {
		t.Accepted = acceptedInputs(h, c.Accepted)
		recordBranches(ctx, k, h, t, c)
	}
	if ctx.Partition.Level >= messages.Level080 {
		t.Unanswered = unanswered(h.Waits(ctx.Tx), c.Awaits)
	}
	if h.Version >= 2 {
		calls.Emit(ctx, k, rec, c.Items)
	}
	retrySteps(ctx, h)
	for _, r := range c.Requests {
		t.Requests = append(t.Requests, send(ctx, k, rec, h, r))
	}
	sendReplies(ctx, rec, c.Replies)
	t.Discarded = noteDiscarded(ctx, rec, h, c.Discarded)
	h.AddTurn(ctx.Tx, t, h.Next.Through)
	h.Tag, h.Next = rec.Attempt, journal.Plan{}
	if h.Rewinding() { // this turn was running when the rewind was requested
		if h.Rewind.Cut = cutAt(ctx.Tx, h, h.Rewind.Turn); h.Rewind.Turn == 0 {
			h.Rewind.Cut = findCut(ctx.Tx, h, h.Rewind.From)
		}
	}
}

// adoptTrial completes an upgrade.
func adoptTrial(ctx *apply.Context, k *socket.Socket, h *journal.Head) {
	unpin(ctx, k, h.Pin)
	h.Pin, h.Trial, h.Upgrading, h.Runtime = h.Trial, "", false, ""
	h.RelaxDeadline(ctx.Tx)
	resumeChildren(ctx, h)
}

// finish ends a call with the outcome that its function chose. Its open children keep running.
func finish(ctx *apply.Context, k *socket.Socket, rec *call.Record, h *journal.Head, c *messages.Complete, changes *messages.Changes) {
	orphanUnseen(ctx, rec, h, changes.Orphans)
	// The deadline is the reason of a failure only if this round has received its cancellation.
	raised := c.Outcome == messages.Outcome_EXCEPTION || c.Outcome == messages.Outcome_TURN_CANCELLED
	rec.Overdue = rec.Overdue && raised && h.Cancel != 0 && h.Cancel <= h.Delivered
	if c.Outcome == messages.Outcome_EXCEPTION && changes.Escaped <= h.Requests && !rec.Overdue {
		h.Escaped = changes.Escaped
	}
	closeJournal(ctx, k, rec, h, changes.Unread)
	resumeChildren(ctx, h)
	if rec.Overdue {
		var last *messages.Failure
		if c.Outcome == messages.Outcome_EXCEPTION {
			last = calls.FailureOf(ctx, c, "exception")
		} else if ctx.Partition.Level >= messages.Level070 {
			last = rec.LastError
		}
		calls.FailOverdue(ctx, k, rec, last)
		return
	}
	switch c.Outcome {
	case messages.Outcome_OK:
		calls.Finish(ctx, k, rec, c)
	case messages.Outcome_BAD_RESULT:
		calls.Fail(ctx, k, rec, calls.FailureOf(ctx, c, messages.FailureBadResult))
	case messages.Outcome_TURN_CANCELLED:
		reason := "the function was cancelled"
		if h.Cancel != 0 {
			in, _ := h.Input(ctx.Tx, h.Cancel)
			reason = in.Reason
		}
		rec.Note(ctx.Now, call.Cancelled, reason)
		calls.Terminate(ctx, k, rec, messages.CallState_CANCELLED, plugs.Ending{})
	default:
		calls.Fail(ctx, k, rec, calls.FailureOf(ctx, c, "exception"))
	}
}

// continueAsNew starts the next round. It keeps the events and the cancellation that the function
// has not received. Open children keep running, and their outcomes are not delivered.
func continueAsNew(ctx *apply.Context, k *socket.Socket, rec *call.Record, h *journal.Head, c *messages.Changes) {
	orphanUnseen(ctx, rec, h, c.Orphans)
	cancel := keepUnread(ctx, rec, h, c.Unread)
	setDeadline(ctx, h, 0)
	setWaits(ctx, h, nil)
	if k.Config.Kind == rec.Kind { // otherwise only the pinned code can run the call
		unpin(ctx, k, h.Pin)
		h.Pin = ""
	}

	next := journal.Round{Number: h.Number + 1, Seed: h.Seed, Time: h.Time}
	if !plant.On(plant.SeedKeptOnContinue) {
		copy(next.Seed[:], messages.Seed(rec.ID(), next.Number))
	}
	h.Round, h.Upgrading, rec.ClaimRefused = next, false, false
	h.LimitRecorders(0)
	if plant.On(plant.PositionNotContinued) {
		deletePositions(ctx, inbox.Of(rec.Call), func(inbox.TopicPosition) bool { return true })
	}
	args := c.ContinueAsNew
	if rec.Kind.Method() {
		id, _ := json.Marshal(rec.MailboxKey) // a string always has an encoding
		args = &messages.Arguments{Positional: append([][]byte{id}, args.Positional...), Named: args.Named}
	}
	values.AddNames(ctx, args.References())
	h.SetArguments(ctx.Tx, args)
	if cancel != nil && !plant.On(plant.CancelLostOnContinue) {
		h.AddInput(ctx.Tx, cancel)
		h.Cancel = cancel.Number
	}
	sweep(ctx, h)
}

// keepUnread returns the answers that a round has not consumed to the call's inbox. Its result is
// the cancellation that the round has not consumed, or nil.
func keepUnread(ctx *apply.Context, rec *call.Record, h *journal.Head, listed []*messages.JournalRef) (cancel *messages.TurnInput) {
	for _, in := range slices.Backward(unreadInputs(ctx, h, listed)) {
		switch in.Kind {
		case messages.InputKind_INPUT_EVENT:
			values.AddNames(ctx, messages.References(in.Value))
			inbox.Of(rec.Call).Prepend(ctx.Tx, in)
		case messages.InputKind_INPUT_CANCEL:
			cancel = in
		}
	}
	return cancel
}

// unreadInputs returns the inputs that the function has not consumed, in order: those that the
// runner lists, and the events and the cancellation that no turn has received.
func unreadInputs(ctx *apply.Context, h *journal.Head, listed []*messages.JournalRef) (unread []*messages.TurnInput) {
	var numbers []uint32
	for _, ref := range listed {
		if ref.Number >= 1 && ref.Number <= h.Delivered {
			numbers = append(numbers, ref.Number)
		}
	}
	for n := range h.PendingEvents(ctx.Tx) {
		numbers = append(numbers, n)
	}
	if h.Cancel > h.Delivered {
		numbers = append(numbers, h.Cancel)
	}
	slices.Sort(numbers)
	for _, n := range slices.Compact(numbers) {
		in, _ := h.Input(ctx.Tx, n)
		unread = append(unread, in)
	}
	return unread
}
