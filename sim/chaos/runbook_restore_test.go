//go:build e2e

package chaos

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// The test drops everything, then restores the objects and finally the whole network.
func TestRestoreRunbooks(t *testing.T) {
	w, repository := started(t, 1)
	quickstart(t, w, repository)
	backups, n := t.TempDir(), w.Nodes[0]
	before := typeIn(t, w, "flowcli compose export")
	typeIn(t, w, "flowcli backup "+backups)
	moment := time.Now().UTC().Format(time.RFC3339Nano)
	hasWords(t, typeIn(t, w, "! flowcli db drop --yes another"), "this network is named flow")
	typeIn(t, w, "flowcli db drop --yes flow")
	eventually(t, "all to be gone", func() bool {
		return typeIn(t, w, "flowcli -o jsonl ls processors; flowcli -o jsonl ls queues; flowcli -o jsonl ls calls --unfinished") == ""
	})

	beside, err := New(w.Bin, t.TempDir(), 1)
	succeeds(t, err)
	words := []string{"/backup/flow", backups, "2026-12-20 03:00", moment, "/tmp/then", beside.Nodes[0].Data, "127.0.0.1:7560", beside.Nodes[0].Address(),
		"then.yaml", filepath.Join(t.TempDir(), "then.yaml"), "compose apply", "compose apply --yes", "/var/lib/flow", n.Data}
	steps := runbook(t, "backup.md#Restore one object", words...)
	typeIn(t, w, steps[0])
	launch(t, beside, beside.Nodes[0])
	awaitReady(t, beside, 0)
	typeAll(t, w, steps[2:])
	if after := typeIn(t, w, "flowcli compose export"); after != before {
		t.Errorf("it was\n%s\nand is\n%s", before, after)
	}

	steps = runbook(t, "backup.md#Roll back the whole network", words...)
	succeeds(t, n.Stop()) // instead of systemctl
	typeAll(t, w, steps[1:3])
	start(t, n)
	awaitReady(t, w, 0)
	hasWords(t, typeAll(t, w, steps[3:]), doThis)
	hasWords(t, typeIn(t, w, "flowcli run "+doSomething+" after"), "TEXT:after")
}

func TestDamagedBackupRestoresNothing(t *testing.T) {
	w, _ := started(t, 1)
	file, data := filepath.Join(t.TempDir(), "flow.flowbak"), filepath.Join(t.TempDir(), "data")
	steps := runbook(t, "backup.md#Back up and restore a network", "/backup/flow.flowbak", file, "/var/lib/flow", data)
	typeIn(t, w, steps[0])
	whole, err := os.ReadFile(file)
	succeeds(t, err)
	flipped := []byte(string(whole))
	flipped[len(whole)*3/4] ^= 1
	for _, damaged := range [][]byte{flipped, whole[:len(whole)-20]} {
		succeeds(t, os.WriteFile(file, damaged, 0o600))
		for _, command := range steps[1:3] {
			if out := typeIn(t, w, "! "+command); !strings.Contains(out, "damaged") && !strings.Contains(out, "cut") {
				t.Errorf("%s does not name the damage", command)
			}
		}
		if left, _ := os.ReadDir(data); len(left) > 0 {
			t.Errorf("it has left %v", left)
		}
	}
}
