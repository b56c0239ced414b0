package cluster

import (
	"testing"

	"github.com/elasticcode/flow/cluster/gossip"
	"github.com/elasticcode/flow/messages"
)

// A model at a low feature level drops some fields, so proposing them would never end.
func TestChangeOfANodeIsProposedOnlyIfTheModelStoresIt(t *testing.T) {
	for name, test := range map[string]struct {
		change func(*messages.NodeInfo)
		stores func(*KnownNode) // nil if every model stores the field
	}{
		"name":           {func(n *messages.NodeInfo) { n.Name = "new" }, nil},
		"boot":           {func(n *messages.NodeInfo) { n.Boot++ }, nil},
		"CPUs":           {func(n *messages.NodeInfo) { n.Cpus++ }, nil},
		"version":        {func(n *messages.NodeInfo) { n.Version = "new" }, nil},
		"feature level":  {func(n *messages.NodeInfo) { n.FeatureLevel++ }, nil},
		"trouble":        {func(n *messages.NodeInfo) { n.Trouble = "new" }, nil},
		"API address":    {func(n *messages.NodeInfo) { n.ApiAddress = "new" }, nil},
		"peer address":   {func(n *messages.NodeInfo) { n.PeerAddress = "new" }, nil},
		"gossip address": {func(n *messages.NodeInfo) { n.GossipAddress = "new" }, nil},
		"role":           {func(n *messages.NodeInfo) { n.Role = "new" }, func(k *KnownNode) { k.HasRoles = true }},
		"zone":           {func(n *messages.NodeInfo) { n.Zone = "new" }, func(k *KnownNode) { k.HasZones = true }},
		"isolation":      {func(n *messages.NodeInfo) { n.Isolation = "new" }, func(k *KnownNode) { k.Isolated = true }},
		"labels":         {func(n *messages.NodeInfo) { n.Labels = []string{"new"} }, func(k *KnownNode) { k.Labelled = true }},
		"resources":      {func(n *messages.NodeInfo) { n.Resources = map[string]uint32{"gpu": 1} }, func(k *KnownNode) { k.HasResources = true }},
	} {
		changed, known := member("a1"), knows("a1")
		test.change(changed.Info)
		proposed := func(m gossip.Member) bool {
			return len(nodeChanges("n", []gossip.Member{m}, []KnownNode{known}, true)) > 0
		}
		if test.stores != nil {
			if proposed(changed) {
				t.Errorf("%s: proposed to a model that does not store it", name)
			}
			test.stores(&known)
		}
		if !proposed(changed) || proposed(member("a1")) {
			t.Errorf("%s: proposed with a change: %t, without one: %t", name, proposed(changed), proposed(member("a1")))
		}
	}
}

func TestModelMayRenameANodeThatAcceptsAnyName(t *testing.T) {
	m := member("a1")
	m.Info.Name, m.Info.AnyName = "suggestion", true
	equal(t, "changes", len(nodeChanges("n", []gossip.Member{m}, []KnownNode{knows("a1")}, true)), 0)
}
