package sim

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/elasticcode/flow/sim/checkers"
)

// Swarm is many runs, each of its own seed. A run has some of the kinds of
// events: what goes wrong with one kind alone is seldom seen when all happen at
// once.
type Swarm struct {
	Base  Options       // of every run: the length, the kinds to draw from, nodes and callers (0: drawn, too)
	First uint64        // seed of the first run; the others follow
	Seeds int           // at most so many runs; 0: as many as the time allows
	Time  time.Duration // no run begins after it; 0: no limit
	Jobs  int           // at the same time

	// Workloads limits the swarm to the seeds of these focused runs. If it is empty, no seed is skipped.
	Workloads []string
}

// Run runs the swarm. Each is called with every run's outcome, one at a time.
func (s Swarm) Run(ctx context.Context, g *Guest, each func(Options, *Result) error) error {
	if err := s.checkWorkloads(); err != nil {
		return err
	}
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	var mu sync.Mutex // guards next, seed, and calls of each
	next, seed, began := 0, s.First, time.Now()
	take := func() (Options, bool) {
		mu.Lock()
		defer mu.Unlock()
		if ctx.Err() != nil || s.Seeds > 0 && next >= s.Seeds || s.Time > 0 && time.Since(began) >= s.Time {
			return Options{}, false
		}
		next, seed = next+1, s.seedFrom(seed)+1
		return s.Options(seed - 1), true
	}
	var wait sync.WaitGroup
	for range max(1, s.Jobs) {
		wait.Go(func() {
			for o, ok := take(); ok; o, ok = take() {
				r, err := Run(ctx, g, o)
				mu.Lock()
				if err == nil {
					err = each(o, r)
				}
				mu.Unlock()
				if err != nil {
					cancel(err)
				}
			}
		})
	}
	wait.Wait()
	return context.Cause(ctx)
}

// checkWorkloads returns an error unless the swarm's options allow each of its workloads.
func (s Swarm) checkWorkloads() error {
	for _, name := range s.Workloads {
		seed, err := FocusedSeed(name, 0)
		if err != nil {
			return err
		}
		if _, ok := s.Base.focused(seed); !ok {
			return fmt.Errorf("workload %s has its own nodes, shards, load and faults, which contradict the other options", name)
		}
	}
	return nil
}

// seedFrom returns the first seed from a given one that the swarm does not skip.
func (s Swarm) seedFrom(seed uint64) uint64 {
	for len(s.Workloads) > 0 {
		if w, ok := workloadOf(seed); ok && slices.Contains(s.Workloads, w.name) {
			break
		}
		seed++
	}
	return seed
}

// fullLoadOneIn is how many seeds there are for each one that keeps the full load.
const fullLoadOneIn = 7

// Options returns the options of a seed's run.
func (s Swarm) Options(seed uint64) Options {
	if o, ok := s.Base.focused(seed); ok {
		return o
	}
	return s.mixed(seed)
}

// hasOwnLoad reports whether the user has chosen the load.
func (o Options) hasOwnLoad() bool { return o.Flow != nil || o.Callers > 0 || o.Calls > 0 }

// mixed returns a run with random features and faults. Most are light, unless the user has chosen the
// load. A run that already has a script, such as an outage, stays as it is.
func (s Swarm) mixed(seed uint64) Options {
	o := s.Base.varied(seed)
	if s.Base.hasOwnLoad() || o.Script != nil || stream(seed, "load").IntN(fullLoadOneIn) == 0 {
		return o
	}
	return o.light()
}

// How a swarm varies: one run in so many has no event at all, one in so many a
// single kind, and of the others one in so many has few, where the rest have half:
// with all at once each hides the others.
const (
	calmOneIn   = 12
	singleOneIn = 4
	fewOneIn    = 2
	fewShare    = 0.15
)

// sizes are the networks that a swarm draws from: three nodes are usual.
var sizes = []int{3, 3, 3, 5, 2, 1}

// varied are the options of one run of a swarm.
func (o Options) varied(seed uint64) Options {
	rng := stream(seed, "swarm")
	o.Seed = seed
	ownFlow := o.Flow != nil
	if o.Nodes == 0 {
		o.Nodes = sizes[rng.IntN(len(sizes))]
	}
	if outage, ok := o.asOutage(stream(seed, "outage")); ok && seed%outageOneIn == 0 && !o.Embedded {
		return outage
	}
	if o.Workers == 0 && (o.Embedded || o.Flow == nil && (seed%4 == 1 || seed%8 == 0)) {
		o.Workers = 1 + rng.IntN(swarmWorkers)
	}
	if o.External == 0 && o.Workers == 0 && o.Flow == nil && seed%8 == 6 {
		o.External = 1 + rng.IntN(swarmWorkers)
	}
	o.Blobs = o.Blobs || o.Flow == nil && seed%5 < 2
	o.Faults = o.drawKinds(rng)
	if o.Buggify = subset(rng, o.Buggify); o.Workers > 0 && rng.IntN(2) == 0 {
		o.Buggify = nil // checkSilences skips runs with buggify points
	}
	if o.Callers == 0 {
		o.Callers = 1 + rng.IntN(DefaultCallers)
	}
	if o.Flow == nil && (seed%2 == 0 || o.External > 0 || o.Embedded) {
		o.Flow = StatefulFlow()
	}
	if o.Flow == nil && seed%4 == 3 {
		o.Flow = fenced(builtinFlow(usualFlow))
	}
	if o.Flow == nil && seed%8 == 5 {
		o.Flow = fenced(builtinFlow(poolFlow))
	}
	if o.Flow == nil && seed%8 == 1 {
		o.Flow = automatic(o.defaultFlow())
	}
	if !ownFlow && seed%3 == 1 && seed%4 != 3 && seed%8 != 5 { // fenced calls never share a slot
		o.Flow = widened(cmp.Or(o.Flow, o.defaultFlow()), 2+stream(seed, "concurrency").IntN(swarmConcurrency))
	}
	if o.Zones == 0 && rng.IntN(2) == 0 {
		o.Zones = 2 + rng.IntN(2)
	}
	if o.Shards == 0 && !ownFlow && stream(seed, "shards").IntN(shardedOneIn) == 0 {
		o.Shards = swarmShards
	}
	o.Expect = o.Expect || o.Nodes > 1 && stream(seed, "expect").IntN(2) == 0
	return o
}

// swarmConcurrency is the number of values of the setting concurrency that a seed chooses from.
const swarmConcurrency = 8

// swarmWorkers is the largest number of worker nodes that a seed chooses.
const swarmWorkers = 3

// drawKinds chooses a run's kinds of events. Those of worker nodes are chosen separately, so that
// they are frequent in the runs that have such nodes.
func (o Options) drawKinds(rng *rand.Rand) []string {
	others := without(o.Faults, isPoolKind)
	if o.Workers+o.External == 0 {
		return subset(rng, others)
	}
	pool := without(o.Faults, func(name string) bool { return !isPoolKind(name) || rng.IntN(3) == 0 })
	if rng.IntN(3) == 0 { // the servers stay healthy, which checkSilences requires
		return append(pool, without(others, func(name string) bool { return !slices.Contains(checkers.QuietKinds, name) })...)
	}
	others = subset(rng, without(others, func(name string) bool { return name == operationVersion }))
	// A kind is drawn in proportion to how often it is listed.
	return append(slices.Repeat(pool, 1+len(others)/8), others...)
}

// subset draws none of the names, one, few, or about half.
func subset(rng *rand.Rand, names []string) []string {
	switch {
	case len(names) == 0 || rng.IntN(calmOneIn) == 0:
		return nil
	case rng.IntN(singleOneIn) == 0:
		i := rng.IntN(len(names))
		return names[i : i+1]
	}
	share := 0.5
	if rng.IntN(fewOneIn) == 0 {
		share = fewShare
	}
	var drawn []string
	for _, name := range names {
		if rng.Float64() < share {
			drawn = append(drawn, name)
		}
	}
	return drawn
}
