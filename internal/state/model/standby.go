package model

import (
	"slices"
	"strings"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model/placement"
	"github.com/elasticcode/flow/messages"
)

// standbyOf returns the IDs of a processor's standby nodes. It returns nil if every node that fits
// the processor stands by.
func standbyOf(view kv.View, processor string) []string {
	if value, ok := view.Get(path(standbyNodes, processor)); ok {
		return strings.Split(string(value), pathSeparator)
	}
	return nil
}

// chooseStandby stores the standby nodes of each processor.
func (c *change) chooseStandby(hosts []placement.Host, wants []placement.Want) {
	if !hasFleet(c) {
		return
	}
	for i, nodes := range placement.Standby(hosts, wants) {
		before, key := standbyOf(c, wants[i].Processor), path(standbyNodes, wants[i].Processor)
		switch {
		case slices.Equal(before, nodes):
			continue
		case nodes == nil:
			c.Delete(key)
		default:
			c.Set(key, path("", nodes...))
		}
		if before == nil || nodes == nil {
			c.touchAllViews()
			continue
		}
		for _, node := range slices.Concat(before, nodes) {
			if slices.Contains(before, node) != slices.Contains(nodes, node) && load(c, messages.Kind_KIND_NODE, node) != nil {
				c.touchView(node)
			}
		}
	}
}

// standsBy reports whether a node builds a processor without having its slots. A node whose build has
// failed keeps trying, so that placement learns when it has recovered.
func standsBy(view kv.View, processor string, node messages.NodeID) bool {
	nodes := standbyOf(view, processor)
	return nodes == nil || slices.Contains(nodes, string(node)) || slices.Contains(unbuiltOn(view, string(node)), processor)
}

// PlacedOnly returns the IDs of those of a node's Candidates for which it is not a standby node.
func PlacedOnly(view kv.View, node messages.NodeID, candidates []*messages.Object) map[string]bool {
	only := map[string]bool{}
	for _, o := range candidates {
		if !standsBy(view, o.Id, node) && !nodesDiffer(view, o.Id) {
			only[o.Id] = true
		}
	}
	return only
}
