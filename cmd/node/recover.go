package main

import (
	"fmt"
	"io"
	"os"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/spf13/pflag"

	"github.com/elasticcode/flow/internal/archive/restore"
)

const recoverHelp = `flow-node recover makes a network of what is left of one that has lost most of its nodes for good.

  flow-node recover --data DIR             says what would be there, and what may be missing
  flow-node recover --data DIR --yes       makes DIR a network of this node alone
  flow-node --data DIR                     starts it; others join it with empty directories

It is for when the nodes that are lost will not come back: as long as they may, start
them, and nothing is missing. Stop all nodes that are left first. If there are several,
name the directories of the others, or copies of them, with --with: of each group the
copy that goes furthest counts, and with a majority of them nothing is missing.

The old directory stays, as DIR.before. The network has a new id: nodes of before are
refused, and come back with empty directories.

Flags:
`

// recoverData is the command "node recover".
func recoverData(args []string, env func(string) (string, bool)) int {
	var o restore.Survivors
	f := pflag.NewFlagSet("node recover", pflag.ContinueOnError)
	f.SortFlags = false
	f.StringVar(&o.Dir, "data", "", "data `directory` of the node that is to go on")
	f.StringArrayVar(&o.With, "with", nil, "data `directory` of another node that is left, or a copy of it; may be repeated")
	f.BoolVar(&o.Do, "yes", false, "do it: without this nothing is changed")
	if code, done := parseCommand("recover", recoverHelp, f, args, env, 0); done {
		return code
	}
	before := ownerOf(o.Dir)
	r, err := restore.Recover(o)
	if err == nil && o.Do {
		err = before.take(o.Dir)
	}
	if err != nil {
		fmt.Fprintf(os.Stderr, "node recover: %v\n", err)
		return 1
	}
	tellRecovered(os.Stdout, r, o)
	return 0
}

func tellRecovered(to io.Writer, r restore.Recovered, o restore.Survivors) {
	t := tabwriter.NewWriter(to, 0, 0, 2, ' ', 0)
	fmt.Fprintln(t, "GROUP\tFROM\tLAST ENTRY\tWRITTEN\tVOTERS HERE\tMAY BE MISSING")
	for _, g := range r.Groups {
		missing := "nothing"
		if !g.Whole() {
			missing = "what was acknowledged after " + g.As.UTC().Format(time.TimeOnly+".000")
		}
		fmt.Fprintf(t, "%s\t%s\t%d\t%s\t%d of %d\t%s\n", g.Group.Name(), g.Node, g.Index, g.As.UTC().Format(time.RFC3339), g.Here, g.Voters, missing)
	}
	t.Flush()
	for _, m := range r.Streams {
		cost := "they may be sent again, and calls that follow from them run twice"
		if m.Lost > 0 {
			cost = "what was to follow from them does not happen"
		}
		fmt.Fprintf(to, "%v: %s\n", m, cost)
	}
	fmt.Fprintln(to, callsText(r.Calls))
	if r.Before == "" {
		fmt.Fprintf(to, "nothing was changed; to go on from this: %s recover --data %s --yes\n", program(), strings.Join(append([]string{o.Dir}, o.With...), " --with "))
		return
	}
	fmt.Fprintf(to, "%s is a network of one node now, and what it was is in %s\nstart it with `%s --data %s`, and the flags that the node had: what waits runs at once\n", o.Dir, r.Before, program(), o.Dir)
}
