package durable

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/inbox"
	"github.com/elasticcode/flow/internal/state/partition/state/journal"
	"github.com/elasticcode/flow/messages"
)

const (
	maxListedEvents = 16 // in the reply to a recovery
	maxQuestionHash = 32 // bytes
)

// acceptedInputs returns the part of a runner's list of accepted answers that a turn stores.
func acceptedInputs(h *journal.Head, reported []*messages.JournalRef) (stored []*messages.JournalRef) {
	for _, ref := range reported[:min(len(reported), messages.MaxAccepted)] {
		if ref.Number >= 1 && ref.Number <= h.Next.Through {
			stored = append(stored, ref)
		}
	}
	return stored
}

// setQuestion records the question that an answer is given to. A reused answer keeps its first one.
func setQuestion(in *messages.TurnInput, stored *messages.Awaited) {
	if in.QuestionHash == "" && !in.AskAgain {
		in.QuestionHash = stored.QuestionHash
	}
}

// addAnswerChecks adds what a runner needs to compare a replay's answers with those of the original run.
func addAnswerChecks(view kv.View, h *journal.Head, t *messages.TurnStart) {
	t.AskAgain = h.Rewind.AskAgain && (h.TriesRewind() || h.Trial == "" && isNewRerun(h))
	if h.Trial == "" || h.TriesRewind() || h.Tag == 0 { // a rewind or a rerun has removed the waits
		return
	}
	var events []string
	for _, w := range h.Waits(view) {
		events = append(events, w.Topic())
	}
	for _, event := range h.PendingEvents(view) {
		events = append(events, event)
	}
	if len(events) < messages.MaxRequests { // otherwise the runner may have omitted some
		t.ListsAwaited, t.Awaited = true, slices.Compact(slices.Sorted(slices.Values(events)))
	}
}

// answerCounts has the number of a call's answers to each event.
type answerCounts map[string]int

// countAnswers counts the answers in a call's journal and inbox.
func countAnswers(view kv.View, rec *call.Record, h *journal.Head) answerCounts {
	counts := answerCounts{}
	for _, topic := range h.EventsAfter(view, 0) {
		event, _, _ := strings.Cut(topic, "\x00")
		counts[event]++
	}
	for _, in := range inbox.Of(rec.Call).Oldest(view, maxRerunBytes) {
		if !isRecorded(view, h, in) {
			counts[in.Event]++
		}
	}
	return counts
}

// countCopiedAnswers is like countAnswers for a rerun that has not been written yet.
func countCopiedAnswers(entries []*messages.CopiedEntry) answerCounts {
	counts := answerCounts{}
	for _, e := range entries {
		if e.Unread != nil || e.Input.GetKind() == messages.InputKind_INPUT_EVENT {
			counts[cmp.Or(e.Unread, e.Input).Event]++
		}
	}
	return counts
}

// exceeding returns the first events that have more answers than in other.
func (c answerCounts) exceeding(other answerCounts) []string {
	events := slices.DeleteFunc(slices.Sorted(maps.Keys(c)), func(event string) bool { return c[event] <= other[event] })
	return events[:min(len(events), maxListedEvents)]
}

func (c answerCounts) events() []string { return c.exceeding(nil) }
