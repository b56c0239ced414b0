//go:build e2e

package chaos

import (
	"cmp"
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
)

// builtDir is where `make build` puts the binaries.
const builtDir = "../../bin"

// Bin returns the directory with the binaries under test. NEW_BIN overrides it.
func Bin(t testing.TB) string {
	t.Helper()
	dir := absolute(t, cmp.Or(os.Getenv("NEW_BIN"), builtDir))
	if _, err := os.Stat(filepath.Join(dir, "node")); err != nil {
		t.Fatalf("%v; run make build first", err)
	}
	return dir
}

func absolute(t testing.TB, path string) string {
	t.Helper()
	path, err := filepath.Abs(path)
	if err != nil {
		t.Fatal(err)
	}
	return path
}

// Installed returns a path in bin/env, where `make check` installs other programs.
func Installed(t testing.TB, path string) string {
	t.Helper()
	return absolute(t, filepath.Join(builtDir, "env", path))
}

// LastRelease returns the directory with the last release's binaries. OLD_BIN overrides it.
func LastRelease(t testing.TB) string {
	t.Helper()
	dir := cmp.Or(os.Getenv("OLD_BIN"), Installed(t, "release/bin"))
	if _, err := os.Stat(filepath.Join(dir, "node")); err != nil {
		t.Fatalf("the last release is not built: %v; run make check, or set OLD_BIN", err)
	}
	return dir
}

// unavailable is flowcli's exit code if the network cannot serve a request.
const unavailable = 5

func isRead(command string) bool {
	return slices.Contains([]string{"ls", "show", "explain", "logs", "sql"}, command)
}

// CLI runs flowcli, which must succeed, and returns its standard output.
func CLI(t testing.TB, w *Network, address, stdin string, args ...string) string {
	t.Helper()
	out := TryCLI(t, w, address, stdin, args...)
	// A read fails after 2 s without a leader, and an election can take longer on a busy machine.
	for limit := time.Now().Add(Soon); out.Code == unavailable && slices.ContainsFunc(args, isRead) && time.Now().Before(limit); {
		t.Logf("repeating flowcli %s: %s", strings.Join(args, " "), out.Stderr)
		out = TryCLI(t, w, address, stdin, args...)
	}
	if out.Code != 0 {
		t.Fatalf("flowcli %s: exit code %d\n%s%s", strings.Join(args, " "), out.Code, out.Stdout, out.Stderr)
	}
	return out.Stdout
}

// TryCLI runs flowcli, and returns its output and exit code.
func TryCLI(t testing.TB, w *Network, address, stdin string, args ...string) Output {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), Soon)
	defer cancel()
	out, err := w.CLI(ctx, address, strings.NewReader(stdin), args...)
	if err != nil {
		t.Fatalf("flowcli %s: %v\n%s%s", strings.Join(args, " "), err, out.Stdout, out.Stderr)
	}
	return out
}
