package restore

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/elasticcode/flow/cluster/identity"
	"github.com/elasticcode/flow/cluster/trust"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/internal/state/partition"
	"github.com/elasticcode/flow/internal/state/partition/invariants"
	"github.com/elasticcode/flow/messages"
)

// contents returns the sizes and times of all files in a directory.
func contents(t *testing.T, dir string) map[string]time.Time {
	t.Helper()
	all := map[string]time.Time{}
	err := filepath.WalkDir(dir, func(path string, e os.DirEntry, err error) error {
		if err != nil || e.IsDir() || e.Name() == "lock" || e.Name() == "LOCK" {
			return err
		}
		i, err := e.Info()
		if err == nil {
			all[path] = i.ModTime()
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return all
}

// On the surviving disk, a partition has applied messages that the model has no record of sending.
func TestRecoveryFromInconsistentGroups(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "node")
	d, err := identity.Open(dir, "a", "a")
	if err != nil {
		t.Fatal(err)
	}
	self := d.Identity().Node
	w := open(t, dir, self, true)
	w.do(0, &messages.Found{NetworkId: "net", Name: "shop", Partitions: 2, Founder: &messages.NodeInfo{Id: string(self), Name: "a", Boot: 1, Cpus: 2}})
	for seq := range uint64(3) {
		w.do(1, &messages.Deliver{From: 0, Seq: seq + 1, Type: uint32(messages.CommandTick)})
	}
	w.do(1, &messages.ConfigureProcessor{Processor: "P", Name: "p", Commit: "c1", Status: "running"})
	w.do(1, &messages.ConfigureSocket{Socket: "S", Name: "p.f", Processor: "P", Function: "f"})
	w.enqueue("one")
	w.enqueue("two")
	secret, err := trust.NewSecret().WriteNew(filepath.Join(dir, trust.SecretFile))
	if err != nil {
		t.Fatal(err)
	}
	if err := trust.KeepKeys(dir, strings.Repeat("ab", 32)+"\n"); err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(d.SetNetwork("net"), w.store.Close(context.Background())); err != nil {
		t.Fatal(err)
	}
	if _, err := Recover(Survivors{Dir: dir}); !errors.Is(err, messages.Conflict) {
		t.Errorf("of a node that runs: %v", err)
	}
	d.Close()

	if _, err := Recover(Survivors{Dir: dir, With: []string{dir}}); !errors.Is(err, messages.Invalid) {
		t.Errorf("with the same node twice: %v", err)
	}
	before := contents(t, dir)
	r, err := Recover(Survivors{Dir: dir})
	if err != nil {
		t.Fatal(err)
	}
	if len(r.Groups) != 3 || !r.Groups[1].Whole() || r.Groups[1].Node != "a" || r.Calls.Total != 2 || len(r.Streams) != 1 || r.Streams[0].Unsent != 3 || r.Before != "" {
		t.Errorf("found %+v", r)
	}
	after := contents(t, dir)
	for path, at := range before {
		if !after[path].Equal(at) {
			t.Errorf("%s has changed", path)
		}
	}
	if left, _ := os.ReadDir(filepath.Dir(dir)); len(left) != 1 || len(after) != len(before) {
		t.Errorf("%d files became %d, beside %v", len(before), len(after), left)
	}

	if r, err = Recover(Survivors{Dir: dir + "/", Do: true}); err != nil || r.Before != dir+".before" {
		t.Fatalf("%+v, %v", r, err)
	}
	who, err := identity.Read(dir)
	if err != nil || who.Node == self || who.Network != r.Network || who.Name != "a" {
		t.Fatalf("the node is %+v, %v", who, err)
	}
	if kept, err := trust.ReadFile(filepath.Join(dir, trust.SecretFile)); err != nil || string(kept.Bytes()) != string(secret.Bytes()) {
		t.Errorf("the network's secret is gone: %v", err)
	}
	if keys, err := os.ReadFile(filepath.Join(dir, trust.KeysFile)); err != nil || len(keys) != 65 {
		t.Errorf("the keys of secrets are %q, %v", keys, err)
	}
	w = open(t, dir, who.Node, false)
	w.enqueue("two")
	w.enqueue("three")
	w.do(0, &messages.Create{Object: &messages.Object{Id: "6f1c2f6e-0000-4000-8000-000000000001", Name: "q", Kind: messages.Kind_KIND_QUEUE, Spec: &messages.Object_Queue{Queue: &messages.Queue{}}}})
	if err := w.groups[1].View(func(view kv.View, _ uint64) error {
		if n := partition.Count(view, ""); n.Total != 3 {
			t.Errorf("it has %v", n)
		}
		return invariants.Check(view)
	}); err != nil {
		t.Error(err)
	}
	if err := w.groups[0].View(func(view kv.View, _ uint64) error {
		if !model.IsPaused(view) {
			t.Error("the recovered network is not paused")
		}
		return model.Check(view)
	}); err != nil {
		t.Error(err)
	}
}
