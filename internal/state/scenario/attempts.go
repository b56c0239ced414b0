package scenario

import (
	"bytes"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/partition/slots"
	"github.com/elasticcode/flow/internal/state/scenario/script"
	"github.com/elasticcode/flow/messages"
)

// endUsage ends the usage of each command that ends an attempt. Its fields are those of Complete.
const endUsage = " [late=ATTEMPT] [FIELD=VALUE...]"

var attemptCommands = []command{
	{Usage: "finish CALL [result=VALUE]" + endUsage, Clauses: changeClauses, Run: ending(messages.Outcome_OK, ""),
		Help: "Returns from the running attempt, or from an earlier one that is late. The fields are those of Complete."},
	{Usage: "finish-batch CALL results=VALUES" + endUsage, Run: ending(messages.Outcome_OK, ""),
		Help: "Returns a result for each member of a batch. The value !TYPE is an error."},
	{Usage: "fail CALL [error=TYPE] [message=TEXT]" + endUsage, Run: ending(messages.Outcome_EXCEPTION, "Error"),
		Help: "Raises an exception."},
	{Usage: "time-out CALL" + endUsage, Help: "Stops the attempt at its time limit.", Run: ending(messages.Outcome_TIMEOUT, "timeout")},
	{Usage: "crash CALL" + endUsage, Help: "Ends the worker process that runs the attempt.", Run: ending(messages.Outcome_CRASH, "crash")},
	{Usage: "release CALL" + endUsage, Help: "Returns the call to its partition before it has started.", Run: ending(messages.Outcome_RELEASED, "")},
	{Usage: "show-start CALL FIELD...", Help: "Prints fields of the Start of a call's latest attempt.", Run: func(w *world, l *script.Line) {
		w.printf("%s: %s", l.Words[0], formatFields(w.latestStart(l.Words[0]), l.Words[1:]))
	}},
}

// started stores a start, and checks that a new leader would send the same one.
func (w *world) started(g *group, start *messages.Start) {
	id := messages.CallIDFrom(start.Call)
	w.starts[id] = append(w.starts[id], start)
	leases := slots.Leases(g.state, start.Session)
	i := slices.IndexFunc(leases, func(s *messages.Start) bool { return bytes.Equal(s.Call, start.Call) })
	if i < 0 {
		script.Fatalf("the start {%v} has no lease", start)
	}
	first, again := proto.CloneOf(start), leases[i]
	if first.Turn != nil { // only the first start can rely on the worker's memory
		first.Claimed = false
		first.Canary = again.Canary
		first.Turn.History = again.Turn.GetHistory()
		if first.Turn.Step != nil {
			first.Turn.Step.Offer = nil
		}
	}
	if !proto.Equal(first, again) {
		script.Fatalf("the start is {%v}, but a new leader would send {%v}", first, again)
	}
}

func (w *world) latestStart(call string) *messages.Start {
	id, _ := w.call(call)
	starts := w.starts[id]
	if len(starts) == 0 {
		script.Fatalf("call %s has never started: it is %s", call, w.describeCall(w.getCall(call)))
	}
	return starts[len(starts)-1]
}

// attempt returns the start of the attempt that a line ends.
func (w *world) attempt(l *script.Line) *messages.Start {
	name := l.Words[0]
	if l.Has("late") {
		id, _ := w.call(name)
		i := slices.IndexFunc(w.starts[id], func(s *messages.Start) bool { return int(s.Attempt) == l.Int("late", 0) })
		if i < 0 {
			l.Fatalf("call %s has had no attempt %d", name, l.Int("late", 0))
		}
		return w.starts[id][i]
	}
	start := w.latestStart(name)
	if !slots.Leased(w.groups[start.Group].state, start) {
		l.Fatalf("call %s is not running: it is %s\nto end an earlier attempt, add late=%d", name, w.describeCall(w.getCall(name)), start.Attempt)
	}
	return start
}

// ending returns a command that ends an attempt with an outcome. failure is the default type of its error.
func ending(outcome messages.Outcome, failure string) func(*world, *script.Line) {
	return func(w *world, l *script.Line) {
		start := w.attempt(l)
		c := &messages.Complete{Session: start.Session, Slot: start.Slot, Call: start.Call, Attempt: start.Attempt, Outcome: outcome}
		if l.Name == "finish-batch" {
			c.Members = memberOutcomes(l.List("results"))
		} else if outcome == messages.Outcome_OK {
			c.Result = jsonValue(l.Text("result", "null"))
		}
		if failure != "" {
			c.Failure = &messages.Failure{Type: l.Text("error", failure), Message: l.Text("message", "")}
		}
		if len(l.Clauses) > 0 || outcome == messages.Outcome_SUSPENDED {
			c.Changes = w.changes(start, l.Clauses)
		}
		w.setFields(c, l.Rest)
		completed := w.request(w.groups[start.Group], c).GetCompleted()
		if completed.GetStale() {
			w.printf("%s: the outcome of attempt %d is ignored", l.Words[0], c.Attempt)
		}
		if completed.GetClaimRefused() {
			w.printf("%s: its claim of the next turn is refused", l.Words[0])
		}
	}
}

func memberOutcomes(results []string) (all []*messages.MemberOutcome) {
	for _, text := range results {
		m := &messages.MemberOutcome{Outcome: messages.Outcome_OK, Result: jsonValue(text)}
		if kind, failed := strings.CutPrefix(text, "!"); failed {
			m = &messages.MemberOutcome{Outcome: messages.Outcome_EXCEPTION, Failure: &messages.Failure{Type: kind, Message: "its own message"}}
		}
		all = append(all, m)
	}
	return all
}
