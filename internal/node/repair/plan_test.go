package repair

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/elasticcode/flow/cluster/identity"
	"github.com/elasticcode/flow/cluster/trust"
)

func TestApplyMovesOnlyWhatBelongsToTheOldServer(t *testing.T) {
	for name, c := range map[string]struct {
		plan         Plan
		moved, stays []string
	}{
		"damaged":  {Plan{}, []string{"state", "groups", "met"}, []string{"blobs", "secret-keys", "node.yaml"}},
		"foreign":  {Plan{Foreign: true}, []string{"state", "groups", "met", "blobs", "secret-keys"}, []string{"node.yaml"}},
		"no space": {Plan{Discard: true}, nil, []string{"blobs", "secret-keys", "node.yaml"}},
	} {
		t.Run(name, func(t *testing.T) {
			dir, secret := t.TempDir(), trust.NewSecret()
			secretPath := filepath.Join(dir, trust.SecretFile)
			d, err := identity.Open(dir, "a", "")
			for _, name := range []string{"state", "groups", "met", "blobs", "secret-keys", "node.yaml"} {
				err = errors.Join(err, os.WriteFile(filepath.Join(dir, name), nil, 0o600))
			}
			if err := errors.Join(err, trust.NewSecret().Replace(secretPath), Park(dir, "test")); err != nil {
				t.Fatal(err)
			}
			defer d.Close()
			c.plan.Successor, c.plan.Name, c.plan.Network, c.plan.Secret = "new", "a", "net", secret.Bytes()
			for range 2 { // a crash can make it repeat
				plan := c.plan
				if err := plan.Apply(dir, d, trust.SecretFiles{Own: secretPath}); err != nil {
					t.Fatal(err)
				}
			}
			for _, name := range c.moved {
				if exists(dir, name) || !exists(c.plan.OldFiles(dir), name) {
					t.Errorf("%s was not moved", name)
				}
			}
			for _, name := range c.stays {
				if !exists(dir, name) {
					t.Errorf("%s is gone", name)
				}
			}
			if holds := HoldsOldFiles(dir); holds != (name == "damaged") || exists(dir, "state") || Parked(dir) != nil {
				t.Errorf("HoldsOldFiles is %t, and Parked %v", holds, Parked(dir))
			}
			if old, _ := identity.Read(c.plan.OldFiles(dir)); !c.plan.Discard && (old.Node == "" || old.Node == "new") {
				t.Errorf("the old files have the identity %+v", old)
			}
			who, _ := identity.Read(dir)
			stored, _ := trust.ReadFile(secretPath)
			plan, _ := ReadPlan(dir)
			if who.Node != "new" || who.Network != "net" || !bytes.Equal(stored.Bytes(), secret.Bytes()) || !plan.Applied || plan.Secret != nil {
				t.Errorf("the identity is %+v, and the plan %+v", who, plan)
			}
		})
	}
}

func TestApplyHandlesMissingAndUnusableFiles(t *testing.T) {
	for name, c := range map[string]struct {
		change                   func(dir string, p *Plan, files *trust.SecretFiles)
		applied, renewed, secret bool
	}{
		"no place for old files": {func(dir string, _ *Plan, _ *trust.SecretFiles) {
			os.WriteFile(filepath.Join(dir, damagedDir), nil, 0o600)
		}, false, false, true},
		"no shared folder":       {func(dir string, _ *Plan, f *trust.SecretFiles) { f.Shared = filepath.Join(dir, "missing", "secret") }, false, true, true},
		"truncated secret":       {func(_ string, p *Plan, _ *trust.SecretFiles) { p.Secret = p.Secret[1:] }, false, true, true},
		"network without secret": {func(_ string, p *Plan, _ *trust.SecretFiles) { p.Secret = nil }, true, true, false},
		"lost secret":            {func(_ string, _ *Plan, f *trust.SecretFiles) { os.Remove(f.Own) }, true, true, true},
		"lost identity":          {func(dir string, _ *Plan, _ *trust.SecretFiles) { os.Remove(filepath.Join(dir, "identity")) }, true, true, true},
	} {
		dir, secret := t.TempDir(), trust.NewSecret()
		plan, files := &Plan{Successor: "new", Name: "a", Network: "net", Secret: secret.Bytes()}, trust.SecretFiles{Own: filepath.Join(dir, trust.SecretFile)}
		d, err := identity.Open(dir, "a", "")
		if err := errors.Join(err, secret.Replace(files.Own)); err != nil {
			t.Fatal(err)
		}
		c.change(dir, plan, &files)
		err = plan.Apply(dir, d, files)
		if renewed := d.Identity().Node == "new"; (err == nil) != c.applied || renewed != c.renewed || exists(dir, trust.SecretFile) != c.secret {
			t.Errorf("%s: got %v, renewed %t, secret %t", name, err, renewed, exists(dir, trust.SecretFile))
		}
		if c.applied && exists(plan.OldFiles(dir), "identity") == (name == "lost identity") {
			t.Errorf("%s: the old files have the wrong identity", name)
		}
		d.Close()
	}
}
