package audit

import (
	"testing"

	"github.com/elasticcode/flow/messages"
)

func TestCommitOrderOfAChain(t *testing.T) {
	const ok, raised, method = messages.Outcome_OK, messages.Outcome_EXCEPTION, messages.FunctionKind_FUNCTION_METHOD
	id := func(seq int) []byte { return messages.NewCallID("chain", 1, 0).At(seq).Bytes() }
	start := func(seq int, after string) *messages.Start {
		return &messages.Start{Call: id(seq), Socket: "s", Kind: method, RunAhead: true, After: after, Arguments: messages.Only([]byte(`"ada"`))}
	}
	outcome := func(seq int, o messages.Outcome) any { return &messages.Complete{Call: id(seq), Outcome: o} }
	end := func(seq int) any { return &messages.Ended{Call: &messages.Call{Id: id(seq), Seq: uint64(seq)}} }
	for name, test := range map[string]struct {
		commands [][]any
		problems int
	}{
		"in order":              {[][]any{{outcome(1, ok), end(1)}, {outcome(2, ok), end(2)}}, 0},
		"in order in a batch":   {[][]any{{outcome(1, ok), outcome(2, ok), end(1), end(2)}}, 0},
		"after a final failure": {[][]any{{outcome(1, raised), outcome(2, ok), end(1), end(2)}}, 0},
		"reversed":              {[][]any{{outcome(2, ok), end(2)}, {outcome(1, ok), end(1)}}, 1},
		"reversed in a batch":   {[][]any{{outcome(2, ok), outcome(1, ok), end(2), end(1)}}, 1},
		"before a retry":        {[][]any{{outcome(1, raised), outcome(2, ok), end(2)}, {start(1, "")}, {outcome(1, ok), end(1)}}, 1},
		"before a cancellation": {[][]any{{outcome(1, raised), outcome(2, ok), end(2)}, {end(1)}}, 1},
	} {
		t.Run(name, func(t *testing.T) {
			ks := newKeys(&timeline{sockets: map[string]*messages.ConfigureSocket{"s": {Kind: method, RunAhead: true}},
				calls: map[messages.CallID]*tracked{}, children: map[messages.CallID][]*tracked{}})
			observe := func(what any) {
				ks.What = what
				ks.observe(ks.record())
			}
			observe(start(1, ""))
			observe(start(2, "1"))
			for _, events := range test.commands {
				ks.At++
				for _, what := range events {
					if m, is := what.(*messages.Complete); is {
						observe(LeaseEnded{messages.CallIDFrom(m.Call)})
					}
					observe(what)
				}
			}
			if ks.finishChains(); len(ks.problems) != test.problems {
				t.Errorf("problems = %v, want %d", ks.problems, test.problems)
			}
		})
	}
}
