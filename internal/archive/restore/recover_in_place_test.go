package restore

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/elasticcode/flow/cluster/identity"
	"github.com/elasticcode/flow/messages"
)

func TestInterruptedRecoveryBlocksTheNodeUntilItIsFinished(t *testing.T) {
	// Each case has the locations of the old identity, the old state and the new state.
	for name, at := range map[string][3]string{
		"nothing moved":       {"", "", identity.RecoveredDir},
		"some old data moved": {movingDir, "", identity.RecoveredDir},
		"all old data moved":  {movingDir, movingDir, identity.RecoveredDir},
		"some new data moved": {beforeDir, beforeDir, ""},
	} {
		dir := t.TempDir()
		for file, text := range map[string]string{at[0] + "/identity": "old", at[1] + "/state": "old", at[2] + "/state": "new", identity.RecoveredDir + "/identity": "new"} {
			path := filepath.Join(dir, file)
			if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(text), 0o600)); err != nil {
				t.Fatal(err)
			}
		}
		if _, err := identity.Open(dir, "a", "a"); !errors.Is(err, messages.Conflict) {
			t.Errorf("%s: a node got %v", name, err)
		}
		if _, err := Recover(Survivors{Dir: dir}); !errors.Is(err, messages.Conflict) {
			t.Errorf("%s: a preview returned %v", name, err)
		}
		if _, err := Recover(Survivors{Dir: dir, Do: true}); err != nil || identity.HoldsRecovery(dir) {
			t.Errorf("%s: the recovery was not finished: %v", name, err)
		}
		for file, want := range map[string]string{"identity": "new", "state": "new", "before/identity": "old", "before/state": "old"} {
			if got, err := os.ReadFile(filepath.Join(dir, file)); string(got) != want {
				t.Errorf("%s: %s has %q, want %q: %v", name, file, got, want, err)
			}
		}
	}
}

func TestRecoveryWorksInsideADirectoryThatCanHaveNoSibling(t *testing.T) {
	dir := filepath.Join(t.TempDir(), strings.Repeat("n", 250)) // unlike permissions, the length also stops root
	d, err := identity.Open(dir, "a", "a")
	if err != nil {
		t.Fatal(err)
	}
	self := d.Identity().Node
	w := open(t, dir, self, true)
	w.do(0, &messages.Found{NetworkId: "net", Name: "shop", Partitions: 2, Founder: &messages.NodeInfo{Id: string(self), Name: "a", Boot: 1, Cpus: 2}})
	if err := errors.Join(d.SetNetwork("net"), w.store.Close(t.Context())); err != nil {
		t.Fatal(err)
	}
	d.Close()
	r, err := Recover(Survivors{Dir: dir, Do: true})
	if err != nil || r.Before != filepath.Join(dir, beforeDir) {
		t.Fatalf("got %+v, %v", r, err)
	}
	for path, want := range map[string]string{dir: r.Network, r.Before: "net"} {
		if who, err := identity.Read(path); who.Network != want {
			t.Errorf("%s has %+v: %v", path, who, err)
		}
	}
	if _, err := Recover(Survivors{Dir: dir, Do: true}); !errors.Is(err, messages.Conflict) {
		t.Errorf("a second recovery would overwrite the old data: %v", err)
	}
}
