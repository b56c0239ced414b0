//go:build e2e

package chaos

import (
	"encoding/json"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// The test runs the runbook under load. Every call acknowledged before the backup started is in the
// restored network exactly once, with its result.
func TestBackupAndRestore(t *testing.T) {
	w, repository := started(t, 1)
	quickstart(t, w, repository)
	ledger, end := driven(t, w, 4)
	awaitCalls(t, ledger, Sized(50, 300))

	other, err := New(w.Bin, t.TempDir(), 1)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(other.Close)
	known := ledger.At(other)
	at := w
	paths := strings.NewReplacer("/backup/flow", filepath.Join(t.TempDir(), "flow"), "/var/lib/flow", other.Nodes[0].Data)
	for _, command := range runbook(t, "backup.md#Back up and restore a network") {
		if strings.HasPrefix(command, "node --data") { // substitute free ports and a temporary directory
			end()
			start(t, other.Nodes[0])
			awaitReady(t, other, 0)
			at = other
			continue
		}
		typeIn(t, at, paths.Replace(command))
	}
	if err := known.Check(t.Context(), "TEXT:"); err != nil {
		t.Error(err)
	}
	if out := cli(t, other, other.Nodes[0].Address(), "", "run", doSomething, "after"); out != "TEXT:after\n" {
		t.Errorf("a call after it gave %q", out)
	}
	t.Logf("%d calls were answered before, %d until the end", known.Len(), ledger.Len())
}

// The test requests a backup from each of four nodes, none of which has replicas of all partitions.
func TestBackupAtAnyNode(t *testing.T) {
	drill(t)
	w, repository := started(t, 4, "--partitions", "4")
	quickstart(t, w, repository)
	ledger, end := driven(t, w, 4)
	awaitCalls(t, ledger, Sized(50, 300))
	for _, n := range w.Nodes {
		file, known := filepath.Join(t.TempDir(), n.Name), ledger.Len()
		cli(t, w, n.Address(), "", "backup", file)
		var found struct{ Calls int }
		if err := json.Unmarshal([]byte(cli(t, w, n.Address(), "", "-o", "json", "backup", "verify", file)), &found); err != nil {
			t.Fatal(err)
		}
		if found.Calls < known {
			t.Errorf("the backup by %s has %d calls, and %d were answered before", n.Name, found.Calls, known)
		}
	}
	end()
	if err := ledger.Check(t.Context(), "TEXT:"); err != nil {
		t.Error(err)
	}
}

// The test takes a continuous backup, kills the network, and restores it to a time between two
// calls and to the end.
func TestPointInTimeRestore(t *testing.T) {
	w, repository := started(t, 1)
	quickstart(t, w, repository)
	dir := t.TempDir()
	follow := exec.Command(filepath.Join(w.Bin, "flowcli"), "-a", w.Nodes[0].Address(), "backup", dir, "--follow")
	if err := follow.Start(); err != nil {
		t.Fatal(err)
	}
	defer func() {
		_ = follow.Process.Kill()
		_ = follow.Wait()
	}()
	restore := func(flags ...string) (string, error) {
		flags = append([]string{"restore", dir, "--data", filepath.Join(t.TempDir(), "then")}, flags...)
		out, err := exec.Command(filepath.Join(w.Bin, "node"), flags...).CombinedOutput()
		return string(out), err
	}
	run := func(text, want string) {
		cli(t, w, w.Nodes[0].Address(), "", "run", doSomething, text)
		eventually(t, "the backup to have"+want, func() bool { out, err := restore(); return err == nil && strings.Contains(out, want) })
	}
	eventually(t, "the log to begin", func() bool { logs, _ := filepath.Glob(filepath.Join(dir, "*.flowlog")); return len(logs) == 1 })
	run("first", " 2 calls") // including the quickstart's call
	between := time.Now().UTC().Format(time.RFC3339Nano)
	run("second", " 3 calls")
	w.Nodes[0].Kill()
	for want, flags := range map[string][]string{" 2 calls": {"--at", between}, " 3 calls": nil} {
		if out, err := restore(flags...); err != nil || !strings.Contains(out, want) {
			t.Errorf("restore %v: %v\n%s", flags, err, out)
		}
	}
}
