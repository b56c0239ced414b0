//go:build !wasip1

package host

import (
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/elasticcode/flow/cluster/identity"
	"github.com/elasticcode/flow/cluster/trust"
	"github.com/elasticcode/flow/internal/node/config"
	"github.com/elasticcode/flow/internal/testsupport/testports"
	"github.com/elasticcode/flow/messages"
)

func openPlace(t *testing.T, c config.Config) (*Place, error) {
	port, err := testports.Reserve("127.0.0.1")
	if err != nil {
		t.Fatal(err)
	}
	c.Runtime, c.Bind, c.Advertise, c.Port = t.TempDir(), "127.0.0.1", "127.0.0.1", port
	p, err := OpenPlace(t.Context(), c)
	if err == nil {
		t.Cleanup(func() { p.Close() })
	}
	return p, err
}

func TestPlaceDependsOnTheRoleAndTheFiles(t *testing.T) {
	for _, c := range []struct{ role, damaged, want string }{
		{"", "", "gossips"},
		{messages.RoleWorker, "", "opens"},
		{"", "node-1/identity", "has lost"},
		{messages.RoleWorker, "worker-1/identity", "identity"},
		{"", trust.SecretFile, "invalid secret file"},
	} {
		t.Setenv("XDG_DATA_HOME", t.TempDir())
		home, _ := config.DataHome()
		if path := filepath.Join(home, c.damaged); c.damaged != "" {
			if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte("damaged"), 0o600)); err != nil {
				t.Fatal(err)
			}
		}
		p, err := openPlace(t, config.Config{Role: c.role, Access: "open"})
		got := "opens"
		switch {
		case err != nil:
			got = err.Error()
		case p.Seat.Entry().Gossip != "":
			got = "gossips"
		case p.LostIdentity != nil:
			got = "has lost"
		}
		if !strings.Contains(got, c.want) {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}

func TestBoundaryFollowsTheConfiguration(t *testing.T) {
	for _, owns := range []bool{false, true} {
		c := config.Config{Data: t.TempDir(), Access: "open", OwnsProcess: owns, Watchdog: []string{"/dev/null/flow-node", "watchdog"}}
		if !owns {
			c.Library = new(config.Library)
		}
		p, err := openPlace(t, c)
		if err != nil {
			t.Fatal(err)
		}
		b, err := Open(c, p, slog.New(slog.DiscardHandler))
		if err != nil {
			t.Fatal(err)
		}
		if (b.Exit != nil) != owns {
			t.Errorf("the node owns its process: %t, and can end it: %t", owns, !owns)
		}
		if _, err := b.Expressions.Preview(t.Context(), nil, nil, ""); strings.Contains(fmt.Sprint(err), "embedded server cannot") == owns {
			t.Errorf("the node owns its process: %t, and a preview returns %v", owns, err)
		}
		if err := b.KV.Close(); err != nil {
			t.Fatal(err)
		}
		met := filepath.Join(p.Path, "met")
		os.WriteFile(met, []byte("damaged"), 0o600)
		if _, err := Open(c, p, slog.New(slog.DiscardHandler)); !errors.Is(err, identity.ErrDamaged) {
			t.Errorf("with a damaged record: %v", err)
		}
		if err := errors.Join(os.Remove(met), os.RemoveAll(filepath.Join(p.Path, "state")), os.Symlink("missing/state", filepath.Join(p.Path, "state"))); err != nil {
			t.Fatal(err)
		}
		if _, err := Open(c, p, slog.New(slog.DiscardHandler)); err == nil {
			t.Error("a state store that cannot be created was opened")
		}
	}
	info := new(messages.NodeInfo)
	Measure(config.Config{Memory: 12345}, info, func() (free, total uint64) { return 1, 2 })
	if info.Memsize != 12345 || info.Freemem > 12345 || OfferedMemory(config.Config{}) <= 12345 {
		t.Errorf("with --memory 12345, the node has %v, and without it offers %d", info, OfferedMemory(config.Config{}))
	}
	if full, other := DiskAdvice(fmt.Errorf("write: %w", syscall.ENOSPC), "DIR"), DiskAdvice(syscall.EIO, "DIR"); !strings.Contains(full, "free up space on the disk of DIR") || other != "" {
		t.Errorf("the advice for a full disk is %q, and for another error %q", full, other)
	}
}
