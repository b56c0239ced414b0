package root

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/elasticcode/flow/cmd/flowcli/worktree"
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
