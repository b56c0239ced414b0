//go:build e2e

package chaos

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/elasticcode/flow/messages"
)

// These are batches in the format of raft-wal: an entry frame of 2,048 bytes, and a commit frame whose
// checksum does not match.
var (
	entryFrame  = []byte{1, 0, 0, 0, 0, 8, 0, 0}
	commitFrame = []byte{3, 0, 0, 0, 1, 2, 3, 4}

	tornBatch    = slices.Concat(entryFrame, bytes.Repeat([]byte("x"), 512), make([]byte, 1024), bytes.Repeat([]byte("x"), 512), commitFrame)
	damagedBatch = slices.Concat(entryFrame, bytes.Repeat([]byte("x"), 2048), commitFrame)
)

// appendToLogs writes a batch at the end of each partition's log on a node that is down.
func appendToLogs(t *testing.T, n *Node, batch []byte) {
	t.Helper()
	dirs, _ := filepath.Glob(filepath.Join(n.Data, "groups", "*", "wal"))
	if len(dirs) == 0 && len(n.net.Nodes) <= 3 { // in a larger network, a server may have no partition
		t.Fatalf("node %s has no logs", n.Name)
	}
	for _, dir := range dirs {
		segments, _ := filepath.Glob(filepath.Join(dir, "*.wal"))
		path := segments[len(segments)-1]
		data, err := os.ReadFile(path)
		succeeds(t, err)
		const header = 32
		end := max(header, (len(bytes.TrimRight(data, "\x00"))+7)&^7)
		f, err := os.OpenFile(path, os.O_WRONLY, 0)
		succeeds(t, err)
		_, err = f.WriteAt(batch, int64(end))
		succeeds(t, err)
		succeeds(t, f.Close())
	}
}

func wasInDoubt(t *testing.T, n *Node) bool {
	t.Helper()
	log, err := os.ReadFile(n.LogFile())
	succeeds(t, err)
	return bytes.Contains(log, []byte("doubt_started"))
}

// awaitLeaders waits until a node sees a leader in every group.
func awaitLeaders(t *testing.T, w *Network, n *Node) {
	t.Helper()
	eventually(t, n.Name+" to serve", func() bool { return TryCLI(t, w, n.Address(), "", "network").Code == 0 })
	eventually(t, "every group to have a leader", func() bool {
		return !slices.ContainsFunc(NetworkOf(t, n).GetGroups(), func(g *messages.GroupInfo) bool { return g.Leader == "" })
	})
}

// bareQuorum returns the nodes that remain after removing all that the groups can lose, in order.
func bareQuorum(t *testing.T, w *Network) []*Node {
	t.Helper()
	var groups []*messages.GroupInfo
	eventually(t, "every server to vote in the meta group", func() bool {
		groups = NetworkOf(t, w.Nodes[0]).GetGroups()
		return len(groups[0].Voters) == len(w.Nodes) && int(groups[0].LossesTolerated) == len(w.Nodes)/2
	})
	return slices.DeleteFunc(slices.Clone(w.Nodes), func(n *Node) bool {
		if slices.ContainsFunc(groups, func(g *messages.GroupInfo) bool { return g.LossesTolerated == 0 && slices.Contains(g.Voters, n.Name) }) {
			return false
		}
		for _, g := range groups {
			if slices.Contains(g.Voters, n.Name) {
				g.LossesTolerated--
			}
		}
		return true
	})
}

func TestQuorumRecoversFromTornLogs(t *testing.T) {
	for _, size := range Sized([]int{3}, []int{1, 3, 5}) {
		t.Run(fmt.Sprint(size, " servers"), func(t *testing.T) {
			w, repository := started(t, size)
			l := labOn(t, w, repository)
			l.processor("stopped")
			l.cli("proc", "stop", "stopped")
			id := l.submit(l.socket("stopped", "do_this"), `"accepted"`)
			quorum := bareQuorum(t, w)
			t.Logf("%d servers return", len(quorum))
			KillAll(w.Nodes)
			for _, n := range quorum {
				appendToLogs(t, n, tornBatch)
			}
			start(t, quorum...)
			awaitLeaders(t, w, quorum[0])
			hasWords(t, cli(t, w, quorum[0].Address(), "", "call", "show", id), "queued")
			if slices.ContainsFunc(quorum, func(n *Node) bool { return wasInDoubt(t, n) }) {
				t.Error("a torn write put a replica in doubt")
			}
		})
	}
}

func TestDoctorNamesTheVoterThatADoubtWaitsFor(t *testing.T) {
	w, _ := started(t, 3)
	lost, damaged, healthy := w.Nodes[0], w.Nodes[1], w.Nodes[2]
	KillAll(w.Nodes)
	appendToLogs(t, damaged, damagedBatch)
	start(t, damaged, healthy)
	eventually(t, "doctor to name the missing voter", func() bool {
		out := TryCLI(t, w, healthy.Address(), "", strings.Fields(runbook(t, "trouble.md#Damaged end of a log")[0])[1:]...)
		text := strings.Join(strings.Fields(out.Stdout), " ")
		return out.Code != 0 && strings.Contains(text, "waiting for voter "+lost.Name) && strings.Contains(text, "restart "+damaged.Name+" with --restored")
	})
	succeeds(t, damaged.Stop())
	damaged.Flags = append(damaged.Flags, "--restored")
	start(t, damaged)
	awaitLeaders(t, w, healthy)
}
