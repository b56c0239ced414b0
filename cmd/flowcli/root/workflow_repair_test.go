package root

import (
	"strings"
	"testing"

	"github.com/elasticcode/flow/messages"
)

func TestRepairSaysWhatIsLeftToDo(t *testing.T) {
	const pinned, failed = messages.CallRepair_CALL_REPAIR_PINNED, messages.CallRepair_CALL_REPAIR_FAILED
	for _, c := range []struct {
		name, step string
		result     *messages.RepairedCall
		fails      bool
		want, not  string
	}{
		{"misspelled", "stock.resreve", &messages.RepairedCall{Outcome: pinned}, true, "no step stock.resreve in 1 call, only stock.reserve", "pinned"},
		{"without its prefix", "reserve", &messages.RepairedCall{Outcome: pinned}, true, "only stock.reserve", "pinned"},
		{"a socket that no call has reached", doThis, &messages.RepairedCall{Outcome: pinned}, false, "only stock.reserve", "correct the name"},
		{"ran on other code", "stock.reserve", &messages.RepairedCall{Outcome: pinned}, false, "while it has a node", "found no step"},
		{"nothing left to repair", "later", &messages.RepairedCall{}, false, "only stock.reserve", "correct the name"},
		{"mismatch", "stock.reserve", &messages.RepairedCall{Outcome: failed}, true, "an earlier --from", "pending"},
		{"no node", "stock.reserve", &messages.RepairedCall{Outcome: failed, Plan: &messages.RewindPlan{Turn: 1}}, true, "continues when a node", "could not be"},
	} {
		for _, selection := range []string{stalledID, "--state running --yes"} {
			s := durableShell(t)
			c.result.Id, s.fake.durable.repair = stalledID, c.result
			r := s.run(strings.Fields("workflow upgrade " + selection + " --ran " + c.step + "=1.4")...)
			if (r.code != 0) != c.fails || !strings.Contains(r.err, c.want) || strings.Contains(r.out+r.err, c.not) {
				t.Errorf("%s, with %s: got %+v; want %q, but not %q", c.name, selection, r, c.want, c.not)
			}
		}
	}
}
