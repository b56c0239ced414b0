package gitrepo

import (
	"errors"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/elasticcode/flow/internal/code/codetest"
	"github.com/elasticcode/flow/messages"
)

// Git rejects such a repository until it is marked safe. The command in the hint must do that.
func TestRepositoryOwnedByAnotherUser(t *testing.T) {
	r := codetest.NewRepository(t, map[string]string{"m.py": "def f():\n    return 1\n"})
	s := newMirrors(t)
	t.Setenv("HOME", t.TempDir())
	t.Setenv("GIT_CONFIG_GLOBAL", filepath.Join(t.TempDir(), "config"))
	t.Setenv("GIT_TEST_ASSUME_DIFFERENT_OWNER", "1") // as in git's own tests
	_, err := s.Resolve(t.Context(), r.Processor("m"))
	var refused *messages.Error
	if !errors.As(err, &refused) || !errors.Is(err, messages.Denied) {
		t.Fatalf("%v", err)
	}
	_, command, _ := strings.Cut(refused.Hint, "nodes: ")
	if out, err := exec.Command("sh", "-c", command).CombinedOutput(); err != nil {
		t.Fatalf("%s: %v: %s", command, err, out)
	}
	if _, err := s.Resolve(t.Context(), r.Processor("m")); err != nil {
		t.Errorf("after %s: %v", command, err)
	}
}
