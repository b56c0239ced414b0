package actors

import (
	"slices"
	"time"
)

// usualIdle is how long a worker stays that nobody uses.
const usualIdle = 10 * time.Minute

// A worker that has no CPU waits at its pipe, and is warm when its slot gets one again.
// It costs memory, so only so many stay.

// spare says whether a worker may start that has nothing to do yet.
func (p *cpus) spare(c *claim) bool {
	return len(p.parked()) < p.mostParked() && (c.memory == 0 || p.memory == 0 || p.reserved()+c.memory <= p.memory)
}

func (p *cpus) mostParked() int { return max(1, parkedPerCPU*p.total/wholeCPU) }

// started says that a slot has a worker now. Others may have to end theirs.
func (p *cpus) started(c *claim, now time.Time) decided {
	c.worker, c.used = true, now
	all := p.parked()
	return decided{ended: p.end(all[:max(0, len(all)-p.mostParked())])}
}

// stopped says that a slot's worker has ended.
func (p *cpus) stopped(c *claim) { c.worker, c.process, c.warm = false, 0, warm{} }

// unused ends the workers that nobody has used for as long as they may stay.
func (p *cpus) unused(now time.Time) decided {
	return decided{ended: p.end(slices.DeleteFunc(p.parked(), func(c *claim) bool {
		return c.state == claimWaiting || c.share.idle == 0 || now.Sub(c.used) < c.share.idle
	}))}
}

func (p *cpus) end(some []*claim) []*claim {
	for _, c := range some {
		c.worker = false
	}
	return some
}

// parked gives the claims with a worker that does nothing, in the order in which they
// are to end: first those that nobody waits for, the one that was not used for the
// longest time before the others; then those in line, the last first.
func (p *cpus) parked() (all []*claim) {
	for _, c := range p.claims {
		if c.worker && c.state != claimBusy && c.state != claimLent && !c.kept {
			all = append(all, c)
		}
	}
	slices.SortFunc(all, func(a, b *claim) int {
		switch {
		case a.state == claimWaiting && b.state == claimWaiting:
			return sooner(b, a)
		case a.state == claimWaiting:
			return 1
		case b.state == claimWaiting:
			return -1
		}
		return a.used.Compare(b.used)
	})
	return all
}
