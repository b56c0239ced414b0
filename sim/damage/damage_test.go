//go:build e2e

package damage

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"

	"golang.org/x/sync/semaphore"

	"github.com/elasticcode/flow/sim/chaos"
)

// maxServers limits the servers that run concurrently. They mostly wait for timers.
const maxServers = 12

func TestEveryDamage(t *testing.T) {
	names, layouts := strings.Fields(os.Getenv("DAMAGE")), []layout(nil)
	generate := len(names) == 0
	if generate {
		layouts = chaos.Sized(sampleLayouts, allLayouts)
		for _, p := range pinned {
			names = append(names, p.name)
		}
	}
	var cases []testCase
	needed := slices.Clone(layouts)
	for _, name := range names {
		c := parseCase(t, name)
		if cases = append(cases, c); !slices.Contains(needed, c.layout) {
			needed = append(needed, c.layout)
		}
	}
	networks := saveAll(t, needed)
	if generate {
		cases = append(cases, chaos.Sized(sample, allPairs)(allCases(layouts, networks))...)
	}
	t.Logf("running %d cases; repeat one with: DAMAGE=NAME make damage", len(cases))
	runAll(t, cases, func(t *testing.T, c testCase) { runCase(t, c, networks[c.layout]) })
}

func saveAll(t *testing.T, layouts []layout) map[layout]*savedNetwork {
	var mu sync.Mutex
	repository, networks := newRepository(t), map[layout]*savedNetwork{}
	runAll(t, layouts, func(t *testing.T, l layout) {
		saved := save(t, l, repository)
		mu.Lock()
		defer mu.Unlock()
		networks[l] = saved
	})
	if len(networks) < len(layouts) {
		t.Fatal("not all networks were saved")
	}
	return networks
}

// servers returns a network's share of maxServers. The 25 groups of a large one elect no leaders if they
// are short of CPU time, so it runs alone.
func (l layout) servers() int64 {
	if l.size > 3 {
		return maxServers
	}
	return int64(l.size)
}

// runAll runs a subtest for each item. t.Parallel would limit them by the number of CPUs.
func runAll[T interface{ servers() int64 }](t *testing.T, items []T, run func(*testing.T, T)) {
	var running sync.WaitGroup
	defer running.Wait()
	free := semaphore.NewWeighted(maxServers)
	for _, item := range items {
		chaos.Succeeds(t, free.Acquire(t.Context(), item.servers()))
		running.Go(func() {
			defer free.Release(item.servers())
			t.Run(fmt.Sprint(item), func(t *testing.T) { run(t, item) })
		})
	}
}
