package standin

import (
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/elasticcode/flow/messages"
)

// Row is the value that a call passes to a socket with batches.
type Row struct {
	Key   string `json:"key"`
	Token string `json:"token"` // unique, and secret to all other callers
}

// NewRow returns a row with a new token.
func NewRow(rng *rand.Rand, key string) Row { return Row{key, fmt.Sprintf("t%016x", rng.Uint64())} }

// Result returns the result of a row's call.
func (r Row) Result() []byte { return encode("stored " + r.Token) }

// BatchSockets returns the application's sockets, and some whose calls run in batches.
func BatchSockets() []Socket {
	return append(Sockets(),
		Socket{Name: "shop.bulk", Function: "step", Keys: &messages.KeyRules{Per: "key", Batch: 4, MaxWait: 30}, Plug: messages.ResultPlug},
		Socket{Name: "bank.ledger", Function: "step", Keys: &messages.KeyRules{Per: "key", Batch: 3, MaxWait: 30, Concurrency: 1}})
}

// BatchScenario returns random actions for those sockets: a burst of calls, some of which are cancelled.
func BatchScenario(rng *rand.Rand) (actions []Action) {
	target := []string{"shop.bulk", "bank.ledger"}[rng.IntN(2)]
	row := func() *messages.Arguments {
		return arguments(NewRow(rng, fmt.Sprint("k", rng.IntN(2))))
	}
	calls := 1 + rng.IntN(6)
	for range calls {
		a := Action{Verb: Submit, Target: target, Calls: []*messages.Arguments{row()}}
		if rng.IntN(5) == 0 {
			a.Verb, a.Calls = SubmitBatch, append(a.Calls, row(), row(), row(), row())
		}
		actions = append(actions, a)
	}
	for range rng.IntN(3) {
		actions = append(actions, Action{Verb: Cancel, Call: rng.IntN(calls), After: time.Duration(rng.IntN(20)) * time.Millisecond})
	}
	if rng.IntN(8) == 0 {
		actions = append(actions, Action{Verb: Deploy, Target: target})
	}
	return actions
}

// batch runs a batch. Its log and the message of its error have the values of all members.
func (r *Runner) batch(s *messages.Start) *messages.Complete {
	end := &messages.Complete{Outcome: messages.Outcome_OK}
	for i, value := range s.Arguments.Positional {
		row := Argument[Row](s.Arguments, i)
		m := &messages.MemberOutcome{Outcome: messages.Outcome_OK, Result: row.Result()}
		if r.rng.IntN(8) == 0 {
			m = &messages.MemberOutcome{Outcome: messages.Outcome_EXCEPTION, Failure: &messages.Failure{Type: "ValueError", Message: row.Token}}
		}
		end.Members, end.Log = append(end.Members, m), append(end.Log, value...)
	}
	switch r.rng.IntN(12) {
	case 0:
		end.Members = end.Members[1:]
	case 1, 2:
		end.Outcome, end.Members, end.Failure = messages.Outcome_EXCEPTION, nil, &messages.Failure{Type: "RuntimeError", Message: string(end.Log)}
	}
	return end
}
