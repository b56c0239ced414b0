package code

import (
	"encoding/json"
	"net"
	"net/url"
	"os"
	"path/filepath"

	"github.com/elasticcode/flow/internal/code/gitrepo"
	"github.com/elasticcode/flow/messages"
)

// DebugFile is the file in which `flowcli dev --debug` stores its messages.DebugSession as JSON. It is
// in the folder of dev's private repository, and belongs to no commit.
const DebugFile = "debug.json"

// WithoutDebugging returns a Source whose code joins no debug session, and uses no working directory.
func (s *Source) WithoutDebugging() *Source {
	other := *s
	other.noDebugging = true
	return &other
}

// debugSession returns the running session for a processor's commit, or nil. Isolated code has none,
// because it must not reach the developer's files.
func (s *Source) debugSession(p *messages.Processor, commit string) *messages.DebugSession {
	store, err := url.Parse(p.GetGitrepo())
	if err != nil || !gitrepo.IsDevelopment(p.GetGitrepo()) || s.noDebugging || p.GetApart() || p.GetUseContainer() || p.GetUpload() != "" {
		return nil
	}
	session := new(messages.DebugSession)
	if text, err := os.ReadFile(filepath.Join(store.Path, DebugFile)); err != nil || json.Unmarshal(text, session) != nil {
		return nil
	}
	conn, err := net.Dial("unix", session.Socket)
	if err != nil {
		return nil // dev was killed
	}
	conn.Close()
	if session.Commit != commit {
		session.Dir = ""
	}
	return session
}
