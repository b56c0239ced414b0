//go:build e2e

package damage

import (
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/elasticcode/flow/cluster/identity"
	"github.com/elasticcode/flow/sim/chaos"
)

// layout describes a network before the damage.
type layout struct {
	size int
	// history is one of:
	//   - forming: started with --expect, and killed at its first acknowledgement
	//   - killed: killed before any flush
	//   - open: the same without authentication
	//   - snapshotted: stopped after its logs were compacted
	//   - upgraded: created by the last release, and then run by this build
	//   - released: run only by the last release, and without the list of replicas, as before release 0.6.0
	history   string
	logStore  string
	directory string // "given" with --data, or "default"
}

var (
	sampleLayouts = []layout{
		{1, "killed", "wal", "default"},
		{1, "snapshotted", "wal", "given"},
		{1, "upgraded", "bolt", "default"},
		{1, "open", "bolt", "given"},
		{3, "forming", "wal", "given"},
		{3, "killed", "wal", "given"},
		{3, "snapshotted", "bolt", "default"},
	}
	allLayouts = append([]layout{
		{3, "upgraded", "wal", "given"},
		{3, "open", "wal", "default"},
		{6, "forming", "bolt", "default"},
		{6, "killed", "bolt", "given"},
		{6, "snapshotted", "wal", "given"},
		{6, "upgraded", "wal", "default"},
	}, sampleLayouts...)
)

func (l layout) flags() []string {
	flags := []string{"--cpus", "1", "--log-store", l.logStore}
	if l.size == 6 {
		flags = append(flags, "--partitions", "24")
	}
	switch l.history {
	case "forming":
		flags = append(flags, "--expect", fmt.Sprint(l.size))
	case "open":
		flags = append(flags, "--access", "open")
	case "snapshotted":
		flags = append(flags, "--snapshot-bytes", "64KiB")
	}
	return flags
}

// savedNetwork has the files of each server, and the writes that they must contain.
type savedNetwork struct {
	ledger
	files, older    []tree
	founder, leader string
}

// examples returns the largest file of each pattern.
func (s *savedNetwork) examples() map[string]file {
	examples := map[string]file{}
	for _, files := range s.files {
		for pattern, paths := range files.byPattern() {
			for _, path := range paths {
				if files[path].size >= examples[pattern].size {
					examples[pattern] = files[path]
				}
			}
		}
	}
	return examples
}

// save runs a new network, and returns its files.
func save(t *testing.T, l layout, repository string) *savedNetwork {
	n, saved := newNetwork(t, l), new(savedNetwork)
	if l.size > 1 && l.history != "open" {
		n.shareSecret()
	}
	if l.history == "forming" {
		saved.founder = n.form().Name
		kill(n.servers...)
		saved.leader, saved.ledger, saved.files, saved.older = saved.founder, n.ledger, n.copyFiles(), make([]tree, l.size)
		return saved
	}
	if l.history == "upgraded" || l.history == "released" {
		n.install(chaos.LastRelease(t))
	}
	first := n.servers[0]
	n.join(n.except(first)...)
	n.start(n.servers...)
	n.await("a new network", n.ready)
	n.deploy(first, repository)
	n.writeBatch(first)
	switch l.history {
	case "snapshotted", "upgraded":
		n.stop()
		saved.older = n.copyFiles()
		n.install(chaos.Bin(t))
		for range 2 { // the older files then lack more than the latest start
			kill(n.servers...)
			n.start(n.servers...)
			n.await("the restarted network", n.ready)
		}
	default:
		saved.older = n.copyFiles()
	}
	saved.founder, saved.leader = first.Name, n.leader()
	n.writeBatch(first)
	if l.history == "snapshotted" {
		n.compactLog(first)
		n.stop()
	}
	kill(n.servers...)
	if l.history == "released" {
		n.dropReplicaLists()
	}
	saved.ledger, saved.files = n.ledger, n.copyFiles()
	return saved
}

// form starts all servers together, and returns the founder once it has acknowledged a write.
func (n *network) form() (founder *server) {
	n.join(n.servers...)
	n.start(n.servers...)
	n.await("a founder", func() error {
		i := slices.IndexFunc(n.servers, func(s *server) bool { return strings.Contains(s.log(), "bootstrapped a network") })
		if i < 0 {
			return errPending
		}
		founder = n.servers[i]
		return n.addQueue(founder)
	})
	return founder
}

func (n *network) shareSecret() {
	secret, path := make([]byte, 32), filepath.Join(n.t.TempDir(), "secret")
	rand.Read(secret)
	n.must(os.WriteFile(path, []byte(hex.EncodeToString(secret)), 0o600))
	for _, s := range n.servers {
		s.Flags = append(s.Flags, "--network-secret", path)
	}
}

func (n *network) install(bin string) {
	for _, s := range n.servers {
		s.Bin = bin
	}
}

// dropReplicaLists does to the stopped servers what a start of a release before 0.6.0 does. Their
// files then no longer show that a replica is missing.
func (n *network) dropReplicaLists() {
	for _, s := range n.servers {
		dir, err := identity.Open(s.dir(), "", "")
		n.must(err)
		n.must(errors.Join(dir.SetReplicas(nil), dir.Close()))
	}
}

func (n *network) stop() {
	for _, s := range n.servers {
		n.must(s.Stop())
	}
}

// copyFiles also copies the folder above each data directory, where default directories share files.
func (n *network) copyFiles() (all []tree) {
	for _, s := range n.servers {
		all = append(all, n.read(s, ".."))
	}
	return all
}
