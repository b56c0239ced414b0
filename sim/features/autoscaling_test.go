//go:build e2e

package features

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/elasticcode/flow/internal/testsupport/conditions"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/sim/chaos"
)

const callsItself = `from elasticcode import Socket

def down(depth):
    return depth and Socket("nested.down")(depth - 1)
`

// demandIs waits until every server reports a number of CPUs as the default scheduler's demand.
func (f *fleet) demandIs(cpus float64) {
	f.T.Helper()
	for _, server := range f.Network.Nodes {
		f.Until(fmt.Sprintf("%s to report a demand of %v CPUs", server.Name, cpus), soon, func() bool {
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
	l.T.Helper()
	l.Until(fmt.Sprintf("the explanation of call %s to contain %q", id, text), soon, func() bool {
		why, err := l.Client.Explain(l.T.Context(), id)
		return err == nil && strings.Contains(why.Text, text)
	})
}

func TestDemandFollowsCallsWithinLimits(t *testing.T) {
	conditions.Skip(t, conditions.CountsPerShard, conditions.Sharded)
	f := newFleet(t, 3)
	f.Commit(f.Repository, "held.py", chaos.WaitsForFile)
	f.Commit(f.Repository, "nested.py", callsItself)
	f.CLI("spawn", "-g", f.Repository, "-m", "held", "--call-cpus", "0.25", "--no-wait")
	f.demandIs(0.25) // an empty pool needs a node on which the new code can start
	f.join(1)
	f.demandIs(0)

	var ids []string
	var latches []chaos.Latch
	for range 6 {
		held := chaos.NewLatch(t, f.Network)
		ids, latches = append(ids, f.Submit("held.until", held.Argument())), append(latches, held)
	}
	f.explanationHas(ids[5], "-w 1 is the limit (to raise it: flowcli update processor held -w auto)")
	f.CLI("add", "quota", "team", "--processors", "held,nested", "--cpus", "1")
	f.CLI("update", "processor", "held", "-w", "auto")
	f.explanationHas(ids[5], "quota team is fully used, so held has 4 of the 6 slots it wants")
	f.demandIs(1)
	f.CLI("update", "quota", "team", "--cpus", "2")
	f.demandIs(1.5)
	f.Until("all calls to run", soon, func() bool {
		return strings.Contains(f.CLI("ls", "demand", "-o", "tsv"), "held\tdefault\t0\t6\t6\t6\t")
	})
	for _, held := range latches {
		held.Open()
	}
	for _, id := range ids {
		if call := f.Ended(id, "finished"); call.GetResult() != "1" {
			t.Errorf("scaling repeated an attempt: %v", call)
		}
	}

	f.CLI("proc", "stop", "held")
	f.CLI("spawn", "-g", f.Repository, "-m", "nested", "-w", "auto")
	id := f.Submit("nested.down", "2")
	f.Until("the deadlock to be explained", soon, func() bool { return strings.Contains(f.CLI("explain", "call", id), "quota team allows no more slots") })
	f.CLI("delete", "quota", "team")
	f.Ended(id, "finished")
}

func TestAddingConcurrencyReplacesOnlyTheDefaultLimit(t *testing.T) {
	conditions.Skip(t, conditions.CountsPerShard, conditions.Sharded)
	const table = "[tool.elasticcode]\napp = \"shop\"\nedition = 3\n"
	l := newLab(t, 1)
	repository := l.NewRepository("pyproject.toml", table)
	l.Commit(repository, "shop.py", "from elasticcode import task\n\n@task\ndef f(): ...\n")
	spawn := func(name string) string { return "spawn -g " + repository + " --prefix " + name + " -n " + name }
	l.exits(spawn("default"), 0, "processor default: added")
	l.exits(spawn("chosen"), 0, "processor chosen: added")
	l.exits(spawn("two")+" -w 2", 0, "processor two: added")

	l.Commit(repository, "pyproject.toml", table+"concurrency = 8\n")
	l.exits(spawn("default"), 0, "changed from -w 1 to -w auto")
	l.exits(spawn("chosen")+" -w 1", 0, "-w 1 still limits")
	l.exits(spawn("two"), 0, "-w 2 still limits")
	for name, want := range map[string]string{"default": "auto", "chosen": "1", "two": "2"} {
		found, err := l.Client.Get(t.Context(), messages.Kind_KIND_PROCESSOR, name)
		l.Must(err)
		l.WantText("-w of "+name, found.Object.GetProcessor().ConcurrencyText(), want)
	}
}
