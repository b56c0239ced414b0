package knock

import (
	"net"
	"slices"
	"strconv"

	"github.com/elasticcode/flow/cluster/gossip"
	"github.com/elasticcode/flow/messages"
)

// Targets returns where a server knocks. saved has the gossip addresses of the other members, and join
// those from --join. servers returns the model's servers, which can be outdated and only supply names.
func Targets(network string, saved, join []string, members []gossip.Member, servers func() []*messages.Object) (targets []Target) {
	covered := map[string]bool{} // by gossip address
	alive := map[string]bool{}   // by ID
	for _, m := range members {
		if m.Alive && m.NetworkID == network { // gossip can admit a new server just before it bootstraps a network
			covered[m.Info.GetGossipAddress()], alive[m.Info.GetId()] = true, true
		}
	}
	for i, at := range slices.Concat(saved, join) {
		address, ok := apiAddress(at)
		if !ok || covered[at] {
			continue
		}
		covered[at] = true
		t, moved := Target{Address: address, Member: i < len(saved)}, false
		if t.Member {
			for _, o := range servers() {
				if o.GetNode().GetGossipAddress() == at {
					t.Name, moved = o.Name, alive[o.Id]
				}
			}
		}
		if !moved {
			targets = append(targets, t)
		}
	}
	return targets
}

// apiAddress returns the API address of the server with a gossip address.
func apiAddress(gossip string) (string, bool) {
	host, text, _ := net.SplitHostPort(gossip) // on error, the port is empty
	port, err := strconv.ParseUint(text, 10, 16)
	if err != nil || port <= 2 {
		return "", false
	}
	return net.JoinHostPort(host, strconv.FormatUint(port-2, 10)), true
}
