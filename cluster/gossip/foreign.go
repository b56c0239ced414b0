package gossip

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/elasticcode/flow/messages"
)

// Foreign is a server that was rejected because it belongs to another network.
type Foreign struct {
	NetworkID  string
	Name       string
	APIAddress string
	seen       time.Time
}

// noteForeign records a rejection. The caller holds t.mu.
func (t *table) noteForeign(g *messages.Gossip) {
	if len(t.foreign) >= maxRefused {
		clear(t.foreign)
	}
	node := g.GetNode()
	t.foreign[node.GetApiAddress()] = Foreign{NetworkID: g.GetNetworkId(), Name: node.GetName(), APIAddress: node.GetApiAddress(), seen: time.Now()}
}

// Foreign returns the servers of the given networks that were rejected within a recent period, sorted
// by address.
func (m *Membership) Foreign(networks []string, within time.Duration) []Foreign {
	m.table.mu.Lock()
	defer m.table.mu.Unlock()
	all := slices.SortedFunc(maps.Values(m.table.foreign), func(a, b Foreign) int { return cmp.Compare(a.APIAddress, b.APIAddress) })
	return slices.DeleteFunc(all, func(f Foreign) bool { return time.Since(f.seen) > within || !slices.Contains(networks, f.NetworkID) })
}
