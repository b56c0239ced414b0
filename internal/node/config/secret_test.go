package config

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/elasticcode/flow/cluster/trust"
	"github.com/elasticcode/flow/internal/discovery"
)

// A new network is closed unless the flags say otherwise.
func TestANewNetworkIsClosed(t *testing.T) {
	for name, c := range map[string]struct {
		Config
		secret bool
	}{
		"alone":                   {Config{LocalTrust: true}, true},
		"by another name":         {Config{LocalTrust: true, Hosts: []string{"flow.example.com"}}, true},
		"trusting nobody":         {Config{}, true},
		"trusting nobody, open":   {Config{Access: "open"}, false},
		"insecure":                {Config{Insecure: true}, false},
		"joining one":             {Config{Join: []string{"127.0.0.1:7462"}}, false},
		"together":                {Config{LocalTrust: true, Join: []string{"127.0.0.1:7462"}, Expect: 3}, true},
		"together, named":         {Config{Join: []string{"127.0.0.1:7462"}, Expect: 3, Secret: "file"}, false},
		"together, with a secret": {Config{LocalTrust: true, Join: []string{"127.0.0.1:7462"}, Expect: 3, Secret: "file"}, false},
	} {
		t.Run(name, func(t *testing.T) {
			c.Data, c.Bind = t.TempDir(), "127.0.0.1"
			err := c.CreateSecret(c.Data, "", t.TempDir())
			if err != nil {
				t.Errorf("refused: %v", err)
			}
			if _, err := os.Stat(filepath.Join(c.Data, trust.SecretFile)); (err == nil) != c.secret {
				t.Errorf("its secret: %v", err)
			}
			if err := c.CreateSecret(c.Data, "it belongs to one", t.TempDir()); err != nil {
				t.Errorf("started again: %v", err)
			}
		})
	}
}

// The nodes use the secret of the first one on the machine, under any of its addresses.
func TestNodesThatBootstrapTogetherShareSecret(t *testing.T) {
	runtime, first := t.TempDir(), t.TempDir()
	c := Config{LocalTrust: true, Bind: "127.0.0.1", Join: []string{"localhost:7462"}, Expect: 2}
	read := func(data string) string {
		t.Helper()
		c.Data = data
		if err := c.CreateSecret(data, "", runtime); err != nil {
			t.Fatal(err)
		}
		b, _ := os.ReadFile(filepath.Join(data, trust.SecretFile))
		return string(b)
	}
	want := read(first)
	seat, err := discovery.Enter(t.Context(), runtime, discovery.Options{Given: true, Bind: "127.0.0.1", Describe: func(int, int) (discovery.Entry, error) {
		return discovery.Entry{Node: "first", Gossip: "127.0.0.1:7462", PID: os.Getpid(), Secret: filepath.Join(first, trust.SecretFile)}, nil
	}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = seat.Close() })
	if got := read(t.TempDir()); got != want || got == "" {
		t.Errorf("the second has the secret %q, and the first %q", got, want)
	}
}
