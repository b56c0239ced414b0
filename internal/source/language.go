package source

import (
	"context"

	"github.com/elasticcode/flow/messages"
)

// language is what differs between the languages that functions are written in. Repositories, commits
// and checkouts are the same for all.
type language interface {
	// functions reads the public functions of a module's text, with those that the processor puts in their
	// place. It runs none of them.
	functions(ctx context.Context, p *messages.Processor, m module, commit string, text []byte) ([]*messages.Function, error)
	// prepare makes what a checkout needs to run, once, and adds to the environment how it runs.
	prepare(ctx context.Context, p *messages.Processor, c checkout, progress func(string), e *messages.Environment) error
}

// languageOf gives the language of a module, with a program of this node that reads it.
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

// python is code for one Python of this node.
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
	e.Interpreter, e.Paths, e.ModulePath, e.Overrides = made.interpreter(), made.paths(c), c.module.byFile(), p.GetOverrides()
	return nil
}
