package root

import (
	"cmp"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/elasticcode/flow/cmd/flowcli/worktree"
	"github.com/elasticcode/flow/internal/code"
	"github.com/elasticcode/flow/messages"
)

func spawningShell(t *testing.T) (*fake, *shell) {
	t.Helper()
	f := &fake{functions: []string{"do_this"}}
	f.statuses = []*messages.Object{becoming("running", "")}
	return f, newShell(t, f)
}

func TestSpawnReportsPinnedCommitAndBranchUnpins(t *testing.T) {
	f, s := spawningShell(t)
	s.run("spawn", "-g", repo, "-m", "my.module", "--commit", "abcdef1")
	r := s.run("spawn", "-g", repo, "-m", "my.module")
	if read := last[*messages.InspectRequest](t, f).Processor; read.Commit != "abcdef1" || !strings.Contains(r.err, "is pinned with --commit abcdef1") {
		t.Errorf("it read %v, and said %s", read, r.err)
	}
	wants(t, s.run("spawn", "-n", "my.module", "-br", "main"), 0, "my.module.do_this\n")
	if m := last[*messages.UpdateRequest](t, f); strings.Join(m.Fields, " ") != "processor.branch processor.commit" || m.Object.GetProcessor().Commit != "" {
		t.Errorf("update: %v", m)
	}
}

func TestOnlyTheDevFilesOfAMissingDirectoryAreReplaced(t *testing.T) {
	for _, test := range []struct {
		name, setting string
		moved         bool
		code          int
	}{
		{name: "moved", moved: true},
		{name: "copied", code: 4},
		{name: "moved after --replace", moved: true, setting: worktree.ReplacedKey, code: 4},
	} {
		t.Setenv("XDG_CACHE_HOME", t.TempDir())
		old, now := t.TempDir(), t.TempDir()
		store, err := worktree.StoreOf(old)
		err = errors.Join(err, os.MkdirAll(store, 0o700), os.WriteFile(filepath.Join(store, code.WorkingDirectoryFile), []byte(old), 0o600))
		_, initErr := worktree.Git(t.Context(), store, "init", "--quiet")
		_, configErr := worktree.Git(t.Context(), store, "config", cmp.Or(test.setting, "flow.tracked"), "true")
		if test.moved {
			err = errors.Join(err, os.Remove(old))
		}
		if err := errors.Join(err, initErr, configErr); err != nil {
			t.Fatal(err)
		}
		_, s := spawningShell(t)
		s.run("spawn", "-g", worktree.FileURL(store), "-m", "my.module")
		if r := s.run("spawn", "-g", worktree.FileURL(now), "-m", "my.module"); r.code != test.code || !strings.Contains(r.err, old) {
			t.Errorf("%s: %+v", test.name, r)
		}
	}
}

func TestSpawnReplacesDevFiles(t *testing.T) {
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	dir, err := filepath.EvalSymlinks(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	store, err := worktree.StoreOf(dir)
	if err != nil {
		t.Fatal(err)
	}
	f, s := spawningShell(t)
	s.run("spawn", "-g", worktree.FileURL(store), "-m", "my.module")
	if r := s.run("spawn", "-n", "my.module"); !strings.Contains(r.err, "runs the files that flowcli dev last loaded") {
		t.Errorf("stderr: %s", r.err)
	}
	complains(t, s.run("spawn", "-g", worktree.FileURL(t.TempDir()), "-m", "my.module"), 4, "already exists")
	wants(t, s.run("spawn", "-g", worktree.FileURL(dir), "-m", "my.module"), 0, "my.module.do_this\n")
	if m := last[*messages.UpdateRequest](t, f); strings.Join(m.Fields, " ") != "processor.gitrepo" || m.Object.GetProcessor().Gitrepo != worktree.FileURL(dir) {
		t.Errorf("update: %v", m)
	}
}
