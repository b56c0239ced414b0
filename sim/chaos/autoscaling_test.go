//go:build e2e

package chaos

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"
)

const callsItself = `from elasticcode import Socket

def down(depth):
    return depth and Socket("nested.down")(depth - 1)
`

// demandIs waits until every server reports a number of CPUs as the default scheduler's demand.
func (f *fleet) demandIs(cpus float64) {
	f.t.Helper()
	for _, server := range f.w.Nodes {
		f.until(fmt.Sprintf("%s to report a demand of %v CPUs", server.Name, cpus), soon, func() bool {
			response, err := http.Get("http://" + server.Address() + "/flow.v1/demand/default")
			if err != nil {
				return false
			}
			defer response.Body.Close()
			var demand map[string]float64
			return response.StatusCode == http.StatusOK && json.NewDecoder(response.Body).Decode(&demand) == nil && demand["cpu"] == cpus
		})
	}
}

func (l *lab) explanationHas(id, text string) {
	l.t.Helper()
	l.until(fmt.Sprintf("the explanation of call %s to contain %q", id, text), soon, func() bool {
		why, err := l.c.Explain(l.t.Context(), id)
		return err == nil && strings.Contains(why.Text, text)
	})
}

func TestDemandFollowsCallsWithinLimits(t *testing.T) {
	f := newFleet(t, 3)
	f.commit(f.repository, "held.py", waitsForFile)
	f.commit(f.repository, "nested.py", callsItself)
	f.cli("spawn", "-g", f.repository, "-m", "held", "--call-cpus", "0.25", "--no-wait")
	f.demandIs(0.25) // an empty pool needs a node on which the new code can start
	f.join(1)
	f.demandIs(0)

	var ids []string
	var latches []latch
	for range 6 {
		held := newLatch(t, f.w)
		ids, latches = append(ids, f.submit("held.until", held.argument())), append(latches, held)
	}
	f.explanationHas(ids[5], "-w 1 is the limit (to raise it: flowcli update processor held -w auto)")
	f.cli("add", "quota", "team", "--processors", "held,nested", "--cpus", "1")
	f.cli("update", "processor", "held", "-w", "auto")
	f.explanationHas(ids[5], "quota team is fully used, so held has 4 of the 6 slots it wants")
	f.demandIs(1)
	f.cli("update", "quota", "team", "--cpus", "2")
	f.demandIs(1.5)
	f.until("all calls to run", soon, func() bool {
		return strings.Contains(f.cli("ls", "demand", "-o", "tsv"), "held\tdefault\t0\t6\t6\t6\t")
	})
	for _, held := range latches {
		held.open()
	}
	for _, id := range ids {
		if call := f.ended(id, "finished"); call.GetResult() != "1" {
			t.Errorf("scaling repeated an attempt: %v", call)
		}
	}

	f.cli("proc", "stop", "held")
	f.cli("spawn", "-g", f.repository, "-m", "nested", "-w", "auto")
	id := f.submit("nested.down", "2")
	f.until("the deadlock to be explained", soon, func() bool { return strings.Contains(f.cli("explain", "call", id), "quota team allows no more slots") })
	f.cli("delete", "quota", "team")
	f.ended(id, "finished")
}
