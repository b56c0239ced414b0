package main

import (
	"cmp"
	"fmt"
	"io"
	"os"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/spf13/pflag"

	"github.com/elasticcode/flow/internal/archive/restore"
	"github.com/elasticcode/flow/messages"
)

const recoverHelp = `flow-node recover rebuilds a network that has permanently lost most of its nodes.

  flow-node recover --data DIR         preview what would be recovered and what may be missing
  flow-node recover --data DIR --yes   convert DIR into a single-node network
  flow-node --data DIR                 start it, paused; other nodes join with empty data directories
  flowcli network resume               let it run calls

Use this command only if the lost nodes will not return. If you can restart them, do that
instead, and no data is lost. The recovered network starts paused, because the other nodes may
still be running the same calls.

Stop all surviving nodes first. If there are several, pass the other nodes' data directories,
or copies of them, with --with. The data is divided into Raft groups, and recovery uses
the most recent copy of each group. If the directories contain a quorum of a group's copies,
none of that group's data is lost.

Damaged copies are named and skipped. As a last resort, --use-damaged accepts those that can be
read, such as a copy that was marked as diverged, or whose log has lost its end.

If no copy of a partition is left, --without-partition replaces it with an empty partition.
Its calls, workflows and actor state are lost, but its processors and queues work again.

The old directory is kept as DIR.before, or as DIR/before if DIR is a mount point or its parent
is read-only. The recovered network has a new ID, so nodes of the old network are rejected. They
can rejoin with empty data directories.

Flags:
`

// recoverData implements "node recover".
func recoverData(args []string, env func(string) (string, bool)) int {
	var o restore.Survivors
	f := pflag.NewFlagSet("node recover", pflag.ContinueOnError)
	f.SortFlags = false
	f.StringVar(&o.Dir, "data", "", "data `directory` of the node to recover")
	f.StringArrayVar(&o.With, "with", nil, "data `directory` of another surviving node, or a copy of it; can be repeated")
	without := f.UintSlice("without-partition", nil, "`number` of a partition to replace with an empty one, which loses all its data; can be repeated")
	f.Lookup("without-partition").DefValue = ""
	f.BoolVar(&o.UseDamaged, "use-damaged", false, "also use damaged copies that can be read; their data may be wrong or incomplete")
	f.BoolVar(&o.Do, "yes", false, "perform the recovery; without this flag, nothing is changed")
	if code, done := parseCommand("recover", recoverHelp, f, args, env, 0); done {
		return code
	}
	for _, id := range *without {
		if id > messages.MaxPartitions {
			fmt.Fprintf(os.Stderr, "node recover: --without-partition %d: must be 1 to %d\n", id, messages.MaxPartitions)
			return 2
		}
		o.Without = append(o.Without, messages.GroupID(id))
	}
	before := ownerOf(o.Dir)
	r, err := restore.Recover(o)
	if err == nil && o.Do {
		err = before.chown(o.Dir)
	}
	if err != nil {
		fmt.Fprintf(os.Stderr, "node recover: %v\n", err)
		return 1
	}
	printRecovered(os.Stdout, r, o)
	return 0
}

func printRecovered(to io.Writer, r restore.Recovered, o restore.Survivors) {
	if len(r.Groups) == 0 {
		fmt.Fprintf(to, "finished the interrupted recovery of %s; the old data is in %s\n", o.Dir, r.Before)
		return
	}
	t := tabwriter.NewWriter(to, 0, 0, 2, ' ', 0)
	fmt.Fprintln(t, "GROUP\tFROM\tLAST ENTRY\tWRITTEN\tVOTERS HERE\tMAY BE MISSING")
	for _, g := range r.Groups {
		missing := "nothing"
		if !g.Whole() {
			missing = "writes acknowledged after " + g.As.UTC().Format(time.TimeOnly+".000")
		}
		fmt.Fprintf(t, "%s\t%s\t%d\t%s\t%d of %d\t%s\n", g.Group.Name(), g.Node, g.Index, g.As.UTC().Format(time.RFC3339), g.Here, g.Voters, missing)
	}
	t.Flush()
	for _, g := range r.Groups {
		for _, damage := range g.Damage {
			fmt.Fprintln(to, "warning:", damage)
		}
		if g.Unsafe {
			fmt.Fprintf(to, "warning: %s is recovered from a damaged copy, so check its data\n", g.Group.Name())
		}
	}
	for _, m := range r.Streams {
		cost := "the messages may be sent again, so calls that they trigger may run twice"
		if m.Lost > 0 {
			cost = "the actions that those messages would trigger are lost"
		}
		fmt.Fprintf(to, "%v: %s\n", m, cost)
	}
	flags := strings.Join(append([]string{o.Dir}, o.With...), " --with ")
	if o.UseDamaged {
		flags += " --use-damaged"
	}
	for _, lost := range r.Lost {
		printLost(to, lost)
		flags += fmt.Sprint(" --without-partition ", uint32(lost.Partition))
	}
	if printLostBlobs(to, r.LostBlobs); len(r.LostBlobs.Blobs) > 0 && r.Before == "" {
		fmt.Fprintln(to, "other servers may have these blobs; add their data directories with --with")
	}
	fmt.Fprintln(to, callsText(r.Calls))
	if r.Before == "" {
		fmt.Fprintf(to, "nothing was changed; to perform this recovery, run: %s recover --data %s --yes\n", program(), flags)
		return
	}
	fmt.Fprintf(to, "%s is now a single-node network, and the old data is in %s\nstart it with `%s --data %s` and the node's usual flags; the network is paused until you run `flowcli network resume`\n", o.Dir, r.Before, program(), o.Dir)
}

// maxWaiters limits how many affected workflows and durable calls are listed for each lost partition.
const maxWaiters = 100

func printLost(to io.Writer, lost restore.Lost) {
	list := func(names []string) string { return cmp.Or(strings.Join(names, ", "), "none") }
	fmt.Fprintf(to, "%s is replaced with an empty partition\n", lost.Partition.Name())
	if lost.Node != "" {
		fmt.Fprintf(to, "  warning: the directory of node %s has a copy of this partition; omit --without-partition to use it\n", lost.Node)
	}
	fmt.Fprintf(to, "  processors that lose their calls, workflows and actor state: %s\n", list(lost.Processors))
	if len(lost.Shards) > 0 {
		fmt.Fprintf(to, "  processors that lose the calls and workflows of one shard: %s\n", list(lost.Shards))
	}
	if len(lost.Shards)+len(lost.Classes) > 0 {
		fmt.Fprintf(to, "  classes that lose the actors of one shard: %s\n", list(lost.Classes))
	}
	fmt.Fprintf(to, "  queues that lose their record of published messages: %s\n", list(lost.Queues))
	fmt.Fprintf(to, "  steps in other partitions that are cancelled because their workflow is lost: %d\n", lost.Cancelled)
	fmt.Fprintf(to, "  workflows and durable calls in other partitions in which a step fails as lost: %d\n", len(lost.Waiters))
	for _, w := range lost.Waiters[:min(len(lost.Waiters), maxWaiters)] {
		fmt.Fprintf(to, "    %s %s\n", w.ID, w.Name)
	}
	if more := len(lost.Waiters) - maxWaiters; more > 0 {
		fmt.Fprintf(to, "    and %d more\n", more)
	}
	fmt.Fprintln(to, "  warning: earlier idempotency keys are rejected if they are UUIDv7; a call with any other key may run again")
}

func printLostBlobs(to io.Writer, lost restore.LostBlobs) {
	if len(lost.Blobs) == 0 {
		return
	}
	fmt.Fprintf(to, "lost blobs: %d; calls that use them: %d\n", len(lost.Blobs), len(lost.Calls))
	for _, id := range lost.Calls {
		fmt.Fprintf(to, "  %s\n", id)
	}
}
