package placement

import "slices"

// avoid limits want w on the hosts that it avoids to the slots that fit nowhere else. Those slots stay
// where they are.
func (b *board) avoid(w int) {
	want := &b.wants[w]
	if len(want.Avoid) == 0 {
		return
	}
	limits, rest := make([]int, len(b.hosts)), b.due[w]
	var avoided []int
	for h, host := range b.hosts {
		if slices.Contains(want.Avoid, host.Node) {
			avoided = append(avoided, h)
		} else {
			limits[h] = want.Most(host)
			rest = max(rest-limits[h], 0)
		}
	}
	for _, h := range avoided {
		limits[h] = min(rest, b.slots[w][h], want.Most(b.hosts[h]))
		rest -= limits[h]
	}
	for _, h := range avoided {
		more := min(rest, want.Most(b.hosts[h])-limits[h])
		limits[h] += more
		rest -= more
	}
	b.limits[w] = limits
}

// most returns how many slots of want w may be placed on host h.
func (b *board) most(w, h int) int {
	if b.limits[w] != nil {
		return b.limits[w][h]
	}
	return b.wants[w].Most(b.hosts[h])
}
