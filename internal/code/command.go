package code

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/elasticcode/flow/messages"
)

const (
	buildLimit = 30 * time.Minute // the longest that one command of a build may take
	maxLines   = 20               // of a command's output, shown in its error
	maxKept    = 200              // of a command's output, in which its reason is looked for
	maxLine    = 500              // bytes of a line

	// maxUnmasked is how much of a line is searched for secrets, so that none is cut in half and then missed.
	maxUnmasked = maxLine + 4*messages.MaxSecret
)

// command is one step of a build.
type command struct {
	dir      string
	env      []string
	secrets  []string // more variables, which apart.command adds to env
	argv     []string
	name     string   // for people; empty: the program's
	lock     *os.File // of what it builds
	progress func(string)
	mask     func(string) string // hides secrets in its output; may be nil
}

// commandError is a step that failed, with the last that it said.
type commandError struct {
	argv []string
	err  error
	said []string
}

func (e *commandError) Error() string {
	text := fmt.Sprintf("%s: %v", filepath.Base(e.argv[0]), e.err)
	if said := slices.DeleteFunc(slices.Clone(e.said), aboutPip); len(said) > 0 {
		text += ":\n" + strings.Join(said[max(0, len(said)-maxLines):], "\n")
	}
	return text
}

// aboutPip finds the lines that pip puts around what a package's own build said (pip's exceptions.py): people look for the
// reason at the end, and it stands before them.
func aboutPip(line string) bool {
	line = strings.TrimSpace(line)
	for _, begin := range []string{
		"note: This error originates from a subprocess", "╰─> See above", "hint: See above", "note: This is an issue with the package",
		"[end of output]", "│ exit code:", "error: subprocess-exited-with-error", "error: metadata-generation-failed",
	} {
		if strings.HasPrefix(line, begin) {
			return true
		}
	}
	// "× Getting requirements to build wheel did not run successfully." is said before the output, and again behind it.
	return strings.HasPrefix(line, "× ") && strings.HasSuffix(line, "did not run successfully.")
}

func (e *commandError) Unwrap() error { return e.err }

// says tells whether the step's output holds one of the texts.
func (e *commandError) says(texts ...string) bool {
	all := strings.Join(e.said, "\n")
	for _, text := range texts {
		if strings.Contains(all, text) {
			return true
		}
	}
	return false
}

// run runs a step. When the context ends, so does all that the step started.
func (c command) run(ctx context.Context) error {
	ctx, cancel := context.WithTimeoutCause(ctx, buildLimit, fmt.Errorf("timed out after %v", buildLimit))
	defer cancel()
	cmd := exec.CommandContext(ctx, c.argv[0], c.argv[1:]...)
	ownGroup(cmd)
	underLock(cmd, c.lock)
	cmd.WaitDelay = 5 * time.Second // for what it started in the background and left holding its output
	cmd.Dir, cmd.Env = c.dir, c.env
	said := &lines{progress: c.progress, mask: c.mask}
	cmd.Stdout, cmd.Stderr = said, said
	err := runGroup(cmd)
	said.end()
	if err == nil {
		return nil
	}
	if ctx.Err() != nil {
		err = context.Cause(ctx)
	}
	return &commandError{argv: append([]string{cmp.Or(c.name, c.argv[0])}, c.argv[1:]...), err: err, said: said.last}
}

// lines cuts output into lines, passes them on and keeps the last.
type lines struct {
	progress func(string)
	mask     func(string) string

	mu      sync.Mutex
	partial []byte
	last    []string
}

func (l *lines) Write(b []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for rest := b; len(rest) > 0; {
		line, after, whole := bytes.Cut(rest, []byte("\n"))
		if room := maxUnmasked - len(l.partial); room > 0 {
			l.partial = append(l.partial, line[:min(len(line), room)]...)
		}
		if whole {
			l.add()
		}
		rest = after
	}
	return len(b), nil
}

func (l *lines) end() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.add()
}

func (l *lines) add() {
	text := string(l.partial)
	if l.mask != nil {
		text = l.mask(text)
	}
	text = strings.TrimRight(strings.ToValidUTF8(strings.Clone(text[:min(len(text), maxLine)]), "?"), " \r\t")
	l.partial = l.partial[:0]
	if text == "" {
		return
	}
	if l.last = append(l.last, text); len(l.last) > maxKept {
		l.last = l.last[1:]
	}
	l.progress(text)
}

// buildEnvironment is the node's own environment without the node's settings
// and without what would lead a build to another Python's packages. inherit says
// which of the rest it has; nil: all.
func buildEnvironment(inherit func(name string) bool, more ...string) []string {
	var env []string
	for _, v := range os.Environ() {
		name, _, _ := strings.Cut(v, "=")
		switch {
		case strings.HasPrefix(name, "FLOW_"), strings.HasPrefix(name, "PYTHON"):
		case slices.Contains([]string{"VIRTUAL_ENV", "PIP_TARGET", "PIP_USER", "PIP_PREFIX", "PIP_REQUIRE_VIRTUALENV", "GIT_DIR", "GIT_WORK_TREE", "GIT_INDEX_FILE", "GIT_OBJECT_DIRECTORY"}, name):
		case inherit != nil && !inherit(name):
		default:
			env = append(env, v)
		}
	}
	return append(env, more...)
}
