package worker

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/elasticcode/flow/messages"
)

// emptyUserCache gives the test its own cache directory, whatever the umask is.
func emptyUserCache(t *testing.T) string {
	t.Helper()
	dir := filepath.Join(t.TempDir(), "cache")
	if err := os.Mkdir(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	t.Setenv("XDG_CACHE_HOME", dir)
	return dir
}

func TestWorkersCompileThePackageOnlyWithoutValidBytecode(t *testing.T) {
	emptyUserCache(t)
	env := module(t, `
import sys
files = []
sys.addaudithook(lambda event, args: event == "compile" and files.append(args[1]))
from elasticcode import actors

def compiled():
    assert actors.actor.__code__.co_filename == actors.__file__
    return actors.__file__ in files
`)
	check := func(when string, l *Launcher, want string) {
		t.Helper()
		s := startIn(t, l, env)
		expect[Ready](s)
		if done := s.call("compiled"); string(done.Result) != want {
			t.Fatalf("%s: compiled = %s, want %s (failure: %v)", when, done.Result, want, done.Failure)
		}
	}
	first, second := privateLauncher(t, Limits{}), privateLauncher(t, Limits{})
	t.Setenv("PYTHONDONTWRITEBYTECODE", "1")
	check("with an empty cache", first, "true")
	t.Setenv("PYTHONDONTWRITEBYTECODE", "")
	check("after a worker that must not write bytecode", first, "true")
	check("on another node", second, "false")

	entries, _ := filepath.Glob(filepath.Join(bytecodeCache(env), "*.actors.*"))
	if len(entries) != 1 {
		t.Fatalf("the module's cache entries are %q, want one", entries)
	}
	if err := os.Truncate(entries[0], 100); err != nil {
		t.Fatal(err)
	}
	check("with an incomplete entry", second, "true")
	check("after the entry was replaced", second, "false")

	file := filepath.Join(second.runner, "packages", "elasticcode", "actors.py")
	source, err := os.ReadFile(file)
	if err := errors.Join(err, os.WriteFile(file, append(source, '\n'), 0o600)); err != nil {
		t.Fatal(err)
	}
	check("with another release's source", second, "true")
}

func TestBytecodeIsNotSharedWithOtherUsers(t *testing.T) {
	base := emptyUserCache(t)
	if bytecodeCache(messages.Environment{Apart: true}) != "" {
		t.Error("an isolated worker uses the cache")
	}
	if bytecodeCache(messages.Environment{Container: &messages.Container{}}) != "" {
		t.Error("a worker in a container uses the cache")
	}
	for _, dir := range []string{base, bytecodeCache(messages.Environment{})} {
		for _, mode := range []os.FileMode{0o770, 0o707, 0o755} {
			if err := os.Chmod(dir, mode); err != nil {
				t.Fatal(err)
			}
			if got := bytecodeCache(messages.Environment{}); (got != "") != (mode == 0o755) {
				t.Errorf("with the mode %o on %s, the cache is %q", mode, dir, got)
			}
		}
	}
}
