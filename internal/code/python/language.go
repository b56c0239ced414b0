package python

import (
	"context"
	"regexp"

	"github.com/elasticcode/flow/internal/code/build"
	"github.com/elasticcode/flow/internal/code/module"
	runner "github.com/elasticcode/flow/internal/worker/python"
	"github.com/elasticcode/flow/messages"
)

// Language parses and prepares modules with one Python interpreter.
type Language struct {
	Installer *Installer
	build.Interpreter

	// inImage replaces runScript for an image's interpreter. It is nil for the node's own.
	inImage func(ctx context.Context, program string, input []byte) ([]byte, error)
}

// Functions returns a module's public functions with the processor's overrides, without running them.
func (l Language) Functions(ctx context.Context, p *messages.Processor, m module.Module, commit string, text []byte) ([]*messages.Function, error) {
	functions, err := l.readFunctions(ctx, m, commit, text)
	if err != nil {
		return nil, err
	}
	return module.ApplyOverrides(m, functions, p.GetOverrides(), "Python "+l.Version, func(text []byte) ([]*messages.Function, string, error) {
		return l.parseFunctions(ctx, m, text)
	})
}

// readFunctions reads a module's syntax tree with the Python that will run it.
func (l Language) readFunctions(ctx context.Context, m module.Module, commit string, text []byte) ([]*messages.Function, error) {
	functions, reason, err := l.parseFunctions(ctx, m, text)
	if err != nil {
		return nil, err
	}
	return module.CheckParsed(m, commit, "Python "+l.Version, functions, reason)
}

// parseFunctions gives the public functions of a text, or why it is no Python.
func (l Language) parseFunctions(ctx context.Context, m module.Module, text []byte) (functions []*messages.Function, reason string, err error) {
	return module.DecodeFunctions(m, func() ([]byte, error) {
		return l.Installer.Parse(l.Interpreter, text, nil, func() ([]byte, error) {
			if l.inImage != nil {
				return l.inImage(ctx, runner.Parser, text)
			}
			return runScript(ctx, l.Interpreter, runner.Parser, text)
		})
	})
}

// takesSelf matches the source code of a Python method.
var takesSelf = regexp.MustCompile(`(?m)^(async\s+)?def\s+\w+\(\s*self\b`)

// ParseOverride returns the functions in an override of an app, or the reason why it cannot be parsed.
func (l Language) ParseOverride(ctx context.Context, m module.Module, text string) ([]*messages.Function, string, error) {
	if takesSelf.MatchString(text) {
		text = module.InActor("Actor", text)
	}
	return l.parseFunctions(ctx, m, []byte(text))
}

// Prepare installs a checkout's packages, runs its build command, and records in e how to run it.
func (l Language) Prepare(ctx context.Context, p *messages.Processor, c build.Checkout, progress func(string), e *messages.Environment) error {
	made, err := l.Installer.environment(ctx, p, l.Interpreter, c, progress)
	if err != nil {
		return err
	}
	e.Notes = append(e.Notes, made.notes...)
	e.Notes = append(e.Notes, l.ignoredTasks(ctx, p, c)...)
	e.Notes = append(e.Notes, l.IgnoredSettings(p, c)...)
	if p.GetBuild() != "" {
		if c.Dir, err = made.builtCheckout(c); err != nil {
			return build.Failure(c, err)
		}
		e.Dir = c.Dir
	}
	e.Env = made.variables(c)
	e.Interpreter, e.Paths, e.ModulePath, e.Overrides = made.interpreter(), made.paths(c), c.Module.FileToLoad(), p.GetOverrides()
	return nil
}

// PrepareInPlace records in e how to run the developer's files in e.Dir. c is their commit.
func (l Language) PrepareInPlace(ctx context.Context, p *messages.Processor, c build.Checkout, e *messages.Environment) {
	e.Notes = append(e.Notes, l.ignoredTasks(ctx, p, c)...)
	c.Dir = e.Dir
	e.Interpreter, e.Paths, e.ModulePath = l.Path, SearchPath(c), c.Module.FileToLoad()
}
