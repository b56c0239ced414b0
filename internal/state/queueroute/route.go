// Package queueroute finds the Celery queue of a socket, and the nodes that run it, in a QueueRouting.
package queueroute

import (
	"cmp"
	"slices"
	"strings"

	"github.com/elasticcode/flow/messages"
)

// Of returns the route of a socket, or nil if the socket is in no queue. The routing may be nil.
func Of(r *messages.QueueRouting, socket, function string) *messages.QueueRoute {
	if function == messages.CeleryBeatFunction {
		return r.GetBeat()
	}
	name, ok := strings.CutPrefix(socket, r.GetPrefix())
	if r == nil || !ok || name == function {
		return nil
	}
	if queue, ok := strings.CutSuffix(name, function); ok && strings.HasSuffix(queue, ".") {
		at, found := slices.BinarySearchFunc(r.Queues, queue[:len(queue)-1], func(route *messages.QueueRoute, queue string) int { return cmp.Compare(route.Name, queue) })
		if found {
			return r.Queues[at]
		}
	}
	for _, route := range r.Queues { // the name may have been shortened
		if messages.CelerySocket(r.Prefix, route.Name, function) == name {
			return route
		}
	}
	return nil
}

// Group returns the group of a session's node, and whether its slots may get calls. Without a routing,
// all slots may.
func Group(r *messages.QueueRouting, session string) (group uint32, listed bool) {
	if r == nil {
		return 0, true
	}
	node, _, _ := strings.Cut(session, "/")
	if at, found := slices.BinarySearch(r.Nodes, node); found {
		return r.Groups[at], true
	}
	return 0, false
}
