//go:build e2e

package damage

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/sim/chaos"
)

// server is a node with its own home and runtime directories, as if it had its own machine.
type server struct {
	*chaos.Node
	machine *chaos.Network
	client  *client.Client
	began   int // the length of its log at its latest start
}

// dir returns the data directory.
func (s *server) dir() string {
	if s.Data == "" {
		return filepath.Join(s.machine.Dir, "elasticflow", "node-1")
	}
	return s.Data
}

func (s *server) log() string {
	text, _ := os.ReadFile(s.LogFile()) // it is missing before the first start
	return string(text)
}

// recentLog returns what the latest process has logged.
func (s *server) recentLog() string { return s.log()[s.began:] }

// lastEvent returns which of the events the latest process has logged last, or "".
func (s *server) lastEvent(events ...string) (last string) {
	log, latest := s.recentLog(), -1
	for _, event := range events {
		if at := strings.LastIndex(log, "event="+event); at > latest {
			last, latest = event, at
		}
	}
	return last
}

func (s *server) exited() bool { return s.PID() == 0 }

// isDown reports whether the server has exited or is parked.
func (s *server) isDown() bool {
	return s.exited() || s.lastEvent("node_parked", "repair_started") == "node_parked"
}

// network is a set of servers, and the writes that they have acknowledged.
type network struct {
	t       *testing.T
	servers []*server
	ledger
	invariants func() // called during every wait
}

// newNetwork gives each server new ports, so copies of one network never meet. It starts nothing.
func newNetwork(t *testing.T, l layout) *network {
	root, err := os.MkdirTemp("", "damage") // t.TempDir would put the case's name into every message
	chaos.Succeeds(t, err)
	n := &network{t: t, invariants: func() {}}
	t.Cleanup(func() { n.close(root) })
	for i := range l.size {
		name := fmt.Sprint("n", i+1)
		s := &server{machine: &chaos.Network{Bin: chaos.Bin(t), Dir: filepath.Join(root, name)}}
		n.must(os.Mkdir(s.machine.Dir, 0o700))
		s.Node, err = s.machine.Add(name, l.flags()...)
		n.must(err)
		s.Env = []string{"GOGC=400", "GOMAXPROCS=1"} // hundreds of servers start, and mostly idle
		if s.Data = ""; l.directory == "given" {
			s.Data = filepath.Join(s.machine.Dir, "volume", "data")
		}
		s.client, err = client.New(client.Options{Addresses: []string{s.Address()}, Patience: time.Second, Connections: 1, Apart: true})
		n.must(err)
		n.servers = append(n.servers, s)
	}
	return n
}

var debugLines = regexp.MustCompile(`(?m)^.*level=DEBUG.*\n`)

func (n *network) close(root string) {
	kill(n.servers...)
	for _, s := range n.servers {
		if s.client.Close(); n.t.Failed() {
			lines := strings.Split(debugLines.ReplaceAllString(s.log(), ""), "\n")
			n.t.Logf("the log of %s ends with:\n%s", s.Name, strings.Join(lines[max(0, len(lines)-40):], "\n"))
		}
	}
	// The children of a killed server can write for another moment.
	chaos.Eventually(n.t, "the removal of "+root, func() bool { return os.RemoveAll(root) == nil })
}

func (n *network) must(err error) {
	n.t.Helper()
	chaos.Succeeds(n.t, err)
}

// except returns the other servers.
func (n *network) except(servers ...*server) []*server {
	return slices.DeleteFunc(slices.Clone(n.servers), func(s *server) bool { return slices.Contains(servers, s) })
}

// join gives servers the addresses of all others.
func (n *network) join(servers ...*server) {
	for _, s := range servers {
		for _, other := range n.except(s) {
			s.Flags = append(s.Flags, "--join", other.GossipAddress())
		}
	}
}

func (n *network) start(servers ...*server) {
	for _, s := range servers {
		s.began = len(s.log())
		n.must(s.Start())
	}
}

func kill(servers ...*server) {
	var nodes []*chaos.Node
	for _, s := range servers {
		nodes = append(nodes, s.Node)
	}
	chaos.KillAll(nodes)
}

// await repeats a step until it succeeds. DAMAGE_TIMEOUT shortens the wait for an expected hang.
func (n *network) await(what string, step func() error) {
	n.t.Helper()
	limit, err := time.ParseDuration(os.Getenv("DAMAGE_TIMEOUT"))
	if err != nil {
		limit = chaos.Soon
	}
	for began := time.Now(); ; time.Sleep(min(20*time.Millisecond+time.Since(began)/8, time.Second)) {
		err := step()
		if n.invariants(); err == nil {
			return
		}
		if time.Since(began) > limit {
			n.t.Fatalf("waited %v for %s: %v", limit, what, err)
		}
	}
}

// ready returns an error unless all servers are ready, and a cluster can lose one.
func (n *network) ready() error {
	for _, s := range n.servers {
		if report, ok := s.Ready(); !ok || len(n.servers) > 1 && report.LossesTolerated == 0 {
			return fmt.Errorf("%s reports %+v", s.Name, report)
		}
	}
	return nil
}

// leader returns the name of the server that leads the partition with the calls.
func (n *network) leader() (name string) {
	n.await("a leader", func() error {
		info, err := n.servers[0].client.Network(n.t.Context())
		for _, g := range info.GetGroups() {
			if name = g.Leader; g.Group == 1 && name != "" {
				return nil
			}
		}
		return fmt.Errorf("the groups are %v (%v)", info.GetGroups(), err)
	})
	return name
}

// read copies the files at or below a path in a server's data directory.
func (n *network) read(s *server, path string) tree {
	files, err := readTree(s.dir(), path)
	n.must(err)
	return files
}
