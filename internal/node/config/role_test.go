package config

import (
	"os"
	"path/filepath"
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
