package model

import (
	"cmp"
	"slices"
	"time"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model/placement"
	"github.com/elasticcode/flow/messages"
)

// Placing slots reads all nodes and deployments. In a large network, a node that joins or leaves
// therefore only marks placement as due, and one Rebalance command covers all such events.

const (
	// maxSmallNetwork is the number of nodes up to which every node event places slots immediately.
	maxSmallNetwork = 32
	// RebalanceEvery is the minimum time between two Rebalance commands in a large network.
	RebalanceEvery = 3 * time.Second
)

func isLarge(view kv.View) bool {
	return counted(view, kindCount(messages.Kind_KIND_NODE)) > maxSmallNetwork && hasFleet(view)
}

// RebalanceDue reports whether the meta group's leader should propose Rebalance.
func RebalanceDue(view kv.View) bool {
	_, due := view.Get([]byte(rebalanceDue))
	return due
}

// RebalancePause returns the time between two Rebalance commands. A small network needs them only to
// notice that VersionTimeout has passed.
func RebalancePause(view kv.View) time.Duration {
	if isLarge(view) {
		return RebalanceEvery
	}
	return time.Second
}

func (c *change) setRebalanceDue(due bool) {
	switch {
	case due == RebalanceDue(c):
	case due:
		c.Set([]byte(rebalanceDue), []byte{})
	default:
		c.Delete([]byte(rebalanceDue))
	}
}

// placeAfterJoin places slots after a node came up. It waits for Rebalance unless the node can run a
// processor that has no slots, or has restarted and may no longer fit its slots.
func (c *change) placeAfterJoin(node *messages.Object) {
	if !isLarge(c) || refers(c, reference{node.Kind, node.Id}, messages.Kind_KIND_DEPLOYMENT) {
		c.place()
		return
	}
	fit := newFitter(c)
	getsFirstSlot := func(o *messages.Object) bool {
		wanted := wantedSlots(o)
		return wanted > 0 && int(o.GetProcessor().Shortfall) == wanted && fit.want(o).Most(fit.host(node)) > 0
	}
	if takesWork(node) && !IsPaused(c) && slices.ContainsFunc(allByID(c, messages.Kind_KIND_PROCESSOR), getsFirstSlot) {
		c.place()
		return
	}
	c.setRebalanceDue(true)
}

// placeAfterLoss places slots after a node and its deployments were lost. It waits for Rebalance
// unless a processor has lost its last slot.
func (c *change) placeAfterLoss(deployments []*messages.Object) {
	var processors []*messages.Object
	for _, d := range deployments {
		processors = append(processors, load(c, messages.Kind_KIND_PROCESSOR, d.GetDeployment().Processor))
	}
	if !isLarge(c) || slices.ContainsFunc(processors, func(o *messages.Object) bool { return slotsPlaced(c, o) == 0 }) {
		c.place()
		return
	}
	for _, o := range processors {
		c.settle(o)
	}
	c.setRebalanceDue(true)
}

// stabilize adapts the wants of a large network, in which nodes join all the time, and reports
// whether a processor is left out of balancing for now. wants[i] belongs to processors[i].
func (c *change) stabilize(processors []*messages.Object, wants []placement.Want) (postponed bool) {
	for i, o := range processors {
		wants[i].Stays = c.awaitsBuild(o)
		postponed = postponed || wants[i].Stays
	}
	// Balancing moves the first wants first. A processor with one slot would move at every join.
	slices.SortStableFunc(wants, func(a, b placement.Want) int { return cmp.Compare(b.Slots, a.Slots) })
	return postponed
}

// awaitsBuild reports whether a processor's requested code is being built and runs nowhere yet.
// Moving its slots would start the build again.
func (c *change) awaitsBuild(o *messages.Object) bool {
	building, running := false, false
	for _, d := range sampleDeployments(c, o) {
		status := d.Status
		if o.GetProcessor().Serving != nil {
			status = d.GetDeployment().NextStatus
		}
		building, running = building || status == Building, running || status == Running
	}
	return building && !running
}

// allNodes returns the nodes by name. Callers must not modify them.
func allNodes(view kv.View) []*messages.Object {
	if c, ok := view.(*change); ok && c.nodes != nil {
		return c.nodes
	}
	return all(view, messages.Kind_KIND_NODE)
}
