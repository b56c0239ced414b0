package dev

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/messages"
)

// quorumWait is how long nodes that start together get to find each other.
const quorumWait = 5 * time.Second

// missingVoters returns the unreachable voters of a Raft group that has no quorum, or nil.
func missingVoters(info *messages.NetworkInfo) []string {
	for _, g := range info.GetGroups() {
		missing := slices.DeleteFunc(slices.Clone(g.Voters), func(name string) bool {
			isDown := func(o *messages.Object) bool { return o.Name == name && o.Status == "down" }
			return name == info.SeenBy || !slices.Contains(info.Unreachable, name) && !slices.ContainsFunc(info.Nodes, isDown)
		})
		if g.Leader == "" && len(missing) > 0 && 2*len(missing) >= len(g.Voters) {
			return missing
		}
	}
	return nil
}

// requireQuorum returns an error if the network cannot work until more nodes start. ownNodes is the number
// of nodes that stop with this command, and again is its command line.
func requireQuorum(ctx context.Context, c *cli.CLI, ownNodes int, again string) error {
	network, err := c.Connect()
	if err != nil {
		return err
	}
	for began := time.Now(); ; time.Sleep(readyPoll) {
		info, _ := network.Network(ctx) // the next request reports the error
		missing := missingVoters(info)
		if missing == nil {
			return nil
		}
		if time.Since(began) > quorumWait {
			return messages.Errorf(messages.Unavailable, op, "", "the network has no quorum, because these nodes are down: %s", strings.Join(missing, ", ")).
				WithHint("if their data is gone, see flow-node recover --help; otherwise start the nodes:\n  %s%s", strings.Repeat("flow-node & ", len(missing)+ownNodes), again)
		}
	}
}
