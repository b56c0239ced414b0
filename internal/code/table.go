package code

import (
	"context"
	"errors"
	"io/fs"

	"github.com/go-git/go-git/v5/plumbing/object"

	"github.com/elasticcode/flow/internal/code/gitrepo"
	"github.com/elasticcode/flow/internal/code/module"
	tables "github.com/elasticcode/flow/internal/code/project"
	"github.com/elasticcode/flow/messages"
)

// Project returns the [tool.elasticcode] table that applies to a processor's code, or nil. If the
// processor names no code, it returns the table in the repository's root.
func (s *Source) Project(ctx context.Context, p *messages.Processor) (table *messages.Project, err error) {
	if _, builtin := messages.BuiltinOf(p.GetGitrepo()); builtin {
		return nil, nil
	}
	err = s.mirrorsFor(p).WithMirror(ctx, p.GetGitrepo(), func(m *gitrepo.Mirror) error {
		commit, err := m.Resolve(ctx, p)
		if err != nil {
			return err
		}
		if p.GetModule()+p.GetModulepath() != "" {
			read, err := s.cachedModule(m, commit, p)
			table = read.Table
			return err
		}
		tree, err := m.Tree(commit)
		if err == nil {
			table, err = tables.At(filesOf(tree), ".")
		}
		return err
	})
	return table, err
}

// findCode returns a processor's module, with the table that applies to it.
func findCode(tree *object.Tree, p *messages.Processor) (module.Module, error) {
	found, err := findModule(tree, p)
	if err == nil && found.Table == nil {
		found.Table, err = tables.Of(filesOf(tree), found.File, found.Language)
	}
	return found, err
}

// filesOf reads project files from a tree. One that is too large for a module counts as missing.
func filesOf(tree *object.Tree) tables.Reader {
	return func(file string) ([]byte, error) {
		if !gitrepo.IsFile(tree, file) {
			return nil, fs.ErrNotExist
		}
		text, err := gitrepo.ReadFile(tree, file)
		if errors.Is(err, messages.Exhausted) {
			return nil, fs.ErrNotExist
		}
		return text, err
	}
}
