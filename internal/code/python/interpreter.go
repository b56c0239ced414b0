package python

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/elasticcode/flow/internal/code/build"
	"github.com/elasticcode/flow/internal/conc/timeout"
	"github.com/elasticcode/flow/messages"
)

const (
	oldestMajor = 3
	oldestMinor = 8
)

const probe = `
import json, sys, sysconfig
json.dump({"path": sys.executable, "version": "%d.%d.%d" % sys.version_info[:3], "platform": sysconfig.get_platform(),
           "major": sys.version_info[0], "minor": sys.version_info[1]}, sys.stdout)
`

// FindInterpreter finds the Python that a processor asks for, or the node's.
func (s *Installer) FindInterpreter(ctx context.Context, p *messages.Processor) (build.Interpreter, error) {
	asked := p.GetPython()
	if asked == "" {
		asked = s.DefaultInterpreter
	}
	path, err := exec.LookPath(asked)
	if err == nil {
		path, err = filepath.Abs(path)
	}
	if err != nil {
		return build.Interpreter{}, messages.Errorf(messages.NotFound, "find Python", asked, "program not found on this node").
			WithHint("install it, or choose another interpreter")
	}
	found, err := s.InterpreterAt(path, func() (build.Interpreter, error) {
		found := build.Interpreter{Path: path}
		out, err := runScript(ctx, found, probe, nil)
		if err == nil {
			err = json.Unmarshal(out, &found)
		}
		return found, err
	})
	if err != nil {
		return build.Interpreter{}, messages.Errorf(messages.Unavailable, "find Python", asked, "%v", err)
	}
	if found.Major != oldestMajor || found.Minor < oldestMinor {
		return build.Interpreter{}, messages.Errorf(messages.Invalid, "find Python", asked, "Python %s is too old; %d.%d or later is required", found.Version, oldestMajor, oldestMinor)
	}
	return found, nil
}

// LocalInterpreter does not resolve the interpreter's links, because they identify a virtual environment.
func LocalInterpreter(p *messages.Processor) (string, error) {
	name := p.GetPython()
	if name == "" {
		name = "python3"
	}
	found, err := exec.LookPath(name)
	if err != nil {
		return "", messages.Errorf(messages.NotFound, "find Python", name, "%v", err).WithHint("choose an interpreter with --python")
	}
	return filepath.Abs(found)
}

// runScript runs a program of ours, isolated from the user's settings and
// packages, and gives what it writes.
func runScript(ctx context.Context, i build.Interpreter, program string, input []byte) ([]byte, error) {
	ctx, cancel := timeout.After(ctx, build.ScriptTimeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, i.Path, "-I", "-S", "-c", program)
	build.SetProcessGroup(cmd)
	var out, complaint bytes.Buffer
	cmd.Stdin, cmd.Stdout, cmd.Stderr = bytes.NewReader(input), &out, &complaint
	if err := build.RunGroup(cmd); err != nil {
		if ctx.Err() != nil {
			return nil, fmt.Errorf("%s: %w", i.Path, context.Cause(ctx))
		}
		lines := strings.Split(strings.TrimSpace(complaint.String()), "\n")
		return nil, fmt.Errorf("%s: %w: %s", i.Path, err, lines[len(lines)-1])
	}
	return out.Bytes(), nil
}
