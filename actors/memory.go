package actors

import "slices"

// A worker with --memory has that much of its node's memory set aside for it. A slot gets a CPU only
// when its worker fits beside those that run calls; parked workers end to make room. A worker that
// waits for another call does not count, or the call that it waits for might never start.

// lacksMemory says whether a slot has to wait until other calls have ended.
func (p *cpus) lacksMemory(c *claim) bool {
	if c.memory == 0 || p.memory == 0 {
		return false
	}
	taken, comesBack := c.memory, false
	for _, other := range p.claims {
		if other != c && other.memory > 0 && (other.state == claimBusy || other.kept && other.worker) {
			taken += other.memory
			comesBack = comesBack || !other.kept
		}
	}
	return taken > p.memory && comesBack // it would wait for ever for what others keep
}

// next is the place in the sorted line of the slot to be served now; -1: none. While the first one with a
// limit lacks memory, only slots without a limit pass it: small workers would keep a large one out for ever.
func (p *cpus) next() int {
	switch {
	case len(p.line) == 0:
		return -1
	case p.lacksMemory(p.line[0]):
		return slices.IndexFunc(p.line, func(c *claim) bool { return c.memory == 0 })
	}
	return 0
}

// reserved is the memory that is set aside for workers that exist or are about to start.
func (p *cpus) reserved() (sum int64) {
	for _, c := range p.claims {
		if c.worker || c.state == claimBusy {
			sum += c.memory
		}
		sum += c.beside
	}
	return sum
}

// evict ends parked workers until the others fit into the node's memory.
func (p *cpus) evict() (ended []*claim) {
	excess := p.reserved() - p.memory
	if p.memory == 0 || excess <= 0 {
		return nil
	}
	awaited := p.awaited()
	for _, c := range awaited {
		excess -= c.memory // it is counted for the slot that takes it over, too
	}
	for _, c := range p.parked() {
		if excess > 0 && c.memory > 0 && !slices.Contains(awaited, c) {
			excess -= c.memory
			ended = append(ended, c)
		}
	}
	return p.end(ended)
}

// awaited gives the claims whose workers are about to be taken over by slots that have got a CPU.
func (p *cpus) awaited() (all []*claim) {
	for _, c := range p.claims {
		if c.state != claimBusy || c.worker || c.kept {
			continue
		}
		donors := p.donors(c)
		if i := slices.IndexFunc(donors, func(d *claim) bool { return !slices.Contains(all, d) }); i >= 0 {
			all = append(all, donors[i])
		}
	}
	return all
}
