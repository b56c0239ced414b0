package durable

import (
	"cmp"
	"slices"

	"github.com/elasticcode/flow/internal/fault/plant"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/calls"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/inbox"
	"github.com/elasticcode/flow/internal/state/partition/state/journal"
	"github.com/elasticcode/flow/internal/state/partition/state/processor"
	"github.com/elasticcode/flow/messages"
)

// A journal within both limits travels with the turn, which saves a worker that lacks the call a
// round trip.
const (
	maxHistoryTurns = 32
	maxHistoryBytes = 64 << 10
)

// LatestVersion is the version of the replay rules that new rounds use.
const LatestVersion = 3

// runnerSuffix ends the runtime of a round that has started at Level080 or later. It selects replay rules
// that runners of 0.7.0 lack. A new version would instead stall the programs that have the Go SDK of 0.7.0.
const runnerSuffix = ", runner 2"

// Runtime returns the runtime that a round's next turn receives. For the first turn, that is at most the
// suffix, which the runner appends to the runtime that it reports.
func Runtime(level uint32, h *journal.Head) string {
	if h.Runtime == "" && h.Turns == 0 && level >= messages.Level080 {
		return runnerSuffix
	}
	return h.Runtime
}

// maxInputBytes limits the inputs of a turn. A turn always receives at least one pending input.
const maxInputBytes = messages.MaxInline

// Leased adds the pinned code and the turn to the start of an attempt.
func (Journals) Leased(ctx *apply.Context, p *processor.Processor, rec *call.Record, start *messages.Start, warm bool) {
	commit, served := rec.Step.GetCommit(), p.Config.Commit
	if messages.IsVersion(rec.Commit) {
		served = rec.Commit // the slot's
	}
	if rec.Kind.Durable() {
		call.CachePlace(ctx.Tx, rec)
		h, inputs := prepareTurn(ctx, p, rec, start, served)
		addTurn(ctx.Tx, ctx.Partition.Level, h, start, inputs, warm)
		commit = h.Commit()
	} else if rec.Kind.IsStep() {
		parent, h, open := calls.PeekParent(ctx, rec)
		commit = addStep(ctx.Tx, ctx.Partition.Level, rec, parent, h, start, served, warm)
		if open && start.Turn != nil && isReserved(parent, rec) && commit == p.Config.Commit && isQuiet(ctx, parent, h) {
			start.Turn.Step.Offer = calls.TurnOffer(ctx, p, parent, h.Inputs+1)
		}
	}
	useCode(ctx.Tx, start, commit, served)
	rec.Commit = start.Commit
}

// LeasedAgain is Leased for a start that a new leader repeats. slotCommit is the code that the slot
// serves.
func LeasedAgain(view kv.View, rec *call.Record, start *messages.Start, slotCommit string) {
	if rec.Kind.Durable() {
		h, level := journal.MustLoad(view, rec.Seq), apply.LoadPartition(view).Level
		addTurn(view, level, h, start, h.InputsAfter(view, h.Delivered, h.Next.Through), false)
		useCode(view, start, h.Commit(), slotCommit)
	} else if rec.Kind.IsStep() {
		parent, h, _ := journal.ParentOfStep(view, rec)
		useCode(view, start, addStep(view, apply.LoadPartition(view).Level, rec, parent, h, start, slotCommit, false), slotCommit)
	} else if commit := rec.Step.GetCommit(); commit != "" {
		useCode(view, start, commit, slotCommit)
	}
}

// prepareTurn pins and plans the turn of a start. It returns the call's head and the turn's inputs.
func prepareTurn(ctx *apply.Context, p *processor.Processor, rec *call.Record, start *messages.Start, served string) (h *journal.Head, inputs []*messages.TurnInput) {
	h = prepare(ctx, p, rec, start.Code)
	if !messages.CanPrepare(served, h.Commit()) {
		moveTo(ctx, p, rec, h, served)
	}
	if h.Next.Time == 0 || plant.On(plant.TurnInputsMove) {
		inputs = plan(ctx, rec, h)
	} else {
		inputs = h.InputsAfter(ctx.Tx, h.Delivered, h.Next.Through)
	}
	h.Save(ctx.Tx)
	return h, inputs
}

// prepare returns the head of a leased call with its code pinned. ofWorkflow is the earlier code
// that the call must run as a step of a workflow, or nil.
func prepare(ctx *apply.Context, p *processor.Processor, rec *call.Record, ofWorkflow *messages.Code) *journal.Head {
	h, ok := journal.Load(ctx.Tx, rec.Seq)
	if !ok {
		h = &journal.Head{Seq: rec.Seq, Socket: ctx.MustSocket(rec.Socket).Number, Pin: rec.Step.GetCommit()}
		copy(h.Seed[:], messages.Seed(rec.ID(), 0))
		if h.Pin == "" && ofWorkflow != nil {
			h.Pin = pin(ctx, p, ofWorkflow)
		}
	}
	if h.Turns == 0 && h.Salt == "" {
		h.Salt = deriveSalt(ctx.MustSocket(rec.Socket), h)
	}
	if plant.On(plant.PinDropped) && h.Pin != "" {
		journal.Release(ctx.Tx, p.ID, h.Pin)
		h.Pin = ""
	}
	if h.Pin == "" {
		h.Pin = pinCurrent(ctx, p, rec)
	}
	if h.Upgrading && h.Trial == "" {
		h.Trial = pinCurrent(ctx, p, rec)
	}
	return h
}

// plan fixes the time and the inputs of the next turn, and returns the inputs.
func plan(ctx *apply.Context, rec *call.Record, h *journal.Head) []*messages.TurnInput {
	if !h.Matching {
		return planInputs(ctx, rec, h)
	}
	takeUndelivered(ctx, rec, h)
	inputs := planInputs(ctx, rec, h)
	next := plannedTurn(ctx.Tx, h).NextAnswer
	if timeout := unconfirmedTimeout(ctx.Tx, ctx.Group, ctx.MustSocket(rec.Socket), h, h.Next.Time); timeout != 0 {
		next = min(timeout, cmp.Or(next, timeout))
	}
	h.Next.FixesNextAnswer, h.Next.NextAnswer = true, next
	return inputs
}

func planInputs(ctx *apply.Context, rec *call.Record, h *journal.Head) (inputs []*messages.TurnInput) {
	switch {
	case h.Turns > 0:
	case ctx.Partition.Level >= messages.LevelReplay3:
		h.Version = 3
	case ctx.Partition.Level >= messages.LevelReplay2:
		h.Version = 2
	}
	h.Next = journal.Plan{Time: ctx.Now, Through: h.Delivered, ShouldContinue: h.NearlyFull(),
		UnreadAnswers: h.Version >= 2 && inbox.Of(rec.Call).Unread(ctx.Tx) > 0}
	if rec.Paused && h.Turns > 0 { // an upgrade replays the call without advancing it
		h.Next.Time = h.Time
		return nil
	}
	for total := 0; h.Next.Through < h.Inputs; h.Next.Through++ {
		in, size := h.Input(ctx.Tx, h.Next.Through+1)
		if total += size; len(inputs) == messages.MaxTurnInputs || len(inputs) > 0 && total > maxInputBytes {
			// Timers must not overtake the inputs that are left for the next turn.
			h.Next.Time = max(h.Time, inputs[len(inputs)-1].Time)
			if ctx.Partition.Level >= messages.Level070 { // a stored answer can be older than the inputs before it
				h.Next.Time = max(h.Next.Time, slices.MaxFunc(inputs, func(a, b *messages.TurnInput) int { return cmp.Compare(a.Time, b.Time) }).Time)
			}
			break
		}
		inputs = append(inputs, in)
	}
	return inputs
}

// plannedTurn returns the next turn without its number and inputs. All attempts get the same result,
// because an answer that is added after the plan is not older than the turn, unless it has a match.
func plannedTurn(view kv.View, h *journal.Head) *messages.Turn {
	t := &messages.Turn{Time: h.Next.Time, ShouldContinue: h.Next.ShouldContinue, UnreadAnswers: h.Next.UnreadAnswers}
	if h.Next.FixesNextAnswer || h.Version < 2 || h.Next.Through == h.Inputs {
		t.NextAnswer = h.Next.NextAnswer
		return t
	}
	for n := range h.PendingEvents(view) {
		if n <= h.Next.Through {
			continue
		}
		if in, _ := h.Input(view, n); in.Time < cmp.Or(t.NextAnswer, t.Time) {
			t.NextAnswer = in.Time
		}
	}
	return t
}

// OpenTurn returns the turn that has been leased but not committed, or nil.
func OpenTurn(view kv.View, h *journal.Head) *messages.Turn {
	if h.Next.Time == 0 {
		return nil
	}
	t := plannedTurn(view, h)
	t.Number, t.Inputs = h.Turns+1, h.InputsAfter(view, h.Delivered, h.Next.Through)
	return t
}

// newTurnStart returns what all turns and steps of a round have in common.
func newTurnStart(level uint32, h *journal.Head) *messages.TurnStart {
	return &messages.TurnStart{Seed: h.Seed[:], Salt: []byte(h.Salt), Round: h.Number, Runtime: h.Runtime, Version: h.Version, Rewinds: h.Rewind.Count,
		RecordsPatches: level >= messages.LevelPatches, Matches: level >= messages.Level070}
}

// addTurn adds the planned turn to a start.
func addTurn(view kv.View, level uint32, h *journal.Head, start *messages.Start, inputs []*messages.TurnInput, warm bool) {
	t := newTurnStart(level, h)
	t.Turn, t.Tag, t.Upgrade, t.Runtime = plannedTurn(view, h), h.Tag, h.Trial != "", Runtime(level, h)
	t.Turn.Number, t.Turn.Inputs = h.Turns+1, inputs
	if h.TriesRewind() {
		t.Turn = trialTurn(view, h)
	}
	if plant.On(plant.TagIsCounter) && t.Tag != 0 {
		t.Tag = h.Turns
	}
	if t.Upgrade {
		t.Tag = 0
	}
	if !warm || t.Tag == 0 {
		t.History = shortHistory(view, h, t.Turn.Number-1)
	}
	if level >= messages.LevelJournalChecks {
		addAnswerChecks(view, h, t)
	}
	start.Turn = t
	if args := h.Arguments(view); args != nil {
		start.Arguments = args
	}
}

// shortHistory returns the first turns of a journal, or nil if they may be too large to travel with a start.
func shortHistory(view kv.View, h *journal.Head, turns uint32) (history []*messages.Turn) {
	if turns > maxHistoryTurns || h.Size > maxHistoryBytes {
		return nil
	}
	for n := uint32(1); n <= turns; n++ {
		earlier, _ := h.Turn(view, n)
		history = append(history, earlier)
	}
	return history
}
