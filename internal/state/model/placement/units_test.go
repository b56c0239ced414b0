package placement

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
)

func gpuHost(name string, cpus int, gpus uint32) Host {
	return Host{Node: name, CPUs: cpus, Resources: map[string]uint32{"gpu": gpus}}
}

func gpuWant(name string, slots int, gpus float64) Want {
	return Want{Processor: name, Slots: slots, Resources: map[string]float64{"gpu": gpus}}
}

func TestSlotsAreLimitedByUnits(t *testing.T) {
	for gpus, want := range map[float64]int{1: 3, 2: 1, 4: 0, 0.5: 6, 0.4: 6, 0.01: 8} {
		if got := gpuWant("p", 100, gpus).Most(gpuHost("a", 8, 3)); got != want {
			t.Errorf("%d slots with gpu=%v fit on 3 GPUs and 8 CPUs, want %d", got, gpus, want)
		}
	}
}

func TestSlotsGoWhereUnitsAreFree(t *testing.T) {
	// By CPUs alone, both slots belong on the large host.
	hosts := []Host{gpuHost("large", 64, 1), gpuHost("small", 1, 1)}
	wants := []Want{{Processor: "web", Slots: 1, Pinned: true, Pin: "small"}, gpuWant("p", 1, 1), gpuWant("q", 1, 1)}
	for _, strategy := range []string{Balanced, Efficient} {
		for _, current := range [][]Share{nil, {{"p", "large", 1}, {"q", "large", 1}}} {
			if got := Shared(strategy, hosts, wants, current); len(got) != 3 || got[1].Node == got[2].Node {
				t.Errorf("%s from %v: %v", strategy, current, got)
			}
		}
	}
}

func TestPlacementWithUnitsSettles(t *testing.T) {
	for seed := range uint64(300) {
		r := rand.New(rand.NewPCG(seed, 0))
		var hosts []Host
		var wants []Want
		for i := range 2 + r.IntN(4) {
			hosts = append(hosts, gpuHost(fmt.Sprint("h", i), 1+r.IntN(8), r.Uint32N(5)))
		}
		for i := range 1 + r.IntN(5) {
			wants = append(wants, gpuWant(fmt.Sprint("p", i), 1+r.IntN(6), []float64{0.25, 0.5, 1, 2}[r.IntN(4)]))
			if r.IntN(4) == 0 {
				wants[i].Resources = nil
			}
			if seed%5 == 0 && i == 0 {
				wants[i].Pinned, wants[i].Pin = true, "h1"
			}
		}
		placed := Shared(Balanced, hosts, wants, Shared(Balanced, hosts[1:], wants, nil))
		for _, s := range placed {
			want := wants[slices.IndexFunc(wants, func(w Want) bool { return w.Processor == s.Processor })]
			if host := hosts[slices.IndexFunc(hosts, func(h Host) bool { return h.Node == s.Node })]; s.Slots > want.Most(host) || want.Pinned && s.Node != want.Pin {
				t.Fatalf("seed %d: %v does not fit: %v", seed, s, placed)
			}
		}
		if again := Shared(Balanced, hosts, wants, placed); !slices.Equal(again, placed) {
			t.Fatalf("seed %d: %v changed to %v", seed, placed, again)
		}
	}
}
