//go:build e2e

package chaos

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/elasticcode/flow/messages"
)

// spreadTimeout limits the wait for all moves of replicas and leaders on a busy machine.
const spreadTimeout = 4 * time.Minute

func TestOneNodeAddsAPartition(t *testing.T) {
	w, repository := started(t, 1)
	address := w.Nodes[0].Address()
	hasWords(t, typeIn(t, w, "flowcli update network --partitions 3"), "3 of 3 partitions are ready")
	hasWords(t, try(t, w, address, "", "update", "network", "--partitions", "2").Stderr, "partitions can only be added")
	hasWords(t, try(t, w, address, "", "spawn", "-g", repository, "-m", sample, "--partition", "4").Stderr, "partitions 1 to 3")
	document := filepath.Join(t.TempDir(), "flow.yaml")
	succeeds(t, os.WriteFile(document, []byte("name: one\nprocessors:\n  - {name: echo, builtin_echo: true, partition: 3}\n"), 0o600))
	typeIn(t, w, "flowcli compose apply --yes "+document)
	hasWords(t, typeIn(t, w, "flowcli -o json ls processors"), `"partition": 3`)
}

// The test follows the runbooks for zones under load: six servers in three zones grow from 2 to 8 partitions,
// lose a zone, and get it back with one replaced server.
func TestRunbooksOfZones(t *testing.T) {
	drill(t)
	t.Setenv("FLOW_TEST_SPREAD_DELAY", "2s")
	w := &Network{Bin: bin(t), Dir: t.TempDir()}
	setup := runbook(t, "scaling.md#Spread servers over zones", " --join INVITE", "")
	for _, command := range setup[:6] {
		_, err := w.Add(strings.Fields(command)[2], append(portable(command), "--cpus", "4")...)
		succeeds(t, err)
	}
	launch(t, w, w.Nodes[0])
	awaitReady(t, w, 0)
	start(t, w.Nodes[1:3]...)
	awaitReady(t, w, 1)
	repository, err := MakeRepository(t.Context(), "../../examples/processors", t.TempDir())
	succeeds(t, err)
	quickstart(t, w, repository)
	old, endOld := driven(t, w, 2)
	start(t, w.Nodes[3:]...) // the partition under load must now move to reach zone c
	awaitReady(t, w, 1)
	backups := t.TempDir()
	stopBackup := inBackground(t, w, "flowcli backup "+backups+" --follow", filepath.Join(w.Dir, "backup.log"))
	heard := filepath.Join(w.Dir, "listen.log")
	stopListening := inBackground(t, w, "flowcli listen -n '*' -c output", heard)
	eventually(t, "the listener to hear a call", fileHas(heard, "TEXT:"))
	eventually(t, "the first backup", fileHas(filepath.Join(w.Dir, "backup.log"), "appending"))
	worker, err := w.Add("worker", "--role", "worker", "--zone", "d", "--cpus", "1")
	succeeds(t, err)
	w.Nodes = w.Nodes[:6] // clients must not connect to the worker node
	start(t, worker)
	t.Cleanup(func() { _ = worker.Stop() })
	eventually(t, "the worker node to be up", func() bool { return nodeNamed(networkOf(t, w.Nodes[0]), "worker").GetStatus() == "up" })

	out := typeAll(t, w, runbook(t, "scaling.md#Add partitions", "-g . -m train", "-g "+repository+" -m "+sample+" --prefix new -h worker"))
	hasWords(t, out, "8 of 8 partitions are ready")
	hasWords(t, try(t, w, w.Nodes[0].Address(), "", "spawn", "-n", "new."+sample, "--partition", "6").Stderr, "cannot be moved")
	hasWords(t, typeIn(t, w, "flowcli run new."+doSomething+" first"), "TEXT:first")
	eventually(t, "the listener to hear the new partition", fileHas(heard, "TEXT:first"))
	stopListening()
	added, endAdded := NewLedger(w, "new."+doSomething), make(chan struct{})
	drivenAdded := make(chan struct{})
	go func() { defer close(drivenAdded); added.Drive(t.Context(), 1, endAdded) }()

	awaitEven(t, w)
	doctor := try(t, w, w.Nodes[0].Address(), "", strings.Fields(setup[6])[1:]...) // a loaded machine may fail other checks
	hasWords(t, doctor.Stdout, "no group has a quorum in just one of the 3 zones")
	if g := networkOf(t, w.Nodes[0]).Groups[7]; g.Calls == 0 || g.FeatureLevel != messages.FeatureLevel {
		t.Errorf("the added partition is %v", g)
	}
	pipeline := fmt.Sprintf(`{"pipeline": [%q, %q, %[1]q]}`, doSomething, "new."+doSomething)
	hasWords(t, cli(t, w, w.Nodes[1].Address(), pipeline, "workflow", "run", "-", "--data", `"x"`), "TEXT:TEXT:TEXT:x")
	hasWords(t, typeIn(t, w, `flowcli sql "select distinct socket from call"`), "new."+doSomething)

	KillAll(w.Nodes[4:])
	for _, ledger := range []*Ledger{old, added} {
		before := ledger.Len()
		eventually(t, "calls to complete without zone c", func() bool { return ledger.Len() > before+100 })
	}
	eventually(t, "all groups to have leaders", func() bool {
		return !slices.ContainsFunc(networkOf(t, w.Nodes[0]).Groups, func(g *messages.GroupInfo) bool { return g.Problem != "" })
	})
	typeAll(t, w, runbook(t, "scaling.md#Lose a zone"))
	eventually(t, "c1 to be down", func() bool { return nodeNamed(networkOf(t, w.Nodes[0]), "c1").GetStatus() == "down" })
	replace := runbook(t, "scaling.md#Replace a server")
	invite := regexp.MustCompile(`flow1\S+`).FindString(typeIn(t, w, replace[0]))
	succeeds(t, w.Nodes[4].Wipe())
	w.Nodes[4].Flags = portable(strings.Replace(replace[1], "INVITE", invite, 1))
	start(t, w.Nodes[4:]...)
	awaitEven(t, w)

	// While it replays its log, the first server sees itself as the founder of partitions that have moved away.
	w.Nodes[0].Kill()
	start(t, w.Nodes[0])
	awaitReady(t, w, 1)
	awaitEven(t, w)
	eventually(t, "a1 to store only its five replicas", func() bool {
		replicas, err := filepath.Glob(filepath.Join(w.Nodes[0].Data, "groups", "*-*"))
		return err == nil && len(replicas) == 5
	})

	endOld()
	close(endAdded)
	<-drivenAdded
	succeeds(t, errors.Join(old.Check(t.Context(), "TEXT:"), added.Check(t.Context(), "TEXT:")))
	t.Logf("%d and %d calls; the slowest took %v and %v", old.Len(), added.Len(), old.Slowest(), added.Slowest())
	logs := ""
	for _, n := range w.Nodes {
		text, err := os.ReadFile(n.LogFile())
		succeeds(t, err)
		logs += string(text)
	}
	hasWords(t, logs, "event=replica_moved")
	hasWords(t, logs, "event=partition_added partition=8")

	stopBackup()
	restored, err := New(w.Bin, t.TempDir(), 1)
	succeeds(t, err)
	typeIn(t, w, "node restore --data "+restored.Nodes[0].Data+" "+backups)
	launch(t, restored, restored.Nodes...)
	awaitReady(t, restored, 0)
	if groups := networkOf(t, restored.Nodes[0]).Groups; len(groups) != 9 || groups[7].Calls == 0 {
		t.Errorf("the followed backup restores the groups %v", groups)
	}
}

// inBackground starts a command that writes to a file, and returns a function that interrupts it.
func inBackground(t *testing.T, w *Network, command, output string) (stop func()) {
	t.Helper()
	shell := shellAt(t.Context(), w, "exec "+command+" >"+output+" 2>&1")
	shell.Env = append(shell.Env, "FLOW_API="+strings.Join(w.Addresses(), ","))
	succeeds(t, shell.Start())
	return func() {
		succeeds(t, shell.Process.Signal(syscall.SIGINT))
		_ = shell.Wait() // the test checks what the command wrote
	}
}

func fileHas(name, text string) func() bool {
	return func() bool {
		written, _ := os.ReadFile(name) // it may not exist yet
		return strings.Contains(string(written), text)
	}
}

// awaitEven waits until each of six servers has four replicas and leads one or two of eight
// partitions, and no zone has a quorum. A server's name starts with its zone.
func awaitEven(t *testing.T, w *Network) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), spreadTimeout)
	defer cancel()
	var groups []*messages.GroupInfo
	err := Until(ctx, "replicas and leaders to even out", func() bool {
		time.Sleep(200 * time.Millisecond) // each request queries all groups
		groups = networkOf(t, w.Nodes[0]).Groups
		replicas, leaders := map[string]int{}, map[string]int{}
		for _, g := range groups {
			zones := map[byte]int{}
			for _, name := range g.Voters {
				if zones[name[0]]++; 2*zones[name[0]] > len(g.Voters) || g.LossesTolerated == 0 {
					return false
				}
			}
			if g.Group > 0 {
				leaders[g.Leader]++
				for _, name := range slices.Concat(g.Voters, g.Nonvoters) {
					replicas[name]++
				}
			}
		}
		return !slices.ContainsFunc(w.Nodes, func(n *Node) bool { return replicas[n.Name] != 4 || leaders[n.Name] < 1 || leaders[n.Name] > 2 })
	})
	if err != nil {
		t.Fatalf("%v: %v", err, groups)
	}
}

// The test deletes all replicas of partition 2 while a workflow in partition 1 waits for a step there.
func TestRunbookOfALostPartition(t *testing.T) {
	w, repository := started(t, 2)
	a, b := w.Nodes[0], w.Nodes[1]
	quickstart(t, w, repository)
	typeIn(t, w, "flowcli spawn -g "+repository+" -m "+sample+" --prefix lost --partition 2")
	kept, end := driven(t, w, 1)
	eventually(t, "calls to be answered", func() bool { return kept.Len() > 20 })
	end()
	oldKey := "0190c3a0-0000-7000-8000-000000000001"
	typeIn(t, w, "flowcli run lost."+doSomething+" before --id "+oldKey)
	typeIn(t, w, "flowcli proc pause lost."+sample)
	pipeline := fmt.Sprintf(`{"pipeline": [%q, %q]}`, doSomething, "lost."+doSomething)
	workflow := strings.TrimSpace(cli(t, w, a.Address(), pipeline, "workflow", "run", "-", "--data", `"x"`, "--no-wait"))
	eventually(t, "the step to reach partition 2", func() bool { return networkOf(t, a).Groups[2].Queued > 0 })
	// A step that is still in partition 1's outbox is not lost. A courier drops what it has delivered after
	// at most two batches of 256 messages, so the step is gone from there once these have arrived.
	const later = 2 * 256
	steps := strings.Join(slices.Repeat([]string{`"lost.` + doSomething + `"`}, later), ", ")
	fanOut := fmt.Sprintf(`{"pipeline": [%q, {"parallel": [%s], "concurrency": %d}]}`, doSomething, steps, later)
	cli(t, w, a.Address(), fanOut, "workflow", "run", "-", "--data", `"x"`, "--no-wait")
	eventually(t, "the later steps to reach partition 2", func() bool { return networkOf(t, a).Groups[2].Queued > later })
	w.Close()
	for _, n := range w.Nodes {
		replicas, err := filepath.Glob(filepath.Join(n.Data, "groups", "2-*"))
		succeeds(t, err)
		for _, dir := range replicas {
			succeeds(t, os.RemoveAll(dir))
		}
	}

	refused, _ := shellAt(t.Context(), w, "node recover --data "+a.Data).CombinedOutput()
	hasWords(t, string(refused), "--without-partition 2")
	for _, command := range runbook(t, "backup.md#Recover without a partition", "/var/lib/flow", a.Data, "/copy/of/b", b.Data) {
		out := typeIn(t, w, command)
		hasWords(t, out, "actor state: lost."+sample)
		hasWords(t, out, workflow)
	}
	left := &Network{Bin: w.Bin, Dir: w.Dir, Nodes: w.Nodes[:1]}
	start(t, a)
	awaitReady(t, left, 0)
	typeIn(t, left, "flowcli network resume")
	succeeds(t, kept.At(left).Check(t.Context(), "TEXT:"))
	hasWords(t, try(t, left, a.Address(), "", "workflow", "show", workflow).Stdout, "lost with partition 2")
	typeIn(t, left, "flowcli proc resume lost."+sample)
	hasWords(t, cli(t, left, a.Address(), pipeline, "workflow", "run", "-", "--data", `"x"`), "TEXT:TEXT:x")
	hasWords(t, try(t, left, a.Address(), "", "run", "lost."+doSomething, "before", "--id", oldKey).Stderr, "too old")
}
