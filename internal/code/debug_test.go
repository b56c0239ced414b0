package code

import (
	"encoding/json"
	"errors"
	"net"
	"os"
	"path/filepath"
	"testing"

	"github.com/elasticcode/flow/messages"
)

func TestOnlyTrustedCodeJoinsARunningDebugSession(t *testing.T) {
	root := t.TempDir()
	t.Chdir(root) // the absolute path can be too long for a socket
	listener, err := net.Listen("unix", "socket")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	store, session := filepath.Join(root, "elasticflow/dev/1"), messages.DebugSession{Socket: "socket", Commit: "new", Dir: "/shop"}
	text, _ := json.Marshal(session)
	if err := errors.Join(os.MkdirAll(store, 0o700), os.WriteFile(filepath.Join(store, DebugFile), text, 0o600), os.WriteFile(DebugFile, text, 0o600)); err != nil {
		t.Fatal(err)
	}
	s, p := new(Source), &messages.Processor{Gitrepo: "file://" + store}
	if got := s.debugSession(p, "new"); got == nil || *got != session {
		t.Errorf("the latest save got %v", got)
	}
	if got := s.debugSession(p, "old"); got == nil || got.Dir != "" {
		t.Errorf("an earlier save got %v", got)
	}
	for _, other := range []*messages.Processor{{Gitrepo: "file://" + root}, {Gitrepo: p.Gitrepo, Apart: true}, {Gitrepo: p.Gitrepo, UseContainer: true}} {
		if s.debugSession(other, "new") != nil {
			t.Errorf("%v has a session", other)
		}
	}
	if s.WithoutDebugging().debugSession(p, "new") != nil {
		t.Error("isolated code has a session")
	}
	if listener.Close(); s.debugSession(p, "new") != nil {
		t.Error("the session has outlived dev")
	}
}
