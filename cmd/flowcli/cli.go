package main

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/client/credentials"
	"github.com/elasticcode/flow/cmd/flowcli/command"
	"github.com/elasticcode/flow/messages"
)

// cli is one run: its streams, its global flags, and the network once a verb
// has asked for it.
type cli struct {
	world
	api      string
	asUser   string
	output   string   // "", json, jsonl or yaml
	format   string   // the value of -o
	limit    int      // the value of --limit, or 0
	csv      bool     // tables are written as delimited rows: csv, tsv or name
	headed   []string // the latest header that was written so
	cut      bool     // a table was not whole, and people were told
	debug    bool
	lackTold bool // people know that their processor lacks CPUs
	noColor  bool
	unused   unusedFlags

	authority string // who signs the certificates of the nodes, in PEM; empty: as it was kept by login
	tokenFrom string // where the token was found that is shown; empty: none is

	saveTo  string        // the value of --save
	uploads []client.Blob // that this command has made

	network *client.Client
	asked   string   // of the networks on this machine; empty: none yet
	others  []string // nodes to ask when none of those that were named answers any more
	scheme  string   // of the nodes' addresses, as https://; empty: they have none

	interrupted <-chan struct{} // closed when the user cancels the command
	completing  bool            // a shell has asked for completions

	telling sync.Mutex // one note at a time goes to stderr
}

// reach is how long to look for a node that has not answered yet, when nobody
// said --timeout.
const reach = time.Second

func newCLI(w world) *cli { return &cli{world: w} }

// connectToLook is connect for verbs that only look.
func (c *cli) connectToLook() (*client.Client, error) {
	c.awaitLocalNode()
	if c.patience == 0 {
		c.patience = command.ReadTimeout
	}
	return c.connect()
}

// connectFor is connectToLook, unless the command waits for a call. Such a wait must outlast a failover.
func (c *cli) connectFor(cmd *cobra.Command) (*client.Client, error) {
	if follow, _ := cmd.Flags().GetBool("follow"); follow || cmd.Name() == "result" || cmd.Name() == "rerun" {
		return c.connect()
	}
	return c.connectToLook()
}

// owner is who this run says to be: on an open network they own what it makes, and on a closed one whoever it is known to be.
func (c *cli) owner() string {
	if c.asUser != "" {
		return c.asUser
	}
	return c.world.user()
}

// connect gives the network, from the first of these that says where it is:
// the flag, the environment, the nodes that run on this machine.
func (c *cli) connect() (*client.Client, error) {
	if c.network != nil {
		return c.network, nil
	}
	c.awaitLocalNode()
	addresses, err := c.whereToCall()
	if err != nil {
		return nil, err
	}
	c.logger().Debug("connecting to nodes", "addresses", addresses)
	if scheme, _, ok := strings.Cut(addresses[0], "://"); ok {
		c.scheme = scheme + "://"
	}
	kept, _, err := credentials.Find(c.getenv, addresses)
	if err != nil {
		return nil, messages.Errorf(messages.Invalid, "find the token", "", "%v", err)
	}
	c.tokenFrom = kept.From
	c.network, err = client.New(client.Options{
		Addresses: addresses, Discover: c.nobodyAnswers(addresses),
		User: c.owner(), Token: cmp.Or(kept.Token, client.NoToken), Authority: cmp.Or(c.authority, kept.Authority), Connections: 1, Patience: c.patience, Reach: reach,
	})
	return c.network, err
}

// nobodyAnswers is what the client asks when all nodes have failed. When that
// goes on it says so once, since people would else look at nothing happening;
// it names the nodes that have come up on this machine, if that is where they
// were found.
func (c *cli) nobodyAnswers(addresses []string) func(context.Context) ([]string, error) {
	told := false
	var since time.Time
	var mu sync.Mutex // guards both: several requests may be under way
	return func(context.Context) ([]string, error) {
		mu.Lock()
		defer mu.Unlock()
		if since.IsZero() {
			since = time.Now()
		}
		if !told && time.Since(since) > reach {
			told = true
			c.notef("no node at %s is available; retrying", strings.Join(addresses, ", "))
		}
		if len(c.others) > 0 {
			return c.others, nil
		}
		if c.api != "" || c.getenv("FLOW_API") != "" {
			return nil, nil
		}
		return c.here()
	}
}

func (c *cli) whereToCall() ([]string, error) {
	for _, given := range []string{c.api, c.getenv("FLOW_API")} {
		if addresses := splitAddresses(given); len(addresses) > 0 {
			return addresses, nil
		}
	}
	addresses, err := c.here()
	if err != nil {
		return nil, messages.Errorf(messages.Unavailable, "find a node", "", "could not list the nodes on this machine: %v", err).
			WithHint("specify a node: flowcli --api HOST:PORT …")
	}
	if len(addresses) == 0 {
		hint := "start a node with `flow-node`, or specify one: flowcli --api HOST:PORT …"
		if last := credentials.Last(c.getenv); last != "" {
			hint = "to use the network where you last logged in, run: export FLOW_API=" + last + "; or start a local node with `flow-node`"
		}
		return nil, messages.Errorf(messages.Unavailable, "find a node", "", "no node is running on this machine, and neither --api nor FLOW_API is set").WithHint("%s", hint)
	}
	return addresses, nil
}

func splitAddresses(list string) []string {
	return strings.FieldsFunc(list, func(r rune) bool { return r == ',' || r == ' ' || r == '\n' || r == '\t' })
}

// logger tells what goes on, when asked to.
func (c *cli) logger() *slog.Logger {
	if !c.debug {
		return slog.New(slog.DiscardHandler)
	}
	return slog.New(slog.NewTextHandler(c.err, &slog.HandlerOptions{Level: slog.LevelDebug}))
}

// notes is stderr for a program that runs at the same time: it writes between
// what people are told.
type notes struct{ c *cli }

func (n notes) Write(b []byte) (int, error) {
	n.c.telling.Lock()
	defer n.c.telling.Unlock()
	return unsanitized(n.c.err).Write(b)
}

// notef tells people something that is no result.
func (c *cli) notef(format string, args ...any) {
	c.telling.Lock()
	defer c.telling.Unlock()
	fmt.Fprintf(c.err, format+"\n", args...)
}
