package sim

import (
	"encoding/json"
	"reflect"
	"slices"
	"testing"
	"time"
)

func scriptOf(o Options) []Event {
	if o.Script != nil {
		return o.Script
	}
	return draw(stream(o.Seed, "faults"), o)
}

func countFaults(script []Event) int {
	operations := operationKinds()
	return len(without(script, func(e Event) bool {
		return slices.ContainsFunc(operations, func(k kind) bool { return k.name == e.Kind })
	}))
}

func TestMostSeedsOfASwarmTradeCallsForFaults(t *testing.T) {
	const seeds = 300
	s := Swarm{Base: Options{For: time.Minute, Faults: Kinds(), Buggify: Points()}}
	var unchanged, faults, faultsAtFullLoad int
	for seed := range uint64(seeds) {
		o, full := s.mixed(seed), s.Base.varied(seed)
		script, fullScript := scriptOf(o), scriptOf(full)
		faults += countFaults(script)
		faultsAtFullLoad += countFaults(fullScript)
		if reflect.DeepEqual(o, full) {
			unchanged++
			continue
		}
		if _, outage := full.witness(); outage || o.Flow.ThinkTime == 0 {
			t.Errorf("seed %d: outage %t, think time %v", seed, outage, o.Flow.ThinkTime)
		}
		if slices.ContainsFunc(fullScript, func(e Event) bool { return !slices.Contains(script, e) }) {
			t.Errorf("seed %d lacks an event that it has at full load", seed)
		}
		if slices.ContainsFunc(script, func(e Event) bool { return !slices.Contains(full.Faults, e.Kind) }) {
			t.Errorf("seed %d has a kind of event that it did not enable", seed)
		}
		if err := CheckScript(o.Nodes, o.Faults, script); err != nil {
			t.Errorf("seed %d: %v", seed, err)
		}
	}
	t.Logf("%d of %d seeds keep the full load; %d faults instead of %d", unchanged, seeds, faults, faultsAtFullLoad)
	if unchanged < seeds/6 || unchanged > seeds/3 || faults < 3*faultsAtFullLoad {
		t.Error("want the full load in a sixth to a third of the seeds, and three times as many faults")
	}
}

func TestSwarmKeepsTheLoadThatTheUserChose(t *testing.T) {
	for _, base := range []Options{{Callers: 3}, {Calls: 10}, {Flow: StatefulFlow()}} {
		base.For, base.Faults = time.Minute, Kinds()
		for seed := range uint64(10) {
			if got, want := (Swarm{Base: base}).Options(seed), base.varied(seed); !reflect.DeepEqual(got, want) {
				t.Errorf("seed %d: got %+v, want %+v", seed, got, want)
			}
		}
	}
}

func TestLightRunIsSavedWhole(t *testing.T) {
	want := Options{Seed: 1, Nodes: 3, For: time.Minute, Faults: Kinds(), Flow: StatefulFlow()}.light()
	text, err := json.Marshal(want)
	if err != nil {
		t.Fatal(err)
	}
	var got Options
	if err := json.Unmarshal(text, &got); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, %v, want %+v", got, err, want)
	}
}
