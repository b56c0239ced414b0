package node

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/cluster/trust"
	"github.com/elasticcode/flow/messages"
)

func TestASingleNodeNamesItsLostSecretAndTakesItBack(t *testing.T) {
	t.Parallel()
	w, s := &world{t: t}, newSupervised(t, t.TempDir(), "a")
	s.config.Access = ""
	var err error
	if w.client, err = client.New(client.Options{Addresses: []string{s.address()}, Patience: time.Minute}); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(w.client.Close)
	// start stores a secret whose value is its name, and returns what the status reports.
	start := func(name string) string {
		s.start(t)
		w.until("the node to be ready", func() bool { return s.ready() && !s.node.Load().place.Directory.Identity().Closing })
		w.create(&messages.Object{Name: name, Kind: messages.Kind_KIND_SECRET, Spec: &messages.Object_Secret{Secret: &messages.Secret{Value: name}}})
		info, err := w.client.Network(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		return info.LostSecret
	}
	start("first")
	path := filepath.Join(s.config.Data, trust.SecretFile)
	right, err := trust.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	for _, step := range []struct {
		name   string
		change func(string) error
		want   string
	}{
		{"removed", os.Remove, path + " is missing, so 1 of 2 "},
		{"changed", trust.NewSecret().Replace, path + " or "},
		{"restored", right.Replace, ""},
	} {
		_ = s.stop()
		if err := step.change(path); err != nil {
			t.Fatal(err)
		}
		if got := start(step.name); !strings.HasPrefix(got, step.want) || step.want == "" && got != "" {
			t.Errorf("with the file %s, the status reports %q, want %q", step.name, got, step.want)
		}
	}
	for _, name := range []string{"first", "removed", "changed"} {
		if value, err := s.node.Load().secrets.Secret(t.Context(), name); value != name {
			t.Errorf("the secret %s is %q: %v", name, value, err)
		}
	}
}
