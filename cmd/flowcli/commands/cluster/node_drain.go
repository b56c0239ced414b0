package cluster

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/cli/flagvalue"
	"github.com/elasticcode/flow/cmd/flowcli/command"
	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/messages"
)

// drainPollInterval is how often a draining node is checked for work.
const drainPollInterval = 500 * time.Millisecond

// drainReportInterval is how often an unchanged drain status is printed again.
const drainReportInterval = 5 * time.Second

// newDrain returns the command that takes a node out of service.
func newDrain(c *cli.CLI) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "drain NODE",
		Short: "Move all work off a node and wait until it is idle",
		Long: `Move all work off a node and wait until it is idle.

The node's processors move to other nodes. Running calls get a grace period, set with --for,
to complete. A call that takes longer runs again on another node.

The node also gives up its Raft roles: other nodes become the leaders, and nodes that have
a replica of the same data become voters in its place. If the node has the only copy
of a blob, the blob moves to another server. The command then reports whether it is safe
to stop the node.

To change the grace period, run the command again with a different --for. The new period
is counted from when you run the command.

With --leave, the node's data also moves to other nodes. The command then waits for you
to stop the node, and removes it from the network.

If you interrupt the command, the node stays drained until you run "flowcli node undrain".`,
		Example: "flowcli node drain node2 && ssh node2 systemctl stop flow\nflowcli node drain node2 --for 10m\nflowcli node drain node2 --leave",
		Args:    command.ArgumentsBetween(1, 1),

		ValidArgsFunction: c.CompleteNames(messages.Kind_KIND_NODE),
	}
	grace := &flagvalue.Duration{DefaultUnit: time.Second}
	cmd.Flags().Var(grace, "for", "grace period for running calls, such as 60s, 10m or 2h (default 10s)")
	leaves := cmd.Flags().Bool("leave", false, "after draining, wait for you to stop the node, then remove it from the network permanently")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if grace.Given && grace.Value <= 0 {
			return messages.Errorf(messages.Invalid, "drain", "node "+args[0], "--for must be greater than 0, got %v", grace.Value).WithHint("to move calls to other nodes immediately, use --for 1s")
		}
		again := cmd.CommandPath() + " " + args[0]
		if *leaves {
			again += " --leave"
			if err := checkLeaves(cmd.Context(), c, args[0]); err != nil {
				return err
			}
		}
		network, err := setEnabled(cmd.Context(), c, args[0], false, grace.Value)
		if err != nil {
			return err
		}
		if err = drain(cmd.Context(), c, network, args[0], grace.Given, *leaves); errors.Is(err, context.Canceled) {
			return command.WithHint(err, fmt.Sprintf("node %s is still draining; to keep waiting, run: %s; to cancel the drain, run: flowcli node undrain %[1]s", args[0], again))
		}
		return err
	}
	return cmd
}

// drain waits until a disabled node can be stopped or, with leaves, until it has left the network.
func drain(ctx context.Context, c *cli.CLI, network *client.Client, node string, timed, leaves bool) error {
	if err := awaitIdle(ctx, c, network, node, timed); err != nil {
		return err
	}
	info, err := awaitVotes(ctx, c, network, node)
	if err != nil {
		return err
	}
	if leaves {
		if err := askToLeave(ctx, network, node); err != nil {
			return err
		}
		return leave(ctx, c, network, node)
	}
	var blobs int64
	if len(view.Servers(info)) > 1 && !isNeeded(info, node) {
		if blobs, err = awaitBlobs(ctx, c, network, node); err != nil {
			return err
		}
	}
	return printDrained(c, info, node, blobs)
}

func newUndrain(c *cli.CLI) *cobra.Command {
	return &cobra.Command{
		Use:     "undrain NODE",
		Short:   "Let a drained node accept work again",
		Example: "flowcli node undrain node2",
		Args:    command.ArgumentsBetween(1, 1),

		ValidArgsFunction: c.CompleteNames(messages.Kind_KIND_NODE),
		RunE: func(cmd *cobra.Command, args []string) error {
			if _, err := setEnabled(cmd.Context(), c, args[0], true, 0); err != nil {
				return err
			}
			_, err := fmt.Fprintf(c.Out, c.Say("node %s accepts work again\n", "node %s gets work again\n"), args[0])
			return err
		},
	}
}

// setEnabled enables or disables a node. grace is how long its running calls may continue.
func setEnabled(ctx context.Context, c *cli.CLI, node string, enabled bool, grace time.Duration) (*client.Client, error) {
	network, err := c.Connect()
	if err != nil {
		return nil, err
	}
	_, err = network.Update(ctx, &messages.UpdateRequest{Kind: messages.Kind_KIND_NODE, Name: node, Object: &messages.Object{Enabled: enabled}, Fields: []string{"enabled"}, Grace: grace.Milliseconds()})
	return network, err
}

// awaitIdle waits until a node runs no calls, and prints progress. timed is true if --for was set.
func awaitIdle(ctx context.Context, c *cli.CLI, network *client.Client, node string, timed bool) error {
	last, told := "", time.Time{}
	for {
		found, err := network.Slots(ctx, &messages.ListSlotsRequest{Node: node})
		left := workOf(found)
		if slices.ContainsFunc(found.GetNodes(), func(n *messages.NodeSlots) bool { return n.Error != "" }) {
			found = &messages.ListSlotsResponse{}
			left, err = callsAt(ctx, network, node)
		}
		if err != nil {
			return err
		}
		if left == "" {
			return nil
		}
		if left != last || time.Since(told) >= drainReportInterval {
			c.Notef("node %s is still running %s%s%s", node, left, longestOf(found, time.Now()), remainingGrace(found, timed, time.Now()))
			last, told = left, time.Now()
		}
		if err := cli.Sleep(ctx, drainPollInterval); err != nil {
			return err
		}
	}
}

// callsAt asks the partitions which calls run on a node. It serves for a node that does not respond.
func callsAt(ctx context.Context, network *client.Client, node string) (string, error) {
	found, err := network.ListLatestCalls(ctx, &messages.ListCallsRequest{States: []string{"running"}, Rows: messages.MaxPageRows})
	there := slices.DeleteFunc(found.GetCalls(), func(call *messages.CallInfo) bool {
		return call.Node != node || call.Started == 0 || call.Workflow != ""
	})
	if len(there) == 0 {
		return "", err
	}
	return view.Counted(int64(len(there)), "call"), nil
}

// voteTransferTimeout limits the wait for other nodes to take over a node's votes. They already have its
// data.
const voteTransferTimeout = 30 * time.Second

// awaitVotes waits until a node has transferred all votes that others can take, and returns the network's
// status.
func awaitVotes(ctx context.Context, c *cli.CLI, network *client.Client, node string) (info *messages.NetworkInfo, err error) {
	for until, told := time.Now().Add(voteTransferTimeout), false; ; told = true {
		info, err = network.Network(ctx)
		if err != nil || !isTransferring(info, node) || time.Now().After(until) {
			return info, err
		}
		if !told {
			c.Notef("node %s is transferring leadership and votes to other nodes", node)
		}
		if err := cli.Sleep(ctx, drainPollInterval); err != nil {
			return info, err
		}
	}
}

// isTransferring reports whether it is too early to say if a drained node can be stopped.
func isTransferring(info *messages.NetworkInfo, node string) bool {
	return canGiveVotes(info, node) || catchesUp(info, node) || isHandingOver(info, node)
}

// catchesUp reports whether a node is needed for quorum while a live replica lags. A new leader briefly
// sees all replicas as lagging.
func catchesUp(info *messages.NetworkInfo, node string) bool {
	return isNeeded(info, node) && slices.ContainsFunc(view.Servers(info), func(n *messages.Object) bool {
		return n.Status == "up" && slices.ContainsFunc(info.Groups, func(g *messages.GroupInfo) bool {
			return slices.Contains(g.Lagging, n.Name)
		})
	})
}

// isHandingOver reports whether a node is needed for quorum only until a transfer completes. A group
// briefly has no leader, and then an even number of voters until its new leader demotes the node.
func isHandingOver(info *messages.NetworkInfo, node string) bool {
	servers := view.Servers(info)
	allUp := !slices.ContainsFunc(servers, func(n *messages.Object) bool { return n.Status != "up" })
	hasSuccessor := slices.ContainsFunc(servers, func(n *messages.Object) bool { return n.Name != node && n.Enabled })
	if !allUp || !hasSuccessor || !isNeeded(info, node) {
		return false
	}
	return slices.ContainsFunc(info.Groups, func(g *messages.GroupInfo) bool {
		return g.Problem != "" || len(g.Voters)%2 == 0 && slices.Contains(g.Voters, node)
	})
}

// canGiveVotes reports whether a remaining node can take over one of this node's votes or leaderships.
func canGiveVotes(info *messages.NetworkInfo, node string) bool {
	stays := func(name string) bool {
		return slices.ContainsFunc(info.Nodes, func(n *messages.Object) bool { return n.Name == name && name != node && n.Enabled && n.Status == "up" })
	}
	return slices.ContainsFunc(info.Groups, func(g *messages.GroupInfo) bool {
		return slices.Contains(g.Voters, node) && slices.ContainsFunc(g.Nonvoters, stays) || g.Leader == node && slices.ContainsFunc(g.Voters, stays)
	})
}

// workOf summarizes the running calls by processor. It skips nodes that did not respond.
func workOf(found *messages.ListSlotsResponse) string {
	calls := map[string]int64{}
	for _, node := range found.GetNodes() {
		for _, slot := range node.Slots {
			if runsCall(slot) {
				calls[slot.Processor] += max(int64(slot.Running), 1)
			}
		}
	}
	var all []string
	for processor, n := range calls {
		all = append(all, fmt.Sprintf("%s of %s", view.Counted(n, "call"), processor))
	}
	slices.Sort(all)
	return strings.Join(all, ", ")
}

func runsCall(slot *messages.SlotInfo) bool { return slot.State == "busy" || slot.State == "lending" }

// longestOf describes how long the oldest call has been running, if that is at least a second.
func longestOf(found *messages.ListSlotsResponse, now time.Time) string {
	longest := time.Duration(0)
	for _, node := range found.Nodes {
		for _, slot := range node.Slots {
			if runsCall(slot) && slot.Since > 0 {
				longest = max(longest, now.Sub(time.UnixMicro(slot.Since)))
			}
		}
	}
	if longest < time.Second {
		return ""
	}
	return ", the longest for " + view.AgeText(longest)
}

// remainingGrace describes how much longer calls may run on the node.
func remainingGrace(found *messages.ListSlotsResponse, timed bool, now time.Time) string {
	for _, node := range found.Nodes {
		rest := time.UnixMicro(node.Until).Sub(now)
		switch {
		case node.Until == 0 && node.Error == "" && timed:
			return "; calls get at most 10 s, because this node's version does not support --for"
		case node.Until != 0 && rest > 0:
			return "; calls that are still running in " + view.AgeText(rest+time.Second) + " will restart on another node"
		}
	}
	return ""
}

// hasVote reports whether any group may need the node for quorum.
func hasVote(info *messages.NetworkInfo, node string) bool {
	return len(info.Groups) == 0 || slices.ContainsFunc(info.Groups, func(g *messages.GroupInfo) bool { return g.Problem != "" || slices.Contains(g.Voters, node) })
}

// isNeeded reports whether the network would lose quorum without the node.
func isNeeded(info *messages.NetworkInfo, node string) bool {
	return info.LossesTolerated < 1 && hasVote(info, node)
}

// printDrained prints whether a drained node can be stopped. The node still holds replicas. blobs is
// the number of blobs that need it.
func printDrained(c *cli.CLI, info *messages.NetworkInfo, node string, blobs int64) error {
	says := c.Say("you can stop it", "it may be stopped")
	switch {
	case len(info.Nodes) < 2:
		says = c.Say("this is the only node, so calls stay queued while it is stopped", "it is the only one: stopped, it keeps what waits, and nothing runs")
	case isNeeded(info, node):
		says = c.Say("do not stop it yet, because the network would lose quorum; see flowcli network", "but do not stop it yet: the network has no majority without it. flowcli network says what is missing")
	case blobs > 0:
		says = "do not stop it yet, because it may have the only available copy of " + view.Counted(blobs, "blob") + "; check flowcli doctor, and run this command again"
	}
	_, err := fmt.Fprintf(c.Out, c.Say("node %s is drained: %s\n", "node %s has no work: %s\n"), node, says)
	return err
}
