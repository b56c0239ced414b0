package node

import (
	"fmt"
	"strings"

	"github.com/elasticcode/flow/messages"
)

// joining says what keeps the node from its network, and what can be done about
// it; "": nothing, it has a replica of the model.
func (n *Node) joining() (why, remedy string) {
	name := n.name()
	switch {
	case n.replicas.get(messages.Meta) != nil:
		return "", ""
	case n.network() != "":
		return fmt.Sprintf("node %s has not joined its network yet: %s", name, n.noReplica()),
			"try again shortly; GET /readyz succeeds once the node has joined"
	case len(n.config.Join) == 0:
		return fmt.Sprintf("node %s has not joined a network yet: another node on this machine is about to bootstrap one", name),
			"try again shortly; GET /readyz succeeds once the node has joined"
	}
	looks := "found no existing network to join at " + strings.Join(n.config.Join, ", ")
	if n.config.Expect > 0 {
		looks += fmt.Sprintf(", and a new network is bootstrapped once %d nodes are present", n.config.Expect)
	}
	return fmt.Sprintf("node %s has not joined a network yet: %s", name, looks),
		"start the other nodes, or start this one with --join and the gossip address (base port + 2) of a running node; GET /readyz succeeds once the node has joined"
}

// unserved says why no group, or not this one, can serve now, and what can be done
// about it; "": nothing that this node knows of speaks against it.
func (n *Node) unserved(group messages.GroupID) (why, remedy string) {
	if n.network() == "" {
		return n.joining()
	}
	if lost := n.lost(group); lost != "" {
		return "no quorum: " + lost, "restart those nodes; `flowcli network` shows which groups have no quorum"
	}
	return "", ""
}
