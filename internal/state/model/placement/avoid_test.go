package placement

import (
	"math/rand/v2"
	"slices"
	"testing"
)

func TestAvoidedHostsGetOnlyWhatFitsNowhereElse(t *testing.T) {
	rng := rand.New(rand.NewPCG(7, 8))
	for range 2000 {
		want := Want{Processor: "p", Slots: rng.IntN(12)}
		var hosts []Host
		var before []Share
		capacity, had := map[bool]int{}, map[string]int{} // capacity is by whether the hosts are avoided
		couldStay := 0
		for _, node := range []string{"a", "b", "c", "d"} {
			cpus, avoided := 1+rng.IntN(4), rng.IntN(2) == 0
			hosts = append(hosts, Host{Node: node, CPUs: cpus})
			capacity[avoided] += cpus
			if had[node] = rng.IntN(cpus + 1); had[node] > 0 {
				before = append(before, Share{"p", node, had[node]})
			}
			if avoided {
				want.Avoid, couldStay = append(want.Avoid, node), couldStay+had[node]
			}
		}
		after := Shared([]string{Balanced, Efficient}[rng.IntN(2)], hosts, []Want{want}, before)
		placed, stayed := map[bool]int{}, 0
		for _, s := range after {
			avoided := slices.Contains(want.Avoid, s.Node)
			if placed[avoided] += s.Slots; avoided {
				stayed += min(s.Slots, had[s.Node])
			}
		}
		if placed[false] != min(want.Slots, capacity[false]) || placed[true] != min(want.Slots-placed[false], capacity[true]) || stayed != min(couldStay, placed[true]) {
			t.Fatalf("%+v on %v: %s became %s", want, hosts, text(before), text(after))
		}
	}
}
