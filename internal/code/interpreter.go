package code

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/elasticcode/flow/messages"
)

// interpreter is a Python or a Node.js on this machine.
type interpreter struct {
	Path     string `json:"path"` // absolute
	Version  string `json:"version"`
	Platform string `json:"platform"`
	Major    int    `json:"major"`
	Minor    int    `json:"minor"`
}

const (
	oldestMajor = 3
	oldestMinor = 8
)

const probe = `
import json, sys, sysconfig
json.dump({"path": sys.executable, "version": "%d.%d.%d" % sys.version_info[:3], "platform": sysconfig.get_platform(),
           "major": sys.version_info[0], "minor": sys.version_info[1]}, sys.stdout)
`

// interpreters remembers what each program that was asked for turned out to be.
type interpreters struct {
	mu    sync.Mutex
	known map[string]known
}

// known is an interpreter, and the file that it was: an upgrade of the system
// puts another one there, or lets its name lead to another.
type known struct {
	interpreter
	file os.FileInfo
}

// maxInterpreters is the most that are remembered; past it, all are asked anew.
const maxInterpreters = 100

func newInterpreters() *interpreters { return &interpreters{known: map[string]known{}} }

// interpreter finds the Python that a processor asks for, or the node's.
func (s *Source) interpreter(ctx context.Context, p *messages.Processor) (interpreter, error) {
	asked := p.GetPython()
	if asked == "" {
		asked = s.config.Python
	}
	path, err := exec.LookPath(asked)
	if err == nil {
		path, err = filepath.Abs(path)
	}
	if err != nil {
		return interpreter{}, messages.Errorf(messages.NotFound, "find Python", asked, "program not found on this node").
			WithHint("install it, or choose another interpreter")
	}
	found, err := s.interpreters.at(path, func() (interpreter, error) {
		found := interpreter{Path: path}
		out, err := found.script(ctx, probe, nil)
		if err == nil {
			err = json.Unmarshal(out, &found)
		}
		return found, err
	})
	if err != nil {
		return interpreter{}, messages.Errorf(messages.Unavailable, "find Python", asked, "%v", err)
	}
	if found.Major != oldestMajor || found.Minor < oldestMinor {
		return interpreter{}, messages.Errorf(messages.Invalid, "find Python", asked, "Python %s is too old; %d.%d or later is required", found.Version, oldestMajor, oldestMinor)
	}
	return found, nil
}

// at gives the interpreter at a path, which is asked when it is not known, or was replaced.
func (i *interpreters) at(path string, ask func() (interpreter, error)) (interpreter, error) {
	i.mu.Lock()
	defer i.mu.Unlock()
	file, err := os.Stat(path)
	if err != nil {
		return interpreter{}, err
	}
	if k, ok := i.known[path]; ok && os.SameFile(k.file, file) && k.file.ModTime().Equal(file.ModTime()) && k.file.Size() == file.Size() {
		return k.interpreter, nil
	}
	found, err := ask()
	if err != nil {
		return interpreter{}, err
	}
	if len(i.known) >= maxInterpreters {
		clear(i.known)
	}
	i.known[path] = known{found, file}
	return found, nil
}

// scriptLimit is how long one of our own scripts may take: they read, and wait for nothing.
const scriptLimit = time.Minute

// script runs a program of ours, isolated from the user's settings and
// packages, and gives what it writes.
func (i interpreter) script(ctx context.Context, program string, input []byte) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, scriptLimit)
	defer cancel()
	cmd := exec.CommandContext(ctx, i.Path, "-I", "-S", "-c", program)
	ownGroup(cmd)
	var out, complaint bytes.Buffer
	cmd.Stdin, cmd.Stdout, cmd.Stderr = bytes.NewReader(input), &out, &complaint
	if err := runGroup(cmd); err != nil {
		if ctx.Err() != nil {
			return nil, context.Cause(ctx)
		}
		lines := strings.Split(strings.TrimSpace(complaint.String()), "\n")
		return nil, fmt.Errorf("%s: %w: %s", i.Path, err, lines[len(lines)-1])
	}
	return out.Bytes(), nil
}
