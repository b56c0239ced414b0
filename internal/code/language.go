package code

import (
	"context"

	"github.com/elasticcode/flow/messages"
)

// language is the part of a source that depends on the programming language. Repositories, commits
// and checkouts do not.
type language interface {
	// functions parses a module's public functions and the processor's overrides, without running
	// them.
	functions(ctx context.Context, p *messages.Processor, m module, commit string, text []byte) ([]*messages.Function, error)
	// prepare builds what a checkout needs to run, once, and records how to run it in the environment.
	prepare(ctx context.Context, p *messages.Processor, c checkout, progress func(string), e *messages.Environment) error
}

// languageOf returns a module's language, with an interpreter on this node that can parse it.
func (s *Source) languageOf(ctx context.Context, p *messages.Processor, m module) (language, error) {
	switch m.language {
	case messages.NodeJS:
		found, err := s.nodejs(ctx, p)
		return nodejs{s, found}, err
	case messages.Shell:
		return shell{s}, nil
	}
	found, err := s.interpreter(ctx, p)
	return python{s, found}, err
}

// python implements language for one Python interpreter.
type python struct {
	source *Source
	interpreter
}

func (l python) functions(ctx context.Context, p *messages.Processor, m module, commit string, text []byte) ([]*messages.Function, error) {
	functions, err := l.readFunctions(ctx, m, commit, text)
	if err != nil {
		return nil, err
	}
	return override(m, functions, p.GetOverrides(), "Python "+l.Version, func(text []byte) ([]*messages.Function, string, error) {
		return l.parseFunctions(ctx, m, text)
	})
}

func (l python) prepare(ctx context.Context, p *messages.Processor, c checkout, progress func(string), e *messages.Environment) error {
	made, err := l.source.environment(ctx, p, l.interpreter, c, progress)
	if err != nil {
		return err
	}
	e.Notes = append(e.Notes, made.notes...)
	e.Notes = append(e.Notes, l.ignoredTasks(ctx, p, c)...)
	e.Notes = append(e.Notes, l.ignoredSettings(p, c)...)
	if p.GetBuild() != "" {
		if c.dir, err = made.builtCheckout(c); err != nil {
			return buildFailure(c, err)
		}
		e.Dir = c.dir
	}
	e.Env = made.variables(c)
	e.Interpreter, e.Paths, e.ModulePath, e.Overrides = made.interpreter(), made.paths(c), c.module.byFile(), p.GetOverrides()
	return nil
}
