// Package chaos drives the shipped binaries: it starts nodes as processes,
// kills them, and looks at what is left.
package chaos

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/elasticcode/flow/internal/testsupport/testports"
	"github.com/elasticcode/flow/messages"
)

// Network is a set of node processes on loopback, with their data below one
// directory and a runtime directory of their own, so that they meet nobody else.
type Network struct {
	Bin   string // directory with node and flowcli
	Dir   string // everything is below it
	Nodes []*Node
	// Hosts, when set before Add, says where a node listens, and where the others
	// reach it: something may stand between them. Otherwise that is 127.0.0.1.
	Hosts func(node int) (host, known string)
	// Within, when set before Add, is the command that starts a program in a node's
	// own network namespace, in which all ports are free.
	Within func(node int, program string, args ...string) (string, []string)
}

const (
	loopback = "127.0.0.1"
	ownPort  = 7460 // of a node that has a namespace to itself
)

// New lays out a network of n nodes below dir; none is started. The first node
// founds the network, the others join it. flags go to each node.
func New(bin, dir string, n int, flags ...string) (*Network, error) {
	w := &Network{Bin: bin, Dir: dir}
	for i := range n {
		if _, err := w.Add("n"+strconv.Itoa(i+1), flags...); err != nil {
			return nil, err
		}
	}
	return w, nil
}

// Add lays out one more node, which joins the first one.
func (w *Network) Add(name string, flags ...string) (*Node, error) {
	host, known, port := loopback, loopback, ownPort
	if w.Hosts != nil {
		host, known = w.Hosts(len(w.Nodes))
	}
	if w.Within == nil {
		var err error
		if port, err = testports.Reserve(host); err != nil {
			return nil, err
		}
	}
	node := &Node{index: len(w.Nodes), Name: name, Bin: w.Bin, Data: filepath.Join(w.Dir, name), Host: host, Known: known, Port: port, net: w, Flags: flags}
	if len(w.Nodes) > 0 {
		node.Flags = append(append([]string(nil), flags...), "--join", w.Nodes[0].GossipAddress())
	}
	w.Nodes = append(w.Nodes, node)
	return node, nil
}

// Addresses are those of all nodes.
func (w *Network) Addresses() []string {
	var out []string
	for _, n := range w.Nodes {
		out = append(out, n.Address())
	}
	return out
}

// Start starts all nodes that do not run.
func (w *Network) Start() error {
	for _, n := range w.Nodes {
		if n.PID() == 0 {
			if err := n.Start(); err != nil {
				return err
			}
		}
	}
	return nil
}

// Close ends all nodes.
func (w *Network) Close() {
	var all sync.WaitGroup
	for _, n := range w.Nodes {
		all.Go(func() { _ = n.Stop() })
	}
	all.Wait()
}

// KillAll kills nodes at the same time, and returns when they have ended.
func KillAll(nodes []*Node) {
	var all sync.WaitGroup
	for _, n := range nodes {
		all.Go(n.Kill)
	}
	all.Wait()
}

// WaitReady waits until every running node is ready and the network tolerates
// that many losses.
func (w *Network) WaitReady(ctx context.Context, losses int) error {
	return Until(ctx, fmt.Sprintf("nodes ready, %d losses tolerated", losses), func() bool {
		for _, n := range w.Nodes {
			if n.PID() == 0 {
				continue
			}
			if r, ok := n.Ready(); !ok || r.LossesTolerated < losses {
				return false
			}
		}
		return true
	})
}

// Until asks for a condition until it holds or the context ends.
func Until(ctx context.Context, what string, holds func() bool) error {
	tick := time.NewTicker(50 * time.Millisecond)
	defer tick.Stop()
	for !holds() {
		select {
		case <-ctx.Done():
			return fmt.Errorf("wait for %s: %w", what, ctx.Err())
		case <-tick.C:
		}
	}
	return nil
}

// Output is what a flowcli command gave.
type Output struct {
	Stdout, Stderr string
	Code           int
}

// CLI runs flowcli against the given addresses.
func (w *Network) CLI(ctx context.Context, addresses string, stdin io.Reader, args ...string) (Output, error) {
	cmd := exec.CommandContext(ctx, filepath.Join(w.Bin, "flowcli"), args...)
	var stdout, stderr bytes.Buffer
	cmd.Env = append(os.Environ(), "FLOW_API="+addresses)
	cmd.Stdin, cmd.Stdout, cmd.Stderr = stdin, &stdout, &stderr
	err := cmd.Run()
	out := Output{stdout.String(), stderr.String(), cmd.ProcessState.ExitCode()}
	if _, failed := err.(*exec.ExitError); failed && ctx.Err() == nil {
		err = nil
	}
	return out, err
}

// MakeRepository copies a directory into a new git repository with one commit
// and gives its file:// address.
func MakeRepository(ctx context.Context, from, to string) (string, error) {
	if err := os.CopyFS(to, os.DirFS(from)); err != nil {
		return "", err
	}
	for _, args := range [][]string{
		{"init", "-q", "-b", "main"},
		{"add", "-A"},
		{"-c", "user.name=example", "-c", "user.email=example@example.invalid", "commit", "-q", "-m", "Example processors"},
	} {
		cmd := exec.CommandContext(ctx, "git", args...)
		cmd.Dir = to
		if out, err := cmd.CombinedOutput(); err != nil {
			return "", fmt.Errorf("git %s: %w\n%s", args[0], err, out)
		}
	}
	return "file://" + to, nil
}

// PairWithQuorums returns two servers and the partitions that would lose their quorum without them, if accepts
// accepts those. It returns nil until the model has five voters, and each partition three.
func (w *Network) PairWithQuorums(groups []*messages.GroupInfo, accepts func(lost []uint32) bool) (pair []*Node, lost []uint32) {
	model, partitions := groups[0], groups[1:] // the groups are in order
	if model.LossesTolerated != 2 || slices.ContainsFunc(partitions, func(g *messages.GroupInfo) bool { return len(g.Voters) != 3 || g.LossesTolerated != 1 }) {
		return nil, nil
	}
	for i, a := range w.Nodes {
		for _, b := range w.Nodes[:i] {
			lost = nil
			for _, g := range partitions {
				if slices.Contains(g.Voters, a.Name) && slices.Contains(g.Voters, b.Name) {
					lost = append(lost, g.Group)
				}
			}
			if len(lost) > 0 && accepts(lost) {
				return []*Node{a, b}, lost
			}
		}
	}
	return nil, nil
}
