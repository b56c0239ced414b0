package code

import (
	"context"

	"github.com/elasticcode/flow/internal/code/build"
	"github.com/elasticcode/flow/internal/code/module"
	"github.com/elasticcode/flow/internal/code/nodejs"
	"github.com/elasticcode/flow/internal/code/python"
	"github.com/elasticcode/flow/internal/code/shell"
	"github.com/elasticcode/flow/messages"
)

// language is the part of a source that depends on the programming language. Repositories, commits
// and checkouts do not.
type language interface {
	// Functions parses a module's public functions and the processor's overrides, without running
	// them.
	Functions(ctx context.Context, p *messages.Processor, m module.Module, commit string, text []byte) ([]*messages.Function, error)
	// Prepare builds what a checkout needs to run, once, and records how to run it in the environment.
	Prepare(ctx context.Context, p *messages.Processor, c build.Checkout, progress func(string), e *messages.Environment) error
}

// languageOf returns a module's language, with an interpreter on this node that can parse it.
func (s *Source) languageOf(ctx context.Context, p *messages.Processor, m module.Module) (language, error) {
	switch m.Language {
	case messages.NodeJS:
		found, err := nodejs.FindInterpreter(ctx, &s.host, p)
		return nodejs.Language{Host: &s.host, Interpreter: found}, err
	case messages.Shell:
		return shell.Language{TempDir: s.host.Dir, FindPython: s.pythonInstaller().FindInterpreter}, nil
	}
	installer := s.pythonInstaller()
	found, err := installer.FindInterpreter(ctx, p)
	return python.Language{Installer: installer, Interpreter: found}, err
}

func (s *Source) pythonInstaller() *python.Installer {
	return &python.Installer{Host: &s.host, Toolchain: s.python}
}
