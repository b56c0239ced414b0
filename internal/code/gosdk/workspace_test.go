package gosdk

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

func TestAWorkspaceLoadsWithTwoCopiesOfTheSDK(t *testing.T) {
	root := t.TempDir()
	t.Setenv("GOPROXY", "off")
	for name, text := range map[string]string{"go.work": "go 1.24\nuse ./a\nuse ./b\n", "a/go.mod": "module a\ngo 1.24\n", "b/go.mod": "module b\ngo 1.24\n"} {
		if err := errors.Join(os.MkdirAll(filepath.Join(root, filepath.Dir(name)), 0o700), os.WriteFile(filepath.Join(root, name), []byte(text), 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	for i, name := range []string{"a", "b", "a"} {
		done, err := Install(t.Context(), filepath.Join(root, name))
		if err != nil || (done.Workspace != "") != (i > 0) {
			t.Fatalf("install %d: got %+v, %v", i, done, err)
		}
		if got, err := exec.Command("go", "-C", root, "list", "-m", "-f", "{{.Dir}}", Module).CombinedOutput(); err != nil || string(got) != done.Dir+"\n" {
			t.Errorf("install %d: the workspace uses %s (%v), want %s", i, got, err, done.Dir)
		}
	}
}
