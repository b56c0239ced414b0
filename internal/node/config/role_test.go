package config

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/elasticcode/flow/cluster/trust"
	"github.com/elasticcode/flow/messages"
)

func TestDataDirectoryCannotChangeBetweenServerAndWorker(t *testing.T) {
	for file, role := range map[string]string{trust.WorkerKeyFile: "", trust.SecretFile: messages.RoleWorker} {
		dir := t.TempDir()
		if err := (Config{Role: role}).CheckDirectoryRole(dir); err != nil {
			t.Errorf("an empty directory: %v", err)
		}
		if err := os.WriteFile(filepath.Join(dir, file), nil, 0o600); err != nil {
			t.Fatal(err)
		}
		if err := (Config{Role: role}).CheckDirectoryRole(dir); err == nil {
			t.Errorf("role %q accepts a directory with %s", role, file)
		}
	}
}

func TestJoinTokenFileMustContainOneToken(t *testing.T) {
	c := Config{JoinToken: filepath.Join(t.TempDir(), "token")}
	for size, want := range map[int]error{messages.MinJoinToken - 1: messages.Invalid, messages.MinJoinToken: nil, messages.MaxJoinToken: nil, messages.MaxJoinToken + 1: messages.Invalid} {
		os.WriteFile(c.JoinToken, []byte(strings.Repeat("t", size)+"\n"), 0o600)
		if token, err := c.ReadJoinToken(); !errors.Is(err, want) || token.IsZero() != (want != nil) {
			t.Errorf("%d bytes: got %v", size, err)
		}
	}
}
