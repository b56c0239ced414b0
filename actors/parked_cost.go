package actors

import (
	"slices"
	"time"
)

const (
	// parkedLook is between two looks at what parked workers take.
	parkedLook = 5 * time.Second
	// Workers without a CPU may have an eighth of the node's memory together, and a twentieth of a core each.
	parkedMemoryPart = 8
	parkedCPUPart    = 20
)

// usage is what a process had taken at some moment.
type usage struct {
	at     time.Time
	memory int64
	cpu    time.Duration
}

// resting gives, by process, when a call ran last in each worker of which no slot has or wants a CPU.
func (p *cpus) resting() map[int]time.Time {
	used := map[int]time.Time{}
	for _, c := range p.claims {
		if c.worker && c.process != 0 && c.used.After(used[c.process]) {
			used[c.process] = c.used
		}
	}
	for _, c := range p.claims {
		if c.state != claimResting || c.kept {
			delete(used, c.process)
		}
	}
	return used
}

// costly ends resting workers that have computed between two looks, and those that have
// rested longest if all together have too much memory.
func (p *cpus) costly(before, now map[int]usage) decided {
	resting, ends, left := p.resting(), map[int]bool{}, p.memory/parkedMemoryPart
	parked := p.parked()
	for _, c := range slices.Backward(parked) {
		used, rests := resting[c.process]
		if !rests {
			continue
		}
		delete(resting, c.process) // several slots may share it
		was, is := before[c.process], now[c.process]
		computes := was.at.After(used) && is.at.After(was.at) && (is.cpu-was.cpu)*parkedCPUPart >= is.at.Sub(was.at)
		if ends[c.process] = computes || p.memory > 0 && is.memory > left; !ends[c.process] {
			left -= is.memory
		}
	}
	return decided{ended: p.end(slices.DeleteFunc(parked, func(c *claim) bool { return !ends[c.process] }))}
}

// endCostly measures the resting workers now and then. It reads /proc without the lock that each call needs.
func (a *agent) endCostly() {
	if a.beats++; a.beats%int(parkedLook/keepAliveEvery) != 0 {
		return
	}
	n := a.cpus
	n.mu.Lock()
	resting := n.cpus.resting()
	n.mu.Unlock()
	now := map[int]usage{}
	for _, p := range a.slots {
		if _, rests := resting[p.status.pid]; rests && p.status.life != nil {
			memory, cpu := p.status.life.worker.Used()
			now[p.status.pid] = usage{time.Now(), memory, cpu}
		}
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	n.tell(n.cpus.costly(a.parked, now))
	a.parked = now
}
