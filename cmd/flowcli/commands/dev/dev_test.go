package dev

import (
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/messages"
)

// cliAt returns a CLI whose client has no addresses, so that address is never contacted.
func cliAt(address string) *cli.CLI {
	c := cli.New(cli.System{Err: io.Discard, Getenv: func(string) string { return "" }})
	c.API, c.Client = address, new(client.Client)
	return c
}

// localDevelopment accepts every deployment. Its network has no processors.
func localDevelopment(dir string) (*development, error) {
	d, err := newDevelopment(cliAt("127.0.0.1:1"), Spawner{Deploy: func(context.Context, Deployment) error { return nil }}, dir, "", "")
	if err == nil {
		d.listProcessors = listing()
	}
	return d, err
}

// Ignored files and dev's own redirected output must not trigger a reload.
func TestDevReloadsOnlyForCodeChanges(t *testing.T) {
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	dir := t.TempDir()
	write := func(name, text string) {
		t.Helper()
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	log, err := os.Create(filepath.Join(dir, "dev.log"))
	if err != nil {
		t.Fatal(err)
	}
	before := os.Stdout
	os.Stdout = log
	t.Cleanup(func() { os.Stdout = before; log.Close() })
	d, err := openDevelopment(t.Context(), dir)
	if err != nil {
		t.Fatal(err)
	}
	commits := func() int {
		t.Helper()
		if err := d.spawn(t.Context()); err != nil {
			t.Fatal(err)
		}
		out, err := d.git(t.Context(), "log", "--format=%h")
		if err != nil {
			t.Fatal(err)
		}
		return len(strings.Fields(out))
	}
	write("hello.py", "def greet(): pass\n")
	write(".gitignore", "*.csv\n")
	first := commits()
	write("out.csv", "1")
	for _, file := range []string{"env/pyvenv.cfg", "env/junk.py", "__pycache__/hello.pyc", ".ipynb_checkpoints/hello-checkpoint.py", ".hello.py.swp"} {
		if err := os.MkdirAll(filepath.Join(dir, filepath.Dir(file)), 0o700); err != nil {
			t.Fatal(err)
		}
		write(file, "")
	}
	if _, err := log.WriteString("a line\n"); err != nil {
		t.Fatal(err)
	}
	if now := commits(); now != first {
		t.Errorf("what is left out was run: %d commits, and %d before", now, first)
	}
	write("hello.py", "def greet(): return 1\n")
	if now := commits(); now != first+1 {
		t.Errorf("what was saved was not run: %d commits, and %d before", now, first)
	}

	write("util.py", "")
	for given, want := range map[string]string{dir: "hello", filepath.Join(dir, "util.py"): "util"} {
		again, err := openDevelopment(t.Context(), given)
		if err == nil {
			_, err = again.git(t.Context(), "add", "hello.py", "util.py")
		}
		if err != nil {
			t.Fatal(err)
		}
		if got, _, err := again.selectCode(t.Context(), nil); got != want {
			t.Errorf("the module of %s is %q, %v", given, got, err)
		}
	}
}

func TestDevTracebacksUseLocalPaths(t *testing.T) {
	d := &development{dir: "/home/joe/$1"}
	if got := d.localPaths(`File "/data/source/checkouts/256b9f8d/` + strings.Repeat("e8", 20) + `/a/etl.py", line 5`); got != `File "/home/joe/$1/a/etl.py", line 5` {
		t.Error(got)
	}
}

func TestGitignoreHintOnlyForCheckoutFiles(t *testing.T) {
	const missing = "[Errno 2] No such file or directory: "
	if !lacksFile(missing+"'/data/source/checkouts/256b9f8d/"+strings.Repeat("e8", 20)+"/cfg.json'") || lacksFile(missing+"'jan.csv'") {
		t.Error("the hint at .gitignore is for the first, and not for the second")
	}
}

func TestDevInfersModuleAndRequiresLocalNetwork(t *testing.T) {
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	dir := t.TempDir()
	err := withNode(t.Context(), cliAt("192.0.2.1:7460"), false, "", nil)
	if !errors.Is(err, messages.Invalid) || !strings.Contains(err.Error(), "only works with a network on this machine") {
		t.Errorf("with a remote network: %v", err)
	}
	d, err := openDevelopment(t.Context(), dir)
	if err != nil {
		t.Fatal(err)
	}
	d.watcher.begin()
	for _, name := range []string{"hello.py", "hello copy.py"} { // the second cannot be imported
		if err := os.WriteFile(filepath.Join(dir, name), nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if len(d.watcher.changes()) == 0 {
		t.Error("a save was not noticed")
	}
	if _, err := d.git(t.Context(), "add", "--all"); err != nil {
		t.Fatal(err)
	}
	if module, _, err := d.selectCode(t.Context(), nil); module != "hello" || err != nil {
		t.Errorf("the module is %q, %v", module, err)
	}
}
