package root

import (
	"archive/tar"
	"compress/gzip"
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"connectrpc.com/connect"

	"github.com/elasticcode/flow/cmd/flowcli/commands/doctor"
	"github.com/elasticcode/flow/messages"
)

// writeBundle returns the path of a new bundle, and its files by name.
func writeBundle(t *testing.T, s *shell) (string, map[string]string) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "ill.tar.gz")
	if r := s.run("doctor", "--bundle", path); r.code != 0 || r.out != path+"\n" {
		t.Fatalf("%+v", r)
	}
	file, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	packed, err := gzip.NewReader(file)
	if err != nil {
		t.Fatal(err)
	}
	parts := map[string]string{}
	for archive := tar.NewReader(packed); ; {
		part, err := archive.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			t.Fatal(err)
		}
		text, err := io.ReadAll(archive)
		if err != nil {
			t.Fatal(err)
		}
		parts[filepath.Base(part.Name)] = string(text)
	}
	return path, parts
}

const private = "customer-4711"

func (f *fake) SummarizeDead(context.Context, *connect.Request[messages.SummarizeDeadRequest]) (*connect.Response[messages.DeadSummary], error) {
	return connect.NewResponse(&messages.DeadSummary{Total: 1, Groups: []*messages.DeadGroup{{Count: 1, Type: "KeyError", Message: private}}}), nil
}

func TestABundleHasNoUserData(t *testing.T) {
	f := processorIn(1)
	f.objects = append(f.objects, &messages.Object{Id: "s", Name: "nightly", Kind: messages.Kind_KIND_SOCKET, Spec: &messages.Object_Socket{
		Socket: &messages.Socket{Cron: "0 3 * * *", ScheduleData: `["` + private + `"]`}}})
	for _, o := range f.objects {
		if p := o.GetProcessor(); p != nil {
			p.Requirements, p.ContainerCommand, p.Description, p.Overrides = private, private, private, []*messages.Override{{Function: "f", Code: private}}
			p.Serving = &messages.Code{Requirements: private}
		}
	}
	_, parts := writeBundle(t, newShell(t, f))
	for name, text := range parts {
		if strings.Contains(text, private) {
			t.Errorf("%s has user data: %s", name, text)
		}
	}
	if !strings.Contains(parts["ls-sockets.json"], "0 3 * * *") || !strings.Contains(parts["ls-dead-summary.json"], "KeyError") {
		t.Errorf("sockets: %s\ndead letters: %s", parts["ls-sockets.json"], parts["ls-dead-summary.json"])
	}
}

func TestBundleContainsNetworkStatus(t *testing.T) {
	s := newShell(t, processorIn(1))
	path, parts := writeBundle(t, s)
	if len(parts) != len(doctor.BundledCommands) || !strings.Contains(parts["ls-processors.json"], `"name": "proc1"`) {
		t.Errorf("it has %d parts, and of processors %s", len(parts), parts["ls-processors.json"])
	}
	for name, text := range parts {
		if strings.Contains(text, "no such") || strings.Contains(text, "--help") {
			t.Errorf("%s is no answer: %s", name, text)
		}
	}
	if r := s.run("doctor", "--bundle", path); r.code == 0 {
		t.Error("a file that was there is written over")
	}
}
