//go:build e2e

package chaos

import (
	"bufio"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/elasticcode/flow/messages"
)

// The test follows nodes.md under load. Each node has its own runtime directory, as on a
// separate machine, so it can join only with an invite.
func TestRunbooksOfNodes(t *testing.T) {
	drill(t)
	all, invite := &Network{Bin: bin(t)}, ""
	follow := func(section string) {
		for _, command := range runbook(t, "nodes.md#"+section) {
			if !strings.HasPrefix(command, "node ") {
				invite = regexp.MustCompile(`flow1\S+`).FindString(typeIn(t, all, command))
				continue
			}
			machine := &Network{Bin: all.Bin, Dir: t.TempDir()}
			n, err := machine.Add(strings.Fields(command)[2], portable(strings.Replace(command, "INVITE", invite, 1))...)
			succeeds(t, err)
			all.Nodes = append(all.Nodes, n)
			launch(t, machine, n)
			awaitReady(t, all, 0)
		}
		awaitReady(t, all, 1)
	}
	follow("Create a three-node cluster")
	a, b, c := all.Nodes[0], all.Nodes[1], all.Nodes[2]
	repository, err := MakeRepository(t.Context(), "../../examples/processors", t.TempDir())
	succeeds(t, err)
	quickstart(t, all, repository)
	ledger, end := driven(t, a.net, 1)
	follow("Add a node")
	c.Kill()
	eventually(t, "c to be down", func() bool { return nodeNamed(networkOf(t, a), "c").GetStatus() == "down" })
	follow("Replace a node")

	typeIn(t, all, "flowcli add processor -n train -g "+repository+" -m "+sample)
	steps := runbook(t, "scaling.md#Schedulers")
	typeAll(t, all, steps[:4])
	hasWords(t, typeIn(t, all, "flowcli ls deployments"), "train@b")
	typeAll(t, all, steps[4:])

	leave := shellAt(t.Context(), all, runbook(t, "nodes.md#Remove a node")[0])
	said, err := leave.StderrPipe()
	succeeds(t, err)
	succeeds(t, leave.Start())
	for lines := bufio.NewScanner(said); lines.Scan(); {
		if t.Log(lines.Text()); !strings.Contains(lines.Text(), "stop it to remove") {
			continue
		}
		if groups := networkOf(t, a).Groups; slices.ContainsFunc(groups, func(g *messages.GroupInfo) bool { return slices.Contains(g.Voters, "b") }) {
			t.Errorf("b is to be stopped, and still votes: %v", groups)
		}
		succeeds(t, b.Stop())
	}
	succeeds(t, leave.Wait())
	awaitReady(t, all, 1)
	end()
	succeeds(t, ledger.Check(t.Context(), "TEXT:"))
}

// portable returns the flags of a runbook's node command without the address and directory, which
// the test replaces.
func portable(command string) []string {
	return strings.Fields(regexp.MustCompile(`^node|--(bind|data) \S+`).ReplaceAllString(command, ""))
}

func TestRunbookOfCopiedDirectories(t *testing.T) {
	w, repository := started(t, 3)
	quickstart(t, w, repository)
	ledger, end := driven(t, w, 2)
	eventually(t, "calls to be answered", func() bool { return ledger.Len() > 50 })
	end()
	moved, err := New(w.Bin, t.TempDir(), 3)
	succeeds(t, err)
	w.Close()
	var steps []string
	for i, n := range moved.Nodes {
		steps = runbook(t, "nodes.md#Copy the data directories", "/mnt/old/flow", w.Nodes[i].Data, "/var/lib/flow", n.Data,
			"10.1.0.1:7462", moved.Nodes[0].GossipAddress(), "10.1.0.2:7462", moved.Nodes[1].GossipAddress(), "10.1.0.3:7462", moved.Nodes[2].GossipAddress())
		typeIn(t, moved, steps[0])
		n.Flags = portable(steps[1])
	}
	launch(t, moved, moved.Nodes...)
	awaitReady(t, moved, 1)
	typeAll(t, moved, steps[2:])
	succeeds(t, ledger.At(moved).Check(t.Context(), "TEXT:"))
	hasWords(t, typeIn(t, moved, "flowcli run "+doSomething+" after"), "TEXT:after")
}
