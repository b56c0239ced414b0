package restore

import (
	"bytes"
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/elasticcode/flow/messages"
)

// stoppedNode returns the data directory of a node with one call. last runs just before the node stops.
func stoppedNode(t *testing.T, last func(*world)) string {
	dir := filepath.Join(t.TempDir(), "intact")
	self := member(t, dir)
	w := open(t, dir, self, true)
	w.do(0, &messages.Found{NetworkId: "net", Name: "shop", Partitions: 2, Founder: &messages.NodeInfo{Id: string(self), Name: "intact", Boot: 1, Cpus: 2}})
	w.do(1, &messages.ConfigureProcessor{Processor: "P", Name: "p", Commit: "c1", Status: "running"})
	w.do(1, &messages.ConfigureSocket{Socket: "S", Name: "p.f", Processor: "P", Function: "f"})
	w.enqueue("one")
	last(w)
	if err := w.store.Close(context.Background()); err != nil {
		t.Fatal(err)
	}
	return dir
}

func TestRecoverySkipsACopyWithADamagedFile(t *testing.T) {
	intact := stoppedNode(t, func(*world) {})
	var paths []string
	for _, pattern := range []string{"state/*.sst", "state/MANIFEST-*", "groups/1-1/wal/*.wal"} {
		found, _ := filepath.Glob(filepath.Join(intact, pattern))
		paths = append(paths, found...)
	}
	flip := func(path string) error {
		data, _ := os.ReadFile(path)
		if len(data) == 0 {
			return errors.New("cannot read " + path)
		}
		data[min(48, len(data)/2)] ^= 1
		return os.WriteFile(path, data, 0o600)
	}
	named := 0
	for _, path := range paths {
		for kind, damage := range map[string]func(string) error{"removed": os.RemoveAll, "flipped": flip} {
			bad, file := filepath.Join(t.TempDir(), "bad"), strings.TrimPrefix(path, intact)
			member(t, bad)
			if err := errors.Join(os.CopyFS(bad+"/state", os.DirFS(intact+"/state")), os.CopyFS(bad+"/groups", os.DirFS(intact+"/groups")), damage(bad+file)); err != nil {
				t.Fatal(err)
			}
			r, err := Recover(Survivors{Dir: bad, With: []string{intact}})
			if err != nil || r.Calls.Total != 1 || !r.Groups[1].Whole() {
				t.Errorf("with %s %s: %+v, %v", file, kind, r, err)
				continue
			}
			named += len(r.Groups[1].Damage)
			os.RemoveAll(bad)
		}
	}
	if named == 0 {
		t.Error("no recovery named a damaged copy")
	}
}

func TestRecoveryUsesALogWithoutItsEndOnlyOnRequest(t *testing.T) {
	dir := stoppedNode(t, func(w *world) { w.enqueue("two") })
	segments, _ := filepath.Glob(dir + "/groups/1-1/wal/*.wal")
	data, err := os.ReadFile(segments[0])
	if err == nil {
		data[len(bytes.TrimRight(data, "\x00"))-20] ^= 1
		err = os.WriteFile(segments[0], data, 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
	if _, err := Recover(Survivors{Dir: dir}); err == nil || !strings.Contains(err.Error(), "--use-damaged") {
		t.Errorf("without the flag: %v", err)
	}
	// The state has applied the lost entry.
	if r, err := Recover(Survivors{Dir: dir, UseDamaged: true, Do: true}); err != nil || r.Calls.Total != 2 || r.Groups[1].Whole() {
		t.Errorf("with the flag: %+v, %v", r, err)
	}
}

func TestRecoveryUsesADivergedCopyOnlyOnRequest(t *testing.T) {
	dir := stoppedNode(t, func(w *world) {
		g := w.groups[1]
		for index := g.Applied(); index > 0; index-- {
			own, _ := g.Digest(index)
			g.Differs(index, own+1)
		}
	})
	if _, err := Recover(Survivors{Dir: dir}); err == nil || !strings.Contains(err.Error(), "diverged") || !strings.Contains(err.Error(), "--use-damaged") {
		t.Errorf("without the flag: %v", err)
	}
	r, err := Recover(Survivors{Dir: dir, UseDamaged: true})
	if err != nil || r.Calls.Total != 1 || !r.Groups[1].Unsafe || r.Groups[1].Whole() || !r.Groups[0].Whole() {
		t.Errorf("with the flag: %+v, %v", r, err)
	}
}
