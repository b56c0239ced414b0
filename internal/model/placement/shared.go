package placement

// Shared places the wanted slots where nodes lend the CPUs of idle slots to busy ones: a
// host may have more slots than CPUs, but no processor has more of them there than could run at the
// same time. Each want gets all its slots, as far as CPUs are there at
// all. Hosts fill evenly: none gets its second slot for a CPU while another has a CPU
// without one.
func Shared(strategy string, hosts []Host, wants []Want, current []Share) []Share {
	b := newBoard(strategy, hosts, wants, current)
	for w := range b.wants {
		room := 0
		for h := range b.hosts {
			if b.pin[w] == anywhere || b.pin[w] == h {
				room += b.wants[w].Most(b.hosts[h])
			}
		}
		b.due[w] = min(b.wants[w].Slots, room)
		for h := range b.hosts {
			b.add(w, h, -max(0, b.slots[w][h]-b.wants[w].Most(b.hosts[h])))
		}
		for b.has(w) > b.due[w] {
			b.add(w, b.worst(w), -1)
		}
		b.prefer(w)
	}
	for left := true; left; {
		left = false
		for w := range b.wants {
			if b.has(w) < b.due[w] {
				b.add(w, b.leastCrowded(w), 1)
				left = true
			}
		}
	}
	for moved := true; moved; {
		moved = false
		for w := range b.wants {
			for b.pin[w] == anywhere && b.spread(w) {
				moved = true
			}
		}
	}
	return b.shares()
}

// prefer gives the host that want w prefers as many of its slots as can run there.
func (b *board) prefer(w int) {
	for h, host := range b.hosts {
		if host.Node != b.wants[w].Prefer {
			continue
		}
		there := min(b.due[w], b.wants[w].Most(host))
		b.add(w, h, -b.slots[w][h]) // so that the other hosts give up slots
		for b.has(w) > b.due[w]-there {
			b.add(w, b.worst(w), -1)
		}
		b.add(w, h, there)
	}
}

// layer is the place of a host's nth slot: 0 if it has a CPU for itself, 1 if there are
// two for each CPU by then, and so on.
func (b *board) layer(h, n int) int { return n / b.hosts[h].CPUs }

// leastCrowded is the host that want w goes to next.
func (b *board) leastCrowded(w int) int {
	best := -1
	for h := range b.hosts {
		if b.slots[w][h] >= b.wants[w].Most(b.hosts[h]) || b.pin[w] != anywhere && b.pin[w] != h {
			continue
		}
		if best < 0 {
			best = h
			continue
		}
		here, there := b.layer(h, b.used[h]), b.layer(best, b.used[best])
		if here < there || here == there && b.better(w, h, best) {
			best = h
		}
	}
	return best
}

// spread moves one slot of want w to where it is less crowded, or (Balanced) where that
// evens things out. It ends: the sum of all layers gets smaller, or it stays and what
// balance says of its moves holds.
func (b *board) spread(w int) bool {
	for from := range b.hosts {
		if b.hosts[from].Node == b.wants[w].Prefer {
			continue
		}
		for to := range b.hosts {
			if b.slots[w][from] <= b.slots[w][to] || b.slots[w][to] >= b.wants[w].Most(b.hosts[to]) {
				continue
			}
			was, then := b.layer(from, b.used[from]-1), b.layer(to, b.used[to])
			if then < was || then == was && !b.efficient(w) && b.uneven(w, from, to) {
				b.add(w, from, -1)
				b.add(w, to, 1)
				return true
			}
		}
	}
	return false
}
