package placement

import (
	"cmp"
	"hash/fnv"
	"slices"
)

// MaxStandby is the number of hosts that build a processor's code and offer it spare slots in advance.
const MaxStandby = 8

// Standby returns the sorted node IDs of each want's standby hosts. The entry is nil if the want has
// no slots, or if so few hosts fit it that all of them stand by. It uses rendezvous hashing, so a
// host that joins or leaves replaces at most one standby host of a want.
func Standby(hosts []Host, wants []Want) [][]string {
	type ranked struct {
		score uint64
		host  int
	}
	hashes := make([]uint64, len(hosts))
	for h := range hosts {
		hashes[h] = hashOf(hosts[h].Node)
	}
	chosen := make([][]string, len(wants))
	for w, want := range wants {
		if want.Slots == 0 {
			continue
		}
		var best []ranked // by score; one more than needed shows that some hosts are left out
		seed := hashOf(want.Processor)
		for h := range hosts {
			r := ranked{mix(seed ^ hashes[h]), h}
			if len(best) > MaxStandby && r.score >= best[MaxStandby].score || want.Most(hosts[h]) == 0 {
				continue
			}
			at, _ := slices.BinarySearchFunc(best, r, func(a, b ranked) int { return cmp.Compare(a.score, b.score) })
			best = slices.Insert(best, at, r)
			best = best[:min(len(best), MaxStandby+1)]
		}
		if len(best) <= MaxStandby {
			continue
		}
		for _, r := range best[:MaxStandby] {
			chosen[w] = append(chosen[w], hosts[r.host].Node)
		}
		slices.Sort(chosen[w])
	}
	return chosen
}

func hashOf(id string) uint64 {
	h := fnv.New64a()
	_, _ = h.Write([]byte(id)) // a hash never fails
	return h.Sum64()
}

// mix is the finalizer of SplitMix64. Every bit of its result depends on every bit of x.
func mix(x uint64) uint64 {
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return x ^ x>>31
}
