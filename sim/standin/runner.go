package standin

import (
	"fmt"
	"math/rand/v2"

	"github.com/elasticcode/flow/internal/fault/plant"
	"github.com/elasticcode/flow/messages"
)

// evictOneIn is how often a runner forgets a suspended call.
const evictOneIn = 8

// Runner runs attempts as one worker process would. It caches suspended durable calls.
type Runner struct {
	ReadMap MapReader // of the next attempt

	rng    *rand.Rand
	cached map[messages.CallID]*instance
	chains map[string]link // by actor
}

// NewRunner returns a runner with an empty cache. rng decides which attempts fail.
func NewRunner(rng *rand.Rand) *Runner {
	return &Runner{rng: rng, cached: map[messages.CallID]*instance{}, chains: map[string]link{}}
}

// Attempt is what a runner reports for an attempt.
type Attempt struct {
	Appends []Append           // sent before the end
	End     *messages.Complete // the outcome with its result, failure and changes; nil after a miss
	Miss    uint32             // the first turn that the runner lacks, or 0
}

// Append is an item of a generator or a step, with the checkpoint that must commit with it.
type Append struct{ Item, Checkpoint []byte }

// Run runs an attempt of a function of Module.
func (r *Runner) Run(s *messages.Start) (a Attempt) {
	if s.Kind.IsStep() {
		return r.closure(s)
	}
	if s.Kind.IsBatch() {
		return Attempt{End: r.batch(s)}
	}
	f, _ := Find(s.Function)
	if s.Kind != f.Kind {
		// No checker tolerates a stall with this type.
		return Attempt{End: stall(fmt.Sprintf("%s was started as %s", s.Function, s.Kind))}
	}
	fails := r.rng.Float64() < f.Fails || f.Name == "step" && IsBroken(s.Commit) || r.isThrottled(s)
	switch {
	case f.Kind.Durable():
		return r.turn(s)
	case f.Kind.Method():
		if a.End = r.chained(s, fails); a.End == nil {
			return Attempt{Miss: 1}
		}
		if failure := r.addWrites(s, a.End); failure != nil {
			a.End.Outcome, a.End.Result, a.End.Failure = messages.Outcome_BAD_RESULT, nil, failure
			return a
		}
	case f.Kind == messages.FunctionKind_FUNCTION_GENERATOR:
		count := Argument[int](s.Arguments, 1)
		for i := decode[int](s.Checkpoint); i < count && (!fails || r.rng.IntN(3) > 0); i++ {
			a.Appends = append(a.Appends, Append{[]byte(Item(i)), encode(i + 1)})
		}
		a.End = &messages.Complete{Outcome: messages.Outcome_OK, Result: encode(count)}
	default:
		result := fmt.Sprintf("%s(%s,%s)", f.Name, Argument[string](s.Arguments, 0), Argument[string](s.Arguments, 1))
		a.End = &messages.Complete{Outcome: messages.Outcome_OK, Result: encode(result)}
	}
	if fails {
		// Unlike a real runner, this one still reports its changes. The partition must ignore them.
		a.End.Outcome, a.End.Result = messages.Outcome_EXCEPTION, nil
		a.End.Failure = &messages.Failure{Type: "RuntimeError", Message: "injected failure"}
		if r.isThrottled(s) {
			a.End.Snooze = &messages.Snooze{After: r.rng.Int64N(150)}
		}
	}
	return a
}

func stall(reason string) *messages.Complete {
	return &messages.Complete{Outcome: messages.Outcome_STALLED, Failure: &messages.Failure{Type: "mismatch", Message: reason}}
}

// method runs a method of Account that is not durable.
func method(s *messages.Start, state []byte) *messages.Complete {
	account, changes := decode[Account](state), &messages.Changes{}
	account.Balance += Amount(s.Function, s.Arguments)
	_, tick := messages.SplitMethod(Tick)
	switch s.Function {
	case Read:
		return &messages.Complete{Outcome: messages.Outcome_OK, Result: encode(account)}
	case Transfer:
		changes.Requests = []*messages.Request{{Number: 1, Target: Argument[string](s.Arguments, 2),
			Arguments: arguments(Argument[string](s.Arguments, 3), Argument[int64](s.Arguments, 1))}}
	case Remind:
		after := Argument[int64](s.Arguments, 1)
		changes.Reminders = []*messages.Reminder{{Method: tick, After: after, Every: Argument[int64](s.Arguments, 2), Cancel: after == 0}}
	case Tick:
		if account.Version%2 == 0 { // so that a repeating reminder stops
			changes.Reminders = []*messages.Reminder{{Method: tick, Cancel: true}}
		}
	}
	return commit(account, changes)
}

// Amount returns what a call of a method adds to its actor's balance.
func Amount(function string, a *messages.Arguments) int64 {
	switch function {
	case Deposit:
		return Argument[int64](a, 1)
	case Transfer:
		return -Argument[int64](a, 1)
	}
	return 0
}

// commit ends a method that has changed an account.
func commit(account Account, changes *messages.Changes) *messages.Complete {
	account.Version++
	changes.State = encode(account)
	return &messages.Complete{Outcome: messages.Outcome_OK, Result: changes.State, Changes: changes}
}

// turn finds or rebuilds the instance of a durable call, and runs its next turn.
func (r *Runner) turn(s *messages.Start) Attempt {
	id, t := messages.CallIDFrom(s.Call), s.Turn
	in := r.cached[id]
	delete(r.cached, id)
	history := t.History
	switch {
	case in != nil && t.Tag != 0 && t.Tag == in.tag:
		history = nil
	case t.Turn.Number == 1 || len(history) > 0 && history[0].Number == 1:
		in = newInstance(s)
	case in == nil || in.tag != 0 || in.start.Attempt != s.Attempt || len(history) == 0 || history[0].Number != in.turns+1:
		return Attempt{Miss: 1}
	}
	in.start = s
	for _, recorded := range history {
		if !in.replay(recorded) {
			return Attempt{End: stall(fmt.Sprintf("turn %d differs from its record", recorded.Number))}
		}
	}
	if in.tag == 0 && in.turns+1 < t.Turn.Number {
		r.cached[id] = in
		return Attempt{Miss: in.turns + 1}
	}
	end := in.run(t.Turn)
	if in.tag = s.Attempt; plant.On(plant.TagIsCounter) {
		in.tag = t.Turn.Number
	}
	if in.end == nil && r.rng.IntN(evictOneIn) > 0 {
		r.cached[id] = in
	}
	return Attempt{End: end}
}
