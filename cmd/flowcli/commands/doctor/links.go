package doctor

import (
	"fmt"
	"slices"

	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/messages"
)

// examineLinks reports the servers that a worker node cannot reach. A server that is down has its own
// finding, and one that is drained leads no partition.
func examineLinks(info *messages.NetworkInfo) (findings []Finding) {
	servers := slices.DeleteFunc(slices.Clone(view.Servers(info)), func(o *messages.Object) bool {
		return o.Status != "up" || !o.Enabled || slices.Contains(info.Unreachable, o.Name)
	})
	for _, o := range info.Nodes {
		for _, server := range servers {
			if !slices.Contains(o.GetNode().GetUnreachableServers(), server.Id) {
				continue
			}
			details := fmt.Sprintf("cannot reach server %s at %s", server.Name, server.GetNode().GetPeerAddress())
			fix := "check that the proxy forwards to that server"
			if own := o.GetNode().PeerAddress; own != messages.TunnelAddress {
				details, fix = details+", or it cannot connect back to "+own, "open the firewall in both directions"
			}
			findings = append(findings, Finding{"node " + o.Name, Fail, details, fix + ", or drain the server: flowcli node drain " + server.Name})
		}
	}
	return findings
}
