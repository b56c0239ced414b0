//go:build e2e

package sim

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"
)

// load gives what `make sim` has built, to all tests the same: loading it takes a
// second, and the memory of its machine code is that of two nodes.
var load = sync.OnceValues(func() (*Guest, error) {
	cache, err := os.UserCacheDir()
	if err != nil {
		return nil, err
	}
	return Load(context.Background(), filepath.Join("..", "bin", "node.wasm"), filepath.Join(cache, "elasticflow-sim"))
})

func guest(t *testing.T) *Guest {
	t.Helper()
	g, err := load()
	if err != nil {
		t.Fatal(err)
	}
	return g
}

// TestCorpus runs what once broke a promise, or is worth keeping for another
// reason, which its file says. No change waits for those in its folder long.
func TestCorpus(t *testing.T) {
	t.Parallel()
	g := guest(t)
	files, err := filepath.Glob(filepath.Join("corpus", "*.json"))
	long, errLong := filepath.Glob(filepath.Join("corpus", "long", "*.json"))
	if errors.Join(err, errLong) != nil || len(files) == 0 || len(long) == 0 {
		t.Fatalf("%d and %d files, %v", len(files), len(long), errors.Join(err, errLong))
	}
	for _, file := range slices.Concat(files, long) {
		t.Run(filepath.Base(file), func(t *testing.T) {
			if testing.Short() && slices.Contains(long, file) {
				t.Skip("`make long` runs it")
			}
			t.Parallel()
			o, err := ReadOptions(file)
			if err != nil {
				t.Fatal(err)
			}
			r, err := Run(t.Context(), g, o)
			if err != nil {
				t.Fatal(err)
			}
			t.Logf("%s in %s, faults %v", r.Simulated, r.Took.Round(time.Millisecond), r.Faults)
			if len(r.Violations) > 0 {
				t.Errorf("sim replay sim/%s: %s", file, r.Violations[0])
			}
		})
	}
}

// seed is one that nobody tried before, or for each change the same, so that what fails is
// what changed.
func seed() uint64 {
	if testing.Short() {
		return 1
	}
	return uint64(time.Now().UnixNano())
}

// TestFreshSeeds is a small swarm. A failure leaves a folder that replays it.
func TestFreshSeeds(t *testing.T) {
	if testing.Short() {
		t.Skip("`make long` runs it")
	}
	t.Parallel()
	g := guest(t)
	const jobs, n = 2, 5
	s := Swarm{Base: Options{For: Settle + 15*time.Second, Faults: Kinds(), Buggify: Points(), Snapshot: DefaultSnapshot}, First: seed(), Seeds: n, Jobs: jobs}
	err := s.Run(t.Context(), g, func(o Options, r *Result) error {
		t.Logf("seed %d: %d nodes, %s in %s, faults %v", o.Seed, o.Nodes, r.Simulated, r.Took, r.Faults)
		if len(r.Violations) == 0 {
			return nil
		}
		dir := filepath.Join("..", "sim-failures", fmt.Sprintf("seed-%d", o.Seed))
		t.Errorf("sim replay %s: %s", dir, r.Violations[0])
		_, err := Keep(t.Context(), g, o, dir)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}

func simulate(t *testing.T, g *Guest, o Options) *Result {
	t.Helper()
	r, err := Run(t.Context(), g, o)
	if err != nil {
		t.Fatal(err)
	}
	t.Logf("seed %d: %s in %s, hash %s, faults %v", o.Seed, r.Simulated, r.Took, r.Hash, r.Faults)
	for _, v := range r.Violations {
		t.Errorf("seed %d: %s", o.Seed, v)
	}
	return r
}

// TestTheSameSeedIsTheSameRun runs a seed with all faults twice: here, and in a
// process that has one processor. It wants the same hash.
func TestTheSameSeedIsTheSameRun(t *testing.T) {
	t.Parallel()
	o := Options{Seed: seed(), Nodes: 3, For: Settle + 10*time.Second, Faults: Kinds(), Buggify: Points(), Snapshot: DefaultSnapshot}
	if testing.Short() {
		o = o.light()
	}
	g := guest(t) // first, so that the other process finds it compiled
	other := make(chan string)
	go func() { other <- onOneProcessor(t, o) }()
	r := simulate(t, g, o)
	if again := <-other; again != r.Hash {
		t.Errorf("bin/sim run --seed %d --for %s has the hash %s, and on one processor %s", o.Seed, o.For, r.Hash, again)
	}
	if len(r.Script) == 0 {
		t.Errorf("the run had no fault: %v", r.Faults)
	}
}

// onOneProcessor gives the hash that bin/sim tells in its last line. Whether the
// run broke a promise is judged here.
func onOneProcessor(t *testing.T, o Options) string {
	text, err := json.Marshal(o)
	file := filepath.Join(t.TempDir(), fileOptions)
	if err := errors.Join(err, os.WriteFile(file, text, 0o644)); err != nil {
		t.Error(err)
		return ""
	}
	c := exec.CommandContext(t.Context(), filepath.Join("..", "bin", "sim"), "replay", file)
	c.Env = append(os.Environ(), "GOMAXPROCS=1")
	out, err := c.CombinedOutput()
	told := strings.Fields(string(out))
	if len(told) < 2 || told[len(told)-2] != "hash" {
		t.Errorf("%v: %v\n%s", c, err, out)
		return ""
	}
	return told[len(told)-1]
}

// TestAnotherSeedIsAnotherRun: short ones are enough to see it.
func TestAnotherSeedIsAnotherRun(t *testing.T) {
	t.Parallel()
	g := guest(t)
	o := Options{Seed: 8, Nodes: 1, For: Settle + time.Second, Calls: 1}
	one := simulate(t, g, o)
	o.Seed = 9
	if other := simulate(t, g, o); other.Hash == one.Hash {
		t.Errorf("seeds 8 and 9 have the same hash %s", other.Hash)
	}
}
