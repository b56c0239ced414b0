package code

import (
	"context"
	"errors"
	"io/fs"

	"github.com/go-git/go-git/v5/plumbing/object"

	tables "github.com/elasticcode/flow/internal/code/project"
	"github.com/elasticcode/flow/messages"
)

// Project returns the [tool.elasticcode] table that applies to a processor's code, or nil. If the
// processor names no code, it returns the table in the repository's root.
func (s *Source) Project(ctx context.Context, p *messages.Processor) (table *messages.Project, err error) {
	if _, builtin := messages.BuiltinOf(p.GetGitrepo()); builtin {
		return nil, nil
	}
	if p.GetApart() {
		s = s.limit()
	}
	err = s.withMirror(ctx, p.GetGitrepo(), func(m *mirror) error {
		commit, err := m.resolve(ctx, p)
		if err != nil {
			return err
		}
		if p.GetModule()+p.GetModulepath() != "" {
			read, err := s.cachedModule(m, commit, p)
			table = read.table
			return err
		}
		tree, err := m.tree(commit)
		if err == nil {
			table, err = tables.At(filesOf(tree), ".")
		}
		return err
	})
	return table, err
}

// findCode returns a processor's module, with the table that applies to it.
func findCode(tree *object.Tree, p *messages.Processor) (module, error) {
	found, err := findModule(tree, p)
	if err == nil && found.table == nil {
		found.table, err = tables.Of(filesOf(tree), found.file, found.language)
	}
	return found, err
}

// filesOf reads project files from a tree. One that is too large for a module counts as missing.
func filesOf(tree *object.Tree) tables.Reader {
	return func(file string) ([]byte, error) {
		if !isFile(tree, file) {
			return nil, fs.ErrNotExist
		}
		text, err := readFile(tree, file)
		if errors.Is(err, messages.Exhausted) {
			return nil, fs.ErrNotExist
		}
		return text, err
	}
}
