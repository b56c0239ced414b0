package processor

import (
	"encoding/binary"
	"slices"

	"github.com/elasticcode/flow/internal/state/partition/state/codec"
	"github.com/elasticcode/flow/internal/state/queueroute"
	"github.com/elasticcode/flow/messages"
)

// The external nodes of a Celery app can run different queues. While they do, each slot has the group
// of its node, and a call takes only the slots of the groups in its queue's route.

// NodesDiffer reports whether some queue runs on only some of the nodes.
func (p *Processor) NodesDiffer() bool {
	r := p.Config.GetRouting()
	return r != nil && !r.Uniform
}

// Route returns the route of a socket's calls, or nil if they can run on any node.
func (p *Processor) Route(k *messages.ConfigureSocket) *messages.QueueRoute {
	if !p.NodesDiffer() {
		return nil
	}
	return queueroute.Of(p.Config.Routing, k.Name, k.Function)
}

// GroupOf returns the group to record for a session's slot, and whether the slot may get calls.
func (p *Processor) GroupOf(session string, beat bool) (group uint32, usable bool) {
	group, usable = queueroute.Group(p.Config.GetRouting(), session)
	if !p.NodesDiffer() {
		return 0, usable
	}
	if route := p.Config.Routing.Beat; beat && route != nil {
		return group, usable && route.Version == p.Config.Commit && slices.Contains(route.Groups, group)
	}
	return group, usable
}

// SetGroup records the group of a slot.
func (c *Credits) SetGroup(index uint16, group uint32) {
	if c.Group(index) == group {
		return
	}
	for len(c.groups) <= int(index) {
		c.groups = append(c.groups, 0)
	}
	c.groups[index] = group
	for len(c.groups) > 0 && c.groups[len(c.groups)-1] == 0 {
		c.groups = c.groups[:len(c.groups)-1]
	}
}

// Group returns what SetGroup has recorded.
func (c *Credits) Group(index uint16) uint32 {
	if int(index) >= len(c.groups) {
		return 0
	}
	return c.groups[index]
}

// Restrict hides the slots outside a route from every method that chooses a slot, until it is called
// with nil.
func (c *Credits) Restrict(route *messages.QueueRoute) { c.route = route }

// RouteRuns reports whether a version has a node for a route, and has a function. The version is empty
// for the current one.
func (p *Processor) RouteRuns(route *messages.QueueRoute, version, function string) bool {
	if version == "" {
		return slices.Contains(route.Versions, p.Config.Commit) && !p.Lacks(function)
	}
	_, lacks := slices.BinarySearch(route.Missing, function)
	return slices.Contains(route.Versions, version) && (version != route.Version || !lacks)
}

// SlotFor reports whether a version has a slot for a call of a socket. The version is empty for the
// current one, and the route is that of the socket.
func (p *Processor) SlotFor(route *messages.QueueRoute, version string, k *messages.ConfigureSocket) Availability {
	if route != nil && !p.RouteRuns(route, version, k.Function) {
		return Busy
	}
	p.Credits.Restrict(route)
	defer p.Credits.Restrict(nil)
	if version != "" {
		_, available := p.VersionSlot(version, 0, k.Alone)
		return available
	}
	if p.Credits.Free(k.Alone) {
		return Free
	}
	unlimited := p.Credits
	if unlimited.most, unlimited.callLimit = 0, -1; unlimited.Free(k.Alone) {
		return Limited
	}
	return Busy
}

func appendGroups(b []byte, groups []uint32) []byte {
	b = binary.AppendUvarint(b, uint64(len(groups)))
	for _, group := range groups {
		b = binary.AppendUvarint(b, uint64(group))
	}
	return b
}

func readGroups(r *codec.Reader) []uint32 {
	n := r.Uint()
	groups := make([]uint32, 0, min(n, MaxSlots))
	for range n {
		groups = append(groups, uint32(r.Uint()))
	}
	return groups
}
