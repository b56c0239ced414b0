//go:build e2e

package chaos

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/messages"
)

// Lab is a running network with a client. Its methods fail the test on any error.
type Lab struct {
	T          *testing.T
	Network    *Network
	Repository string // the URL of the code that AddProcessor deploys
	Client     *client.Client
}

// NewLab connects to a running network, and adds the queue that AddSocket uses.
func NewLab(t *testing.T, w *Network, repository string) *Lab {
	t.Helper()
	l := &Lab{t, w, repository, newClient(t, w)}
	l.CLI("add", "queue", "-n", "q", "-t", "direct")
	return l
}

// newClient returns a client that is closed when the test ends.
func newClient(t *testing.T, w *Network) *client.Client {
	t.Helper()
	c, err := client.New(client.Options{Addresses: w.Addresses(), Patience: Soon})
	Succeeds(t, err)
	t.Cleanup(c.Close)
	return c
}

// CLI runs flowcli, which must succeed, and returns its standard output.
func (l *Lab) CLI(args ...string) string {
	l.T.Helper()
	return CLI(l.T, l.Network, strings.Join(l.Network.Addresses(), ","), "", args...)
}

// Until waits until a condition holds, and stops the test after limit.
func (l *Lab) Until(what string, limit time.Duration, holds func() bool) {
	l.T.Helper()
	ctx, cancel := context.WithTimeout(l.T.Context(), limit)
	defer cancel()
	if err := Poll(ctx, what, holds); err != nil {
		l.T.Fatal(err)
	}
}

// Must stops the test if err is not nil.
func (l *Lab) Must(err error) {
	l.T.Helper()
	if err != nil {
		l.T.Fatal(err)
	}
}

// WantText fails the test if got differs from want.
func (l *Lab) WantText(what, got, want string) {
	l.T.Helper()
	if got != want {
		l.T.Errorf("%s: got %s, want %s", what, got, want)
	}
}

// NewRepository returns the URL of a repository with one file.
func (l *Lab) NewRepository(name, text string) string {
	l.T.Helper()
	dir := l.T.TempDir()
	if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
		l.T.Fatal(err)
	}
	repository, err := MakeRepository(l.T.Context(), dir, filepath.Join(l.T.TempDir(), "repository"))
	if err != nil {
		l.T.Fatal(err)
	}
	return repository
}

// Commit writes a file into a repository, and commits it.
func (l *Lab) Commit(repository, name, text string) {
	l.T.Helper()
	dir := strings.TrimPrefix(repository, "file://")
	if err := os.MkdirAll(filepath.Dir(filepath.Join(dir, name)), 0o755); err != nil {
		l.T.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644); err != nil {
		l.T.Fatal(err)
	}
	for _, args := range [][]string{{"add", "-A"}, {"-c", "user.name=example", "-c", "user.email=example@example.invalid", "commit", "-q", "-m", "next"}} {
		cmd := exec.CommandContext(l.T.Context(), "git", args...)
		cmd.Dir = dir
		if out, err := cmd.CombinedOutput(); err != nil {
			l.T.Fatalf("git %v: %v\n%s", args, err, out)
		}
	}
}

// AddProcessor adds a processor of the example module.
func (l *Lab) AddProcessor(name string, flags ...string) {
	l.T.Helper()
	l.CLI(append([]string{"add", "processor", "-n", name, "-g", l.Repository, "-m", Sample}, flags...)...)
}

// Spread returns the flag that puts a test's i-th processor in partition 1 or 2, in turn. Without it,
// all processors of a repository share a partition.
func Spread(i int) string { return fmt.Sprint("--partition=", 1+i%2) }

// AddSocket adds the socket PROCESSOR.FUNCTION, and returns its name.
func (l *Lab) AddSocket(processor, function string, flags ...string) string {
	l.T.Helper()
	name := processor + "." + function
	l.CLI(append([]string{"add", "socket", "-n", name, "-q", "q", "-pn", processor, "-t", function}, flags...)...)
	return name
}

// Get returns an object, which must exist.
func (l *Lab) Get(kind messages.Kind, name string) *messages.Object {
	l.T.Helper()
	r, err := l.Client.Get(l.T.Context(), kind, name)
	if err != nil {
		l.T.Fatalf("get %s: %v", name, err)
	}
	return r.GetObject()
}

// List returns up to 1,000 objects that match a filter.
func (l *Lab) List(kind messages.Kind, filter string) []*messages.Object {
	l.T.Helper()
	r, err := l.Client.List(l.T.Context(), &messages.ListRequest{Kind: kind, Filter: filter, Rows: 1000})
	if err != nil {
		l.T.Fatalf("list %v: %v", kind, err)
	}
	return r.GetObjects()
}

// AwaitProcessor waits until a processor has a status.
func (l *Lab) AwaitProcessor(name, status string) *messages.Object {
	l.T.Helper()
	ctx, cancel := context.WithTimeout(l.T.Context(), Soon)
	defer cancel()
	var o *messages.Object
	if err := Poll(ctx, "processor "+name+" to be "+status, func() bool {
		r, err := l.Client.Get(l.T.Context(), messages.Kind_KIND_PROCESSOR, name)
		if err != nil {
			l.T.Fatal(err)
		}
		o = r.GetObject()
		return o.GetStatus() == status
	}); err != nil {
		l.T.Fatalf("%v: it is %s: %s", err, o.GetStatus(), o.GetMessage())
	}
	return o
}
