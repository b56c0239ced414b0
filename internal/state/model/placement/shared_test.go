package placement

import (
	"math/rand/v2"
	"slices"
	"testing"
)

func TestShared(t *testing.T) {
	for _, test := range []struct {
		name, strategy, hosts, wants, now, then string
	}{
		{"three processors on two CPUs", Balanced, "a=2", "p=1 q=1 r=1", "", "p: a=1; q: a=1; r: a=1"},
		{"none has more than there are CPUs", Balanced, "a=2", "p=9 q=1", "", "p: a=2; q: a=1"},
		{"room first", Balanced, "a=1 b=4", "p=1 q=1 r=1 s=1", "", "p: a=1; q: b=1; r: b=1; s: b=1"},
		{"then as the CPUs are", Balanced, "a=1 b=2", "p=1 q=1 r=1 s=1 t=1 u=1", "", "p: a=1; q: b=1; r: b=1; s: a=1; t: b=1; u: b=1"},
		{"balanced over nodes", Balanced, "a=5 b=4", "p=7", "", "p: a=4 b=3"},
		{"efficient fills a node", Efficient, "a=5 b=4", "p=7", "", "p: a=5 b=2"},
		{"efficient goes where CPUs are, too", Efficient, "a=2 b=2", "p=2 q=2", "p: a=2; q: a=2", "p: a=1 b=1; q: a=1 b=1"},
		{"a newcomer is used", Balanced, "a=2 b=2", "p=1 q=1 r=1 s=1", "p: a=1; q: a=1; r: a=1; s: a=1", "p: b=1; q: b=1; r: a=1; s: a=1"},
		{"a pin holds", Balanced, "a=1 b=4", "p=1@a q=1@a r=3@a", "", "p: a=1; q: a=1; r: a=1"},
		{"a node without CPUs", Balanced, "a=0", "p=1", "", ""},
	} {
		if got := text(Shared(test.strategy, hosts(test.hosts), wants(test.wants), read(test.now))); got != test.then {
			t.Errorf("%s: from %q to %q, want %q", test.name, test.now, got, test.then)
		}
	}
}

// TestSharedPlacesAllWants applies random changes to random networks.
func TestSharedPlacesAllWants(t *testing.T) {
	rng := rand.New(rand.NewPCG(5, 6))
	for round := range 400 {
		strategy := []string{Balanced, Efficient}[rng.IntN(2)]
		var now []Share
		for step := range 12 {
			var hosts []Host
			cpus := map[string]int{}
			for _, node := range []string{"a", "b", "c", "d"} {
				if rng.IntN(4) > 0 {
					cpus[node] = rng.IntN(5)
					hosts = append(hosts, Host{Node: node, CPUs: cpus[node]})
				}
			}
			var wants []Want
			due := map[string]int{}
			for _, p := range []string{"p", "q", "r", "s", "t", "u"} {
				w := Want{Processor: p, Slots: rng.IntN(9)}
				if w.Pinned = rng.IntN(4) == 0; w.Pinned {
					w.Pin = string(rune('a' + rng.IntN(5)))
				}
				for _, h := range hosts {
					if !w.Pinned || w.Pin == h.Node {
						due[p] += h.CPUs
					}
				}
				due[p] = min(due[p], w.Slots)
				wants = append(wants, w)
			}
			then := Shared(strategy, hosts, wants, now)
			for _, s := range then {
				if s.Slots > cpus[s.Node] {
					t.Fatalf("round %d, step %d: hosts %v, wants %v: %s", round, step, hosts, wants, text(then))
				}
				due[s.Processor] -= s.Slots
			}
			for p, left := range due {
				if left != 0 {
					t.Fatalf("round %d, step %d: hosts %v, wants %v: %s: %s lacks %d", round, step, hosts, wants, text(then), p, left)
				}
			}
			if again := Shared(strategy, hosts, wants, then); !slices.Equal(again, then) {
				t.Fatalf("round %d, step %d: asked again, %s became %s", round, step, text(then), text(again))
			}
			now = then
		}
	}
}
