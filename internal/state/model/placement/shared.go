package placement

import "slices"

// Shared places slots for nodes that lend the CPUs of idle slots to busy ones. A host can have more
// slots than CPUs, but no processor has more slots there than can run concurrently. Each want gets
// all its slots if enough CPUs exist. Hosts fill evenly: no CPU gets a second slot while another
// has none.
func Shared(strategy string, hosts []Host, wants []Want, current []Share) []Share {
	b := newBoard(strategy, hosts, wants, current)
	for w := range b.wants {
		room := 0
		for h := range b.hosts {
			if b.pin[w] == anywhere || b.pin[w] == h {
				room += b.most(w, h)
			}
		}
		b.due[w] = min(b.wants[w].Slots, room)
		b.avoid(w)
		for h, n := range b.slots[w] {
			if n > 0 {
				b.add(w, h, -max(0, n-b.most(w, h)))
			}
		}
		for b.has(w) > b.due[w] {
			b.add(w, b.worst(w), -1)
		}
		b.prefer(w)
	}
	missing := make([]int, len(b.wants))
	for w := range b.wants {
		missing[w] = b.due[w] - b.has(w)
	}
	for left := true; left; {
		left = false
		for w := range b.wants {
			if missing[w] > 0 {
				b.add(w, b.leastCrowded(w), 1)
				missing[w]--
				left = true
			}
		}
	}
	for moved := true; moved; {
		moved = false
		for w := range b.wants {
			for b.pin[w] == anywhere && !b.wants[w].Stays && b.spread(w) {
				moved = true
			}
		}
	}
	return b.shares()
}

// prefer assigns as many slots of want w as possible to its preferred host.
func (b *board) prefer(w int) {
	for h, host := range b.hosts {
		if host.Node != b.wants[w].Prefer {
			continue
		}
		there := min(b.due[w], b.most(w, h))
		b.add(w, h, -b.slots[w][h]) // take the slots from the other hosts
		for b.has(w) > b.due[w]-there {
			b.add(w, b.worst(w), -1)
		}
		b.add(w, h, there)
	}
}

// layer returns the oversubscription of a host at its nth slot: 0 with up to one slot per CPU, 1
// with up to two, and so on.
func (b *board) layer(h, n int) int { return n / b.hosts[h].CPUs }

// leastCrowded returns the host for the next slot of want w.
func (b *board) leastCrowded(w int) int {
	best := -1
	for h := range b.hosts {
		if b.slots[w][h] >= b.most(w, h) || b.pin[w] != anywhere && b.pin[w] != h {
			continue
		}
		if best < 0 {
			best = h
			continue
		}
		here, there := b.unitLayer(w, h, 1), b.unitLayer(w, best, 1)
		if here == there {
			here, there = b.layer(h, b.used[h]), b.layer(best, b.used[best])
		}
		if here < there || here == there && b.better(w, h, best) {
			best = h
		}
	}
	return best
}

// spread moves one slot of want w to a less crowded host or, with Balanced, to even out the hosts.
// It terminates because each move lowers the sum of all layers, or keeps it and makes progress as
// in balance.
func (b *board) spread(w int) bool {
	if b.moveToFreeUnits(w) {
		return true
	}
	// Hosts with the same load have the same moves, so only the first of them is tried.
	type load struct{ own, used, layer int }
	var tried []load
	efficient := b.efficient(w)
	for from, own := range b.slots[w] {
		if own == 0 || b.hosts[from].Node == b.wants[w].Prefer {
			continue
		}
		was := b.layer(from, b.used[from]-1)
		if slices.Contains(tried, load{own, b.used[from], was}) {
			continue
		}
		tried = append(tried, load{own, b.used[from], was})
		for to := range b.hosts {
			if own <= b.slots[w][to] || b.hosts[to].CPUs == 0 {
				continue
			}
			then := b.layer(to, b.used[to])
			if (then < was || then == was && !efficient && b.uneven(w, from, to)) && b.slots[w][to] < b.most(w, to) && b.unitLayer(w, to, 1) == 0 {
				b.add(w, from, -1)
				b.add(w, to, 1)
				return true
			}
		}
	}
	return false
}
