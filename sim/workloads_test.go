package sim

import (
	"reflect"
	"testing"
	"time"
)

// focusedRun returns the nth run of a workload in a swarm with the default options.
func focusedRun(t *testing.T, name string, n uint64) Options {
	t.Helper()
	seed, err := FocusedSeed(name, n)
	if err != nil {
		t.Fatal(err)
	}
	return Swarm{Base: Options{For: time.Minute, Faults: Kinds(), Buggify: Points(), Snapshot: DefaultSnapshot}}.Options(seed)
}

func TestSwarmRunsEachWorkload(t *testing.T) {
	for _, w := range workloads() {
		want, err := ReadFlow("workloads/" + w.name + ".yaml")
		if err != nil {
			t.Fatal(err)
		}
		for n := range uint64(10) {
			o := focusedRun(t, w.name, n)
			if !reflect.DeepEqual(o.Flow.Sockets, want.Sockets) || len(o.Flow.Apps()) != len(want.Apps()) || o.For != Settle+w.length || len(o.Script) == 0 {
				t.Errorf("seed %d does not run %s: %+v", o.Seed, w.name, o)
			}
			if err := CheckScript(o.Nodes, o.Faults, o.Script); err != nil {
				t.Errorf("seed %d: %v", o.Seed, err)
			}
		}
	}
}

func TestFocusedRunsRespectTheUsersOptions(t *testing.T) {
	for _, base := range []Options{{Nodes: 5}, {Workers: 1}, {External: 1}, {Embedded: true}, {Shards: 2}, {Blobs: true},
		{Callers: 3}, {Calls: 10}, {Flow: StatefulFlow()}, {Script: []Event{}}, {Faults: []string{faultSkew}}} {
		if base.For = time.Minute; base.Faults == nil {
			base.Faults = Kinds()
		}
		for seed := range uint64(focusedOneIn * len(workloads())) {
			if _, ok := base.focused(seed); ok {
				t.Errorf("seed %d ignores the options %+v", seed, base)
			}
		}
	}
}

func TestSwarmSkipsTheSeedsOfOtherWorkloads(t *testing.T) {
	s := Swarm{Base: Options{For: time.Minute, Faults: Kinds()}, Workloads: []string{"topics", "visits"}}
	if err := s.checkWorkloads(); err != nil {
		t.Fatal(err)
	}
	seed := uint64(0)
	for n := range 4 {
		seed = s.seedFrom(seed + 1)
		if f := s.Options(seed).Flow; f.Topics != (n%2 == 0) || (f.Visitors > 0) == f.Topics {
			t.Errorf("run %d has seed %d, with the flow %+v", n, seed, f)
		}
	}
	if s.Base.Shards = 2; s.checkWorkloads() == nil {
		t.Error("a workload ignores the number of shards")
	}
	if (Swarm{Workloads: []string{"missing"}}).checkWorkloads() == nil {
		t.Error("an unknown workload is accepted")
	}
}
