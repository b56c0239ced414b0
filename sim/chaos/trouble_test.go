//go:build e2e

package chaos

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func TestRunbookOfAFullDisk(t *testing.T) {
	drill(t)
	w, mount := onSmallDisk(t, "wal")
	empty := fillDisk(t, mount, 8<<20)
	steps := runbook(t, "trouble.md#Full disk")
	eventually(t, "the node to be named", func() bool { return strings.Contains(typeIn(t, w, steps[0]+" || true"), "low on disk space") })
	typeAll(t, w, steps[1:])
	empty()
	eventually(t, "calls to be taken", func() bool { return try(t, w, w.Nodes[0].Address(), "", "run", doThis, "x").Code == 0 })
}

func TestRunbookOfASlowDisk(t *testing.T) {
	drill(t)
	needStrace(t)
	w, repository := started(t, 3)
	quickstart(t, w, repository)
	ledger, end := driven(t, w, 1)
	slow := leaderOf(t, w)
	mend, err := new(chaos).inject(slow, "delay_enter=150000")
	succeeds(t, err)
	defer mend()
	steps := runbook(t, "trouble.md#Slow disk", " b", " "+slow.Name)
	eventually(t, "the disk to be named", func() bool {
		return strings.Contains(typeIn(t, w, steps[0]+" || true"), "the disk of "+slow.Name+" is slow")
	})
	hasWords(t, typeIn(t, w, steps[1]), "it may be stopped")
	for _, g := range networkOf(t, w.Nodes[0]).Groups {
		if g.Leader == slow.Name {
			t.Errorf("the drained node leads group %d", g.Group)
		}
	}
	mend()
	typeIn(t, w, steps[2])
	end()
	succeeds(t, ledger.Check(t.Context(), "TEXT:"))
}

// The test stops two nodes. Later it rolls one disk back to that time, while the only other node
// with the newer calls is down.
func TestRunbooksOfAMissingMajority(t *testing.T) {
	w, repository := started(t, 3)
	quickstart(t, w, repository)
	stays, knows, rolled := w.Nodes[0], w.Nodes[1], w.Nodes[2]
	shows := func(section string, words ...string) {
		command := runbook(t, "trouble.md#"+section)[0] + " || true" // the command fails without a quorum
		eventually(t, section+" to be shown", func() bool {
			out := typeIn(t, w, command)
			return !slices.ContainsFunc(words, func(word string) bool { return !strings.Contains(out, word) })
		})
	}
	succeeds(t, knows.Stop())
	succeeds(t, rolled.Stop())
	shows("No leader", "no quorum", "n2, n3; if they are permanently lost")
	execute(t, ".", "cp", "-a", rolled.Data, rolled.Data+".snapshot")
	start(t, knows, rolled)
	awaitReady(t, w, 1)

	succeeds(t, stays.Stop())
	ledger, end := driven(t, w, 2)
	eventually(t, "calls to be answered", func() bool { return ledger.Len() > 50 })
	end()
	KillAll(w.Nodes)
	succeeds(t, rolled.Wipe())
	succeeds(t, os.Rename(rolled.Data+".snapshot", rolled.Data))
	start(t, stays, rolled)
	shows("Rolled-back disk", "gone back")
	start(t, knows)
	awaitReady(t, w, 1)
	succeeds(t, ledger.Check(t.Context(), "TEXT:"))
}

func TestRunbookOfCertificates(t *testing.T) {
	t.Setenv("XDG_CONFIG_HOME", t.TempDir())
	w, _ := started(t, 1)
	n := w.Nodes[0]
	typeIn(t, w, "flowcli add user ann --role viewer -p only-for-this-test")
	login := "echo only-for-this-test | " + runbook(t, "trouble.md#Certificates", "10.0.0.1:7460", n.Address(), "authority.pem", filepath.Join(n.Data, "authority.pem"))[0]
	list := "flowcli --api https://" + n.Address() + " ls queues"
	hasWords(t, typeAll(t, w, []string{login, "XDG_CONFIG_HOME=" + t.TempDir() + " flowcli network rotate", "! " + list}), "--authority FILE")
	typeIn(t, w, login)
	typeIn(t, w, list)
}
