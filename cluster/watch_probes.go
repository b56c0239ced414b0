package cluster

import (
	"context"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/cluster/gossip"
	"github.com/elasticcode/flow/messages"
)

// applyProbes corrects the node changes that follow from gossip. A node comes up only after a probe
// has reached it, and a node that is up goes down when probes keep failing. It adds the removals of
// worker nodes that have been silent for too long.
func (w *Watch) applyProbes(ctx context.Context, changes []proto.Message, members []gossip.Member, known []KnownNode, now time.Time) []proto.Message {
	if w.config.Probe == nil {
		return changes
	}
	var targets []target
	for _, m := range members {
		if m.Alive && m.NetworkID == w.config.NetworkID && m.Info.GetId() != string(w.config.Self) {
			targets = append(targets, targetOf(m.Info))
		}
	}
	overdue := map[target]KnownNode{}
	for _, k := range known {
		if k.Info.GetRole() != messages.RoleWorker || !k.Up && now.Sub(k.DownSince) < k.forgetAfter() {
			continue
		}
		if targets = append(targets, targetOf(k.Info)); !k.Up {
			overdue[targetOf(k.Info)] = k
		}
	}
	probed := w.prober.follow(ctx, targets)
	for _, t := range targets {
		if k, ok := overdue[t]; ok {
			// A stopping node is down, but responds to probes for as long as it has calls.
			if state := probed[t]; state.lost != nil && time.Since(state.seen) >= k.forgetAfter() {
				changes = append(changes, &messages.NodeRemove{Node: t.node})
			}
			delete(probed, t) // it is known to be down, so it needs no warning
		}
	}
	changes = slices.DeleteFunc(changes, func(change proto.Message) bool {
		up, ok := change.(*messages.NodeUp)
		return ok && up.Node.GetId() != string(w.config.Self) && !probed[targetOf(up.Node)].reached
	})
	lost := map[string]target{}
	for t, state := range probed {
		if state.lost != nil {
			lost[t.node] = t
			if !w.unreachable[t] {
				w.warn(ctx, "node is unreachable and gets no work", "event", "node_unreachable", "peer", t.node, "address", t.address, "error", state.lost)
			}
		}
	}
	clear(w.unreachable)
	for _, t := range lost {
		w.unreachable[t] = true
	}
	for _, k := range known {
		if t, ok := lost[k.Info.GetId()]; ok && k.Up && t.boot >= k.Info.GetBoot() {
			changes = append(changes, &messages.NodeDown{Node: t.node, Boot: k.Info.GetBoot(), Reason: UnreachableReason(t.address)})
		}
	}
	return changes
}

// ForgetAfter is how long a worker node is down and silent before it is removed from the model.
const ForgetAfter = 10 * time.Minute

// forgetAfter is longer than ForgetAfter if the node's calls may survive a longer silence, because
// its sessions are removed with it.
func (k KnownNode) forgetAfter() time.Duration { return max(ForgetAfter, k.LostAfter) }

// UnreachableReason returns the status message of a node whose peer port cannot be reached.
func UnreachableReason(address string) string {
	if address == messages.TunnelAddress {
		return "the node's tunnel is not connected"
	}
	return "the node's peer port " + address + " cannot be reached"
}
