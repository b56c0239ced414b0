package root

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/elasticcode/flow/cmd/flowcli/worktree"
	"github.com/elasticcode/flow/messages"
)

// shellIn returns a shell in a new directory, with a network that can run a module with one function.
func shellIn(t *testing.T) (top string, f *fake, s *shell) {
	t.Helper()
	top, err := filepath.EvalSymlinks(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	t.Chdir(top)
	f = &fake{functions: []string{"greet"}}
	f.statuses = []*messages.Object{becoming("running", "")}
	return top, f, newShell(t, f)
}

// flowcli init creates no repository, so this is a common first mistake.
func TestSpawnOfAProjectOutsideGitIsAUsageError(t *testing.T) {
	_, _, s := shellIn(t)
	if err := os.WriteFile("pyproject.toml", []byte("[tool.elasticcode]\napp = \"shop\"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	complains(t, s.run("spawn"), 2, "the project is not in a git repository", "git init")
}

// Spawning must work from a subdirectory, and must list uncommitted files.
func TestSpawnLocalRepository(t *testing.T) {
	top, f, s := shellIn(t)
	complains(t, s.run("spawn", "-g", ".", "-m", "hello"), 2, "not in a git repository", "flowcli dev .")
	if _, err := worktree.Git(t.Context(), top, "init", "--quiet"); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"below/of it.py", "hello.py"} {
		if err := os.MkdirAll(filepath.Dir(name), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(name, nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	t.Chdir("below")
	r := s.run("spawn", "-g", ".", "-m", "hello")
	wants(t, r, 0, "hello.greet\n")
	if !strings.Contains(r.err, "uncommitted changes are not deployed: ") || !strings.Contains(r.err, "hello.py") {
		t.Errorf("stderr: %s", r.err)
	}
	if p, _ := f.find(messages.Kind_KIND_PROCESSOR, "hello"); p.GetProcessor().GetGitrepo() != "file://"+top {
		t.Errorf("processor: %v", p)
	}
	t.Chdir(filepath.Dir(top))
	s.run("add", "processor", "-n", "beside", "-g", filepath.Base(top), "-m", "hello")
	if p, _ := f.find(messages.Kind_KIND_PROCESSOR, "beside"); p.GetProcessor().GetGitrepo() != "file://"+top {
		t.Errorf("by the name of its directory: %v", p)
	}
}

// Most users spawn a repository first, and then edit it.
func TestDevHintsWhenModuleIsAlreadySpawned(t *testing.T) {
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "hello.py"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	f := &fake{functions: []string{"greet"}}
	f.statuses = []*messages.Object{becoming("running", "")}
	s := newShell(t, f)
	wants(t, s.run("spawn", "-g", repo, "-m", "hello"), 0, "hello.greet\n")
	complains(t, s.run("dev", dir), 4, "already exists and runs module hello from", " --prefix dev\n", "delete processor hello --force && flowcli dev")
}
