package code

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/elasticcode/flow/internal/code/build"
	"github.com/elasticcode/flow/internal/code/codetest"
	"github.com/elasticcode/flow/messages"
)

// fakeGo installs a go command whose program is a description of its build.
func fakeGo(t *testing.T, version string) {
	t.Helper()
	dir := t.TempDir()
	script := `#!/bin/sh
case $1 in
version) echo go version ` + version + `;;
list) echo package=main; echo sdk=$PWD/third_party/flow/flow;;
build) mkdir -p "${7%/*}"; echo "${PWD##*/} $8 $GOTOOLCHAIN token=$TOKEN $(cat generated 2>/dev/null) caches=$GOCACHE" > "$7";;
esac`
	if err := os.WriteFile(filepath.Join(dir, "go"), []byte(script), 0o700); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", dir+":"+os.Getenv("PATH"))
	t.Setenv("GOCACHE", "shared")
}

func goApp(t *testing.T) *messages.Processor {
	t.Helper()
	p := codetest.NewRepository(t, map[string]string{"backend/go.mod": "module shop", "backend/cmd/shop/main.go": "package main", "loose/main.go": "package main"}).Processor("./backend/cmd/shop")
	p.App = messages.AppGo
	return p
}

func TestAGoAppIsBuiltForEachToolchainAndSetOfSecrets(t *testing.T) {
	s, p := newSource(t), goApp(t)
	s.buildSecrets = func(context.Context, []string) (build.Secrets, error) {
		return build.Secrets{Values: map[string]string{"TOKEN": "private"}, IDs: map[string]string{"TOKEN": "1"}}, nil
	}
	build := func(want string) string {
		t.Helper()
		e, err := s.Prepare(t.Context(), p, nil)
		if got, _ := os.ReadFile(e.Interpreter); err != nil || !strings.HasPrefix(string(got), "backend ./cmd/shop local "+want) || e.Root != "backend" || e.Edition != 3 {
			t.Fatalf("built %q in %+v: %v", got, e, err)
		}
		return e.Interpreter
	}
	fakeGo(t, "go1.24")
	first, again := build("token=  caches=shared"), build("")
	if fakeGo(t, "go1.25"); first != again || build("") == first {
		t.Error("a program must be reused until the toolchain changes")
	}
	p.BuildSecrets, p.Build = []string{"TOKEN=token"}, "echo command=$TOKEN > generated"
	build("token=private command= caches=" + filepath.Join(s.host.Dir, "tools"))
}

func TestAGoAppThatCannotBeBuiltIsRefused(t *testing.T) {
	s, p := newSource(t), goApp(t)
	for target, want := range map[string]string{"./missing": "no Go files", "./backend": "no Go files", "../backend": "no Go files", "./loose": "no go.mod"} {
		_, _, err := s.Inspect(t.Context(), &messages.Processor{Gitrepo: p.Gitrepo, App: p.App, Module: target})
		codetest.WantError(t, err, messages.NotFound, want)
	}
	_, _, err := s.Inspect(t.Context(), &messages.Processor{Gitrepo: p.Gitrepo, App: p.App, Module: p.Module, UseContainer: true})
	codetest.WantError(t, err, messages.Invalid, "container")
	onlyGit := t.TempDir()
	if err := os.Symlink(s.mirrors.Git, filepath.Join(onlyGit, "git")); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", onlyGit)
	_, err = s.Prepare(t.Context(), p, nil)
	codetest.WantError(t, err, messages.NotFound, "go was not found in PATH on this node")
}
