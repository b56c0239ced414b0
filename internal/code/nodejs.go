package code

import (
	"bytes"
	"context"
	_ "embed"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strconv"
	"strings"

	"github.com/elasticcode/flow/messages"
)

// nodejs implements language for one Node.js installation.
type nodejs struct {
	source *Source
	interpreter
}

const oldestNodeJS = 18

// nodejs finds the Node.js that a processor requests, or the first in PATH. It verifies the
// program, because this project's node binary has the same name.
func (s *Source) nodejs(ctx context.Context, p *messages.Processor) (interpreter, error) {
	var programs []string
	if asked := p.GetPython(); asked != "" {
		programs = []string{asked}
	} else {
		for _, dir := range filepath.SplitList(os.Getenv("PATH")) {
			programs = append(programs, filepath.Join(dir, "node"), filepath.Join(dir, "nodejs"))
		}
	}
	for _, program := range programs {
		path, err := exec.LookPath(program)
		if err != nil {
			continue
		}
		found, err := s.interpreters.at(path, func() (interpreter, error) { return probeNodeJS(ctx, path) })
		if err != nil {
			continue
		}
		if found.Major < oldestNodeJS {
			return interpreter{}, messages.Errorf(messages.Invalid, "find Node.js", path, "Node.js %s is too old; %d or later is required", found.Version, oldestNodeJS)
		}
		return found, nil
	}
	if asked := p.GetPython(); asked != "" {
		return interpreter{}, messages.Errorf(messages.NotFound, "find Node.js", asked, "program not found on this node").WithHint("install it, or choose another interpreter")
	}
	return interpreter{}, messages.Errorf(messages.NotFound, "find Node.js", "node", "Node.js was not found in PATH on this machine").WithHint("install Node.js on every machine in the network")
}

var nodeVersion = regexp.MustCompile(`^v((\d+)\.(\d+)\.\d+\S*)\s*$`)

func probeNodeJS(ctx context.Context, path string) (interpreter, error) {
	ctx, cancel := context.WithTimeout(ctx, scriptLimit)
	defer cancel()
	out, err := exec.CommandContext(ctx, path, "--version").Output()
	if err != nil {
		return interpreter{}, fmt.Errorf("%s --version: %w", path, err)
	}
	version := nodeVersion.FindSubmatch(out)
	if version == nil {
		return interpreter{}, fmt.Errorf("%s is not Node.js", path)
	}
	found := interpreter{Path: path, Version: string(version[1]), Platform: runtime.GOOS + "-" + runtime.GOARCH}
	found.Major, _ = strconv.Atoi(string(version[2]))
	found.Minor, _ = strconv.Atoi(string(version[3]))
	return found, nil
}

//go:embed nodejs/functions.cjs
var nodeFunctionsScript string

//go:embed nodejs/babel/parser.js
var babelParser string

//go:embed nodejs/awaits.cjs
var nodeAwaitsScript string

func (l nodejs) checkVersion(m module) error {
	if isTypeScript(m.file) && !l.hasLoaderHooks() {
		return messages.Errorf(messages.Invalid, "read module", m.name, "Node.js %s cannot run TypeScript; 20.6 or later is required", l.Version).
			WithHint("upgrade Node.js on each node, or commit the compiled output of %s", m.file)
	}
	return nil
}

func (l nodejs) functions(ctx context.Context, p *messages.Processor, m module, commit string, text []byte) ([]*messages.Function, error) {
	if err := l.checkVersion(m); err != nil {
		return nil, err
	}
	functions, report, reason, err := l.readModule(ctx, m, text, "exported")
	if err == nil {
		_, err = refuseOrWarn(m, report.IgnoredTags) // prepare reports the warnings
	}
	if err != nil {
		return nil, err
	}
	by := "Node.js " + l.Version
	if functions, err = readable(m, commit, by, functions, reason); err != nil {
		return nil, err
	}
	return override(m, functions, p.GetOverrides(), by, func(text []byte) ([]*messages.Function, string, error) {
		return parsedFunctions(m, func() ([]byte, error) { return l.read(ctx, text, m.file, "defined", fmt.Sprint(m.table.GetEdition())) })
	})
}

// read parses source code with Babel's parser.
func (l nodejs) read(ctx context.Context, text []byte, arguments ...string) ([]byte, error) {
	return l.source.parse(l.interpreter, text, arguments, func() ([]byte, error) { return l.runParser(ctx, text, arguments) })
}

func (l nodejs) runParser(ctx context.Context, text []byte, arguments []string) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, scriptLimit)
	defer cancel()
	cmd := exec.CommandContext(ctx, l.Path, append([]string{"--no-warnings", "-e", nodeFunctionsScript, "--"}, arguments...)...)
	ownGroup(cmd)
	cmd.Env = buildEnvironment(l.source.config.Inherit)
	var out, complaint bytes.Buffer
	cmd.Stdin = io.MultiReader(strings.NewReader(babelParser), strings.NewReader("\x00"+nodeAwaitsScript+"\x00"), bytes.NewReader(text))
	cmd.Stdout, cmd.Stderr = &out, &complaint
	if err := runGroup(cmd); err != nil {
		return nil, fmt.Errorf("%s: %w: %.500s", l.Path, err, strings.TrimSpace(complaint.String()))
	}
	return out.Bytes(), nil
}

func (l nodejs) prepare(ctx context.Context, p *messages.Processor, c checkout, progress func(string), e *messages.Environment) error {
	file := filepath.Join(c.dir, filepath.FromSlash(c.module.file))
	text, err := os.ReadFile(file)
	if err != nil {
		return messages.Errorf(messages.Unavailable, "read module", c.module.name, "%v", err)
	}
	if p.GetApp() == "" {
		if err = l.noteIgnoredTags(ctx, c.module, text, e); err == nil {
			e.Functions, err = l.functions(ctx, p, c.module, c.commit, text)
		}
	} else if err = l.checkVersion(c.module); err == nil {
		err = l.readApp(ctx, p, c, e)
	}
	if err != nil {
		return err
	}
	e.Notes = append(e.Notes, l.ignoredSettings(p, c)...)
	e.Interpreter, e.ModulePath, e.Overrides = l.Path, c.module.file, p.GetOverrides()
	if err := l.source.installNodeProject(ctx, l.interpreter, c, p.GetBuild(), progress, e); err != nil || !isTypeScript(c.module.file) {
		return err
	}
	return l.provideTsx(ctx, c, progress, e)
}
