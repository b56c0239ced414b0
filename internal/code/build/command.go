package build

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

	"github.com/elasticcode/flow/internal/code/redact"
	"github.com/elasticcode/flow/internal/worker/container"
	"github.com/elasticcode/flow/messages"
)

const (
	Timeout       = 30 * time.Minute // the longest that one command of a build may take
	MaxErrorLines = 20               // of a command's output, shown in its error
	MaxKeptLines  = 200              // of a command's output, in which its reason is looked for
	maxLine       = 500              // bytes of a line

	// maxUnmasked is how much of a line is searched for secrets, so that none is cut in half and then missed.
	maxUnmasked = maxLine + 4*messages.MaxSecret
)

// Command is one step of a build.
type Command struct {
	Dir      string
	Env      []string
	Secrets  []string // more variables, which Isolation.Command adds to env
	Argv     []string
	Input    string   // its standard input
	Name     string   // for people; empty: the program's
	Lock     *os.File // of what it builds
	Progress func(string)
	Mask     func(string) string // hides secrets in its output; may be nil
}

// CommandError is a step that failed, with the last that it said.
type CommandError struct {
	argv []string
	err  error
	said []string
}

func (e *CommandError) Error() string {
	text := fmt.Sprintf("%s: %v", filepath.Base(e.argv[0]), e.err)
	if said := slices.DeleteFunc(slices.Clone(e.said), func(line string) bool { return aboutPip(line) || container.IsHelp(line) }); len(said) > 0 {
		text += ":\n" + strings.Join(said[max(0, len(said)-MaxErrorLines):], "\n")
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

func (e *CommandError) Unwrap() error { return e.err }

// OutputContains tells whether the step's output holds one of the texts.
func (e *CommandError) OutputContains(texts ...string) bool {
	all := strings.Join(e.said, "\n")
	for _, text := range texts {
		if strings.Contains(all, text) {
			return true
		}
	}
	return false
}

// Run runs a step. When the context ends, so does all that the step started.
func (c Command) Run(ctx context.Context) error {
	ctx, cancel := context.WithTimeoutCause(ctx, Timeout, fmt.Errorf("timed out after %v", Timeout))
	defer cancel()
	cmd := exec.CommandContext(ctx, c.Argv[0], c.Argv[1:]...)
	SetProcessGroup(cmd)
	InheritLock(cmd, c.Lock)
	cmd.WaitDelay = 5 * time.Second // for what it started in the background and left holding its output
	cmd.Dir, cmd.Env = c.Dir, c.Env
	if c.Input != "" {
		cmd.Stdin = strings.NewReader(c.Input)
	}
	said := &lines{progress: c.Progress, mask: c.Mask}
	cmd.Stdout, cmd.Stderr = said, said
	err := RunGroup(cmd)
	said.end()
	if err == nil {
		return nil
	}
	if ctx.Err() != nil {
		err = context.Cause(ctx)
	}
	return &CommandError{argv: append([]string{cmp.Or(c.Name, c.Argv[0])}, c.Argv[1:]...), err: err, said: said.last}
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
	text = redact.URLs(text) // pnpm prints a registry's password
	text = strings.TrimRight(strings.ToValidUTF8(strings.Clone(text[:min(len(text), maxLine)]), "?"), " \r\t")
	l.partial = l.partial[:0]
	if text == "" {
		return
	}
	if l.last = append(l.last, text); len(l.last) > MaxKeptLines {
		l.last = l.last[1:]
	}
	l.progress(text)
}

// Environ is the node's own environment without the node's settings
// and without what would lead a build to another Python's packages. inherit says
// which of the rest it has; nil: all.
func Environ(inherit func(name string) bool, more ...string) []string {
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
