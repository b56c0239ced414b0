// Package cli has the type CLI, which gives every command its connection, input, output, prompts and
// completions. The logic of a command does not belong here. Logic that several command families share
// is in the subpackages.
package cli

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/client/credentials"
	"github.com/elasticcode/flow/internal/code/redact"
	"github.com/elasticcode/flow/messages"
)

// CLI is one run: its streams, its global flags, and the network once a verb
// has asked for it.
type CLI struct {
	System
	API              string
	User             string   // the value of --user, which is usually empty
	DocumentFormat   string   // "", json, jsonl or yaml
	Format           string   // the value of -o
	Limit            int      // the value of --limit, or 0
	Delimited        bool     // tables are written as delimited rows: csv, tsv or name
	headed           []string // the latest header that was written so
	cut              bool     // a table was not whole, and people were told
	Debug            bool
	CPUShortageNoted bool // people know that their processor lacks CPUs
	NoColor          bool

	Authority string // who signs the certificates of the nodes, in PEM; empty: as it was kept by login
	tokenFrom string // where the token was found that is shown; empty: none is

	SaveTo  string        // the value of --save
	Uploads []client.Blob // that this command has made

	Client    *client.Client // nil until Connect succeeds
	asked     string         // of the networks on this machine; empty: none yet
	Fallbacks []string       // nodes to ask when none of those that were named answers any more
	Scheme    string         // of the nodes' addresses, as https://; empty: they have none

	Interrupted <-chan struct{} // closed when the user cancels the command
	Completing  bool            // a shell has asked for completions

	ErrLock sync.Mutex // one note at a time goes to stderr
	noted   sync.Map   // the texts that NoteOnce has printed
}

// ConnectTimeout is how long to look for a node that has not answered yet, when nobody
// said --timeout.
const ConnectTimeout = time.Second

// New returns a CLI that has not connected yet.
func New(w System) *CLI { return &CLI{System: w} }

// ConnectToRead is Connect for verbs that only look.
func (c *CLI) ConnectToRead() (*client.Client, error) {
	c.AwaitLocalNode()
	if c.RetryTimeout == 0 {
		c.RetryTimeout = ReadTimeout
	}
	return c.Connect()
}

// ConnectFor is ConnectToRead, unless the command waits for a call. Such a wait must outlast a failover.
func (c *CLI) ConnectFor(cmd *cobra.Command) (*client.Client, error) {
	if follow, _ := cmd.Flags().GetBool("follow"); follow || cmd.Name() == "result" || cmd.Name() == "rerun" {
		return c.Connect()
	}
	return c.ConnectToRead()
}

// Owner is who this run says to be: on an open network they own what it makes, and on a closed one whoever it is known to be.
func (c *CLI) Owner() string {
	if c.User != "" {
		return c.User
	}
	return c.System.Username()
}

// Connect gives the network, from the first of these that says where it is:
// the flag, the environment, the nodes that run on this machine.
func (c *CLI) Connect() (*client.Client, error) {
	if c.Client != nil {
		return c.Client, nil
	}
	c.AwaitLocalNode()
	addresses, err := c.Addresses()
	if err != nil {
		return nil, err
	}
	c.Logger().Debug("connecting to nodes", "addresses", redact.Addresses(addresses))
	if scheme, _, ok := strings.Cut(addresses[0], "://"); ok {
		c.Scheme = scheme + "://"
	}
	kept, _, err := credentials.Find(c.Getenv, addresses)
	if err != nil {
		return nil, messages.Errorf(messages.Invalid, "find the token", "", "%v", err)
	}
	c.tokenFrom = kept.From
	c.Client, err = client.New(client.Options{
		Addresses: addresses, Discover: c.nobodyAnswers(addresses), Dial: c.dialerFor(addresses[0]),
		User: c.Owner(), Getenv: c.Getenv, Authority: c.Authority, Connections: 1, Patience: c.RetryTimeout, Reach: ConnectTimeout,
	})
	return c.Client, err
}

// nobodyAnswers is what the client asks when all nodes have failed. When that
// goes on it says so once, since people would else look at nothing happening;
// it names the nodes that have come up on this machine, if that is where they
// were found.
func (c *CLI) nobodyAnswers(addresses []string) func(context.Context) ([]string, error) {
	told := false
	var since time.Time
	var mu sync.Mutex // guards both: several requests may be under way
	return func(context.Context) ([]string, error) {
		mu.Lock()
		defer mu.Unlock()
		if since.IsZero() {
			since = time.Now()
		}
		if !told && time.Since(since) > ConnectTimeout {
			told = true
			c.Notef("no node at %s is available; retrying", strings.Join(addresses, ", "))
		}
		if len(c.Fallbacks) > 0 {
			return c.Fallbacks, nil
		}
		if c.API != "" || c.Getenv("FLOW_API") != "" {
			return nil, nil
		}
		return c.here()
	}
}

// Addresses returns the API addresses of the selected network, without connecting to it.
func (c *CLI) Addresses() ([]string, error) {
	for _, given := range []string{c.API, c.Getenv("FLOW_API")} {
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
		if last := credentials.Last(c.Getenv); last != "" {
			hint = "to use the network where you last logged in, run: export FLOW_API=" + last + "; or start a local node with `flow-node`"
		}
		return nil, messages.Errorf(messages.Unavailable, "find a node", "", "no node is running on this machine, and neither --api nor FLOW_API is set").WithHint("%s", hint)
	}
	return addresses, nil
}

func splitAddresses(list string) []string {
	return strings.FieldsFunc(list, func(r rune) bool { return r == ',' || r == ' ' || r == '\n' || r == '\t' })
}

// Logger tells what goes on, when asked to.
func (c *CLI) Logger() *slog.Logger {
	if !c.Debug {
		return slog.New(slog.DiscardHandler)
	}
	return slog.New(slog.NewTextHandler(c.Err, &slog.HandlerOptions{Level: slog.LevelDebug}))
}

// NoteWriter is stderr for a program that runs at the same time: it writes between
// what people are told.
type NoteWriter struct{ CLI *CLI }

func (n NoteWriter) Write(b []byte) (int, error) {
	n.CLI.ErrLock.Lock()
	defer n.CLI.ErrLock.Unlock()
	return Unsanitized(n.CLI.Err).Write(b)
}

// Notef tells people something that is no result.
func (c *CLI) Notef(format string, args ...any) {
	c.ErrLock.Lock()
	defer c.ErrLock.Unlock()
	fmt.Fprintf(c.Err, format+"\n", args...)
}

// NoteOnce prints a note, unless this command has already printed it.
func (c *CLI) NoteOnce(text string) {
	if _, isRepeated := c.noted.LoadOrStore(text, true); !isRepeated {
		c.Notef("%s", text)
	}
}

// ReadTimeout is how long a read-only command retries while no node responds. It is short, because
// users run those commands to find out what is wrong.
const ReadTimeout = 2 * time.Second

// ProgramOutput returns stderr without escaping, for a program that the user runs.
func (c *CLI) ProgramOutput() io.Writer {
	if file, ok := Unsanitized(c.Err).(*os.File); ok { // a debugger needs the terminal itself
		return file
	}
	return NoteWriter{c}
}
