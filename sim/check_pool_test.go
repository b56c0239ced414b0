package sim

import (
	"testing"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/sim/twin"
)

// promiseOf returns the promise of the first violation, or "".
func promiseOf(broken []Violation) string {
	if len(broken) == 0 {
		return ""
	}
	return broken[0].Promise
}

func TestViolationsOfWorkerNodesAreFound(t *testing.T) {
	for then, want := range map[string]string{"w1: stopped": "", "n1: stopped": promisePool, "n1: denied query": promiseAllowed, "w1: applied 0 7 ab": promiseNoReplica} {
		if broken := checkPool(kv.NewMap(), told("n1: booted", "w1: booted", then)); promiseOf(broken) != want {
			t.Errorf("after %q: found %v, want %q", then, broken, want)
		}
	}
}

func TestLeakedSecretIsFound(t *testing.T) {
	own, foreign := twin.SecretValue(twin.OwnSecret), twin.SecretValue(twin.ForeignSecret)
	for _, c := range []struct {
		machine, data  string
		onDisk, leaked bool
	}{
		{"w1", own, false, false},
		{"w1", own, true, true},
		{"w1", foreign, false, true},
		{"w1", "KEY=" + twin.ForeignSecret, false, true},
		{"n1", foreign, false, false},
	} {
		m := &machine{world: &World{}, name: c.machine}
		if m.inspect([]byte(c.data), c.onDisk); len(m.world.broken) > 0 != c.leaked {
			t.Errorf("%+v: found %v", c, m.world.broken)
		}
	}
}

func TestPoolFlowIsValid(t *testing.T) {
	if _, err := ParseFlow(poolFlow); err != nil {
		t.Fatal(err)
	}
}
