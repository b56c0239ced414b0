package cluster

import (
	"context"
	"sync"
	"time"

	"github.com/elasticcode/flow/internal/conc/wake"
	"github.com/elasticcode/flow/messages"
)

const (
	// probeEvery is the pause after a successful probe.
	probeEvery = 10 * time.Second
	// The pause after a failed probe grows from minProbePause to maxProbePause. It starts short,
	// because a starting node appears in gossip just before it accepts connections.
	minProbePause = 25 * time.Millisecond
	maxProbePause = time.Second
	// A node is unreachable once maxProbeFailures probes in a row have failed, and the first of
	// them started at least unreachableAfter ago.
	maxProbeFailures = 3
	unreachableAfter = 3 * time.Second
)

// target is one boot of a node at one peer address.
type target struct {
	node    string
	boot    uint64
	address string
}

func targetOf(node *messages.NodeInfo) target {
	return target{node.GetId(), node.GetBoot(), node.GetPeerAddress()}
}

// reachability is what the probes of a target have shown. The zero value is undecided.
type reachability struct {
	reached bool      // the last probe succeeded
	seen    time.Time // when a probe last succeeded
	lost    error     // why the target is unreachable; nil until enough probes have failed
}

// prober checks that nodes accept connections on their peer ports. Gossip uses another port, so it
// cannot show that. Only one goroutine may call the methods of a prober.
type prober struct {
	probe   func(ctx context.Context, node messages.NodeID, address string) error
	changed func() // called when a target's reachability changes
	targets map[target]*probing
	running sync.WaitGroup
}

// probing is the goroutine that probes one target.
type probing struct {
	stop context.CancelFunc

	mu    sync.Mutex
	state reachability
}

// follow probes exactly the given targets from now on, and returns what is known about each.
func (p *prober) follow(ctx context.Context, targets []target) map[target]reachability {
	known, next := map[target]reachability{}, map[target]*probing{}
	for _, t := range targets {
		one := p.targets[t]
		if one == nil {
			one = p.start(ctx, t)
		}
		one.mu.Lock()
		known[t], next[t] = one.state, one
		one.mu.Unlock()
	}
	for t, one := range p.targets {
		if next[t] == nil {
			one.stop()
		}
	}
	p.targets = next
	return known
}

func (p *prober) start(ctx context.Context, t target) *probing {
	ctx, stop := context.WithCancel(ctx)
	one := &probing{stop: stop}
	p.running.Go(func() { p.run(ctx, t, one) })
	return one
}

func (p *prober) run(ctx context.Context, t target, one *probing) {
	var failingSince, seen time.Time
	for failures := 0; ; {
		if failures == 0 {
			failingSince = time.Now()
		}
		now, pause := reachability{reached: true}, probeEvery
		if err := p.probe(ctx, messages.NodeID(t.node), t.address); err == nil {
			failures, seen = 0, time.Now()
		} else {
			now, pause = reachability{}, min(minProbePause<<min(failures, 8), maxProbePause)
			if failures++; failures >= maxProbeFailures && time.Since(failingSince) >= unreachableAfter {
				now.lost = err
			}
		}
		now.seen = seen
		one.mu.Lock()
		before := one.state
		one.state = now
		one.mu.Unlock()
		if before.reached != now.reached || (before.lost == nil) != (now.lost == nil) {
			p.changed()
		}
		if !wake.After(ctx, pause) {
			return
		}
	}
}
