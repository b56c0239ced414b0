//go:build e2e

package features

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/elasticcode/flow/internal/testsupport/conditions"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/sim/chaos"
)

var indexedActors = flag.Int("indexed-actors", 100_000, "number of actors in TestCostOfIndexes")

const ledgerModule = `
from elasticcode import actor

class Row:
    def put(self, n):
        self.pad, self.n, self.name = "x" * 2000, n, f"name{n}"

@actor(%s)
class Large(Row): pass

@actor(index=["n"])
class Small(Row): pass

@actor(index=["n"], unique=["name"])
class Indexed(Row): pass

@actor
class Plain(Row): pass
`

// timings collects the durations of requests.
type timings []time.Duration

func (t *timings) add(request func()) {
	began := time.Now()
	request()
	*t = append(*t, time.Since(began))
}

func (t timings) percentile(p int) time.Duration {
	return slices.Sorted(slices.Values(t))[len(t)*p/100]
}

// numberedRows returns a file of actors whose values count from first.
func (l *lab) numberedRows(class string, count, first int) string {
	var rows strings.Builder
	for i := range count {
		fmt.Fprintf(&rows, `{"class":%q,"actor_id":"%d","state":{"n":%d}}`+"\n", class, uint32(i)*2654435761, first+i)
	}
	return l.file(rows.String())
}

// lookUp returns a request for a page of actors with their states.
func (l *lab) lookUp(class string, where *messages.ActorFilter, want int) func() {
	return func() {
		where.Attribute = "n"
		page, err := l.Client.FindActors(l.T.Context(), &messages.FindActorsRequest{Class: class, Where: where, Rows: 20, State: true})
		if l.Must(err); len(page.Actors) != want {
			l.T.Fatalf("%v finds %d actors, want %d", where, len(page.Actors), want)
		}
	}
}

// TestCostOfIndexes logs what lookups, builds and writes cost, as ratios within one run.
func TestCostOfIndexes(t *testing.T) {
	chaos.Long(t)
	conditions.Skip(t, conditions.RefusedByShards, conditions.Sharded) // it measures batches of methods
	const few, samples = 10_000, 1000
	l, many, random := newLab(t, 1), *indexedActors, rand.New(rand.NewPCG(90, 0))
	report := func(what string, got, baseline time.Duration) {
		t.Logf("%s: %v against %v, ratio %.2f", what, got, baseline, float64(got)/float64(baseline))
	}
	repository := l.NewRepository("ledger.py", fmt.Sprintf(ledgerModule, ""))
	l.CLI("spawn", "-g", repository, "-m", "ledger", "-w", "2")
	l.CLI("spawn", "-g", l.NewRepository("game.py", fmt.Sprintf(ledgerModule, "")), "-m", "game", "-w", "1",
		fmt.Sprint("--partition=", l.Get(messages.Kind_KIND_PROCESSOR, "ledger").GetProcessor().Partition))
	idle := func() { time.Sleep(50 * time.Millisecond) }
	l.measure(idle, "import", "--force", l.numberedRows("ledger.Small", few, 0))
	l.measure(idle, "import", "--force", l.numberedRows("ledger.Large", many, 0))

	// Another processor's methods share the partition, and do not wait for the deployment's new workers.
	var quiet, building timings
	method := func() { l.Run("game.Plain.put", fmt.Sprintf("[%d, 1]", random.IntN(100)), "finished") }
	for range samples {
		quiet.add(method)
	}
	l.Commit(repository, "ledger.py", fmt.Sprintf(ledgerModule, `index=["n"]`))
	deployed := background(t, func() { l.CLI("spawn", "-g", repository, "-m", "ledger") })
	for {
		page, err := l.Client.ListActors(t.Context(), &messages.ListActorsRequest{Class: "ledger.Large", Rows: 1})
		if l.Must(err); len(page.Indexes) == 0 {
			time.Sleep(time.Millisecond)
		} else if building.add(method); !page.Indexes[0].Building {
			break
		}
	}
	deployed()
	report(fmt.Sprintf("p99 of %d methods during a build, and before it", len(building)), building.percentile(99), quiet[samples/10:].percentile(99))

	var equal, twenty [2]timings
	var resting, changing, changed timings
	lowest := l.lookUp("ledger.Large", &messages.ActorFilter{}, 20)
	for range samples {
		for i, class := range []string{"ledger.Small", "ledger.Large"} {
			value := func() string { return fmt.Sprint(random.IntN([]int{few, many}[i] - 20)) }
			equal[i].add(l.lookUp(class, &messages.ActorFilter{Equals: value()}, 1))
			twenty[i].add(l.lookUp(class, &messages.ActorFilter{Start: value()}, 20))
		}
		resting.add(lowest)
	}
	report(fmt.Sprintf("equality among %d and %d actors", many, few), equal[1].percentile(50), equal[0].percentile(50))
	report(fmt.Sprintf("a range of 20 among %d and %d actors", many, few), twenty[1].percentile(50), twenty[0].percentile(50))

	// The lowest values move to the end, so each lookup starts at all deleted entries.
	l.measure(func() { changing.add(lowest) }, "import", "--force", l.numberedRows("ledger.Large", many, many), "--replace-until", time.Now().UTC().Format(time.RFC3339Nano))
	for end := time.Now().Add(6 * time.Second); time.Now().Before(end); time.Sleep(5 * time.Millisecond) {
		changed.add(lowest)
	}
	report("the lowest 20 while all values change, and idle", changing.percentile(50), resting.percentile(50))
	report("the lowest 20 in the next 6 s, and idle", changed.percentile(50), resting.percentile(50))

	const rounds, calls = 4, 2000
	var node, all [2]time.Duration
	nodeCPU := func() time.Duration {
		return time.Duration(procField(l.Network.Nodes[0].PID(), "stat", ")", 11, 12)) * 10 * time.Millisecond
	}
	workerCPU := func() (total time.Duration) {
		for _, pid := range l.WorkerPIDs("ledger") {
			total += time.Duration(procField(int(pid), "stat", ")", 11, 12)) * 10 * time.Millisecond
		}
		return total
	}
	for round := range 2 * rounds {
		i := (round + round/2) % 2 // alternates which class goes first
		batch := &messages.SubmitBatchRequest{Socket: []string{"ledger.Plain.put", "ledger.Indexed.put"}[i]}
		for n := range calls {
			batch.Data = append(batch.Data, fmt.Sprintf("[%d, %d]", n%500, round*calls+n))
		}
		nodeBefore, workersBefore := nodeCPU(), workerCPU()
		sent, err := l.Client.SubmitBatch(t.Context(), batch)
		l.Must(err)
		first, err := messages.ParseCallID(sent.First)
		l.Must(err)
		l.Ended(first.At(calls-1).String(), "finished")
		spent := nodeCPU() - nodeBefore
		node[i], all[i] = node[i]+spent, all[i]+spent+workerCPU()-workersBefore
	}
	report("CPU of a method with two indexes, and with none", all[1]/(rounds*calls), all[0]/(rounds*calls))
	report("the node's part of it", node[1]/(rounds*calls), node[0]/(rounds*calls))
}
