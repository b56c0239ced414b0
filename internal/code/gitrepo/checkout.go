package gitrepo

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path"
	"path/filepath"
	"strings"

	"github.com/go-git/go-git/v5/plumbing/filemode"
	"github.com/go-git/go-git/v5/plumbing/object"

	"github.com/elasticcode/flow/internal/code/build"
	"github.com/elasticcode/flow/internal/code/diskcache"
	"github.com/elasticcode/flow/internal/code/module"
	"github.com/elasticcode/flow/internal/state/commitlevel"
	"github.com/elasticcode/flow/messages"
)

// ModuleFinder finds a processor's module in a commit. An error prevents the checkout.
type ModuleFinder func(*object.Tree, *messages.Processor) (module.Module, error)

// Checkout gives a processor's commit on disk, and where its module is there.
func (s *Mirrors) Checkout(ctx context.Context, p *messages.Processor, find ModuleFinder, progress func(string)) (build.Checkout, error) {
	c, err := s.checkoutFrom(ctx, p.GetGitrepo(), p, find, progress)
	plain := plainAddress(p.GetGitrepo())
	if err == nil || p.GetResolvedCommit() == "" || s.upload != "" || plain == p.GetGitrepo() {
		return c, err
	}
	// The commit may have been found when # and what follows was left out of
	// addresses. Its hash says that it is the same code, wherever it comes from.
	if c, plainErr := s.checkoutFrom(ctx, plain, p, find, progress); plainErr == nil {
		return c, nil
	}
	return c, err
}

func (s *Mirrors) checkoutFrom(ctx context.Context, repository string, p *messages.Processor, find ModuleFinder, progress func(string)) (build.Checkout, error) {
	want := &messages.Processor{Commit: messages.RepositoryCommit(p.GetResolvedCommit())}
	if want.Commit == "" {
		want = &messages.Processor{Commit: p.GetCommit(), Gittag: p.GetGittag(), Branch: p.GetBranch()}
	}
	var found module.Module
	c, err := s.checkOutCommit(ctx, repository, want, 0, progress, func(tree *object.Tree) (err error) {
		found, err = find(tree, p)
		return err
	})
	c.Module, c.SkipsForeignSources = found, commitlevel.SkipsForeignSources(p)
	c.NeedsCurrentLock = commitlevel.IsStrict(p) && !IsDevelopment(repository)
	return c, err
}

// checkOutCommit makes a commit's files be there, with its submodules, which lie depth
// deep in each other. look is shown the commit first, and may refuse it.
func (s *Mirrors) checkOutCommit(ctx context.Context, repository string, want *messages.Processor, depth int, progress func(string), look func(*object.Tree) error) (c build.Checkout, err error) {
	var parts []submodule
	var from Address
	lacks := func(line string) {
		c.Notes = append(c.Notes, line)
		progress(line)
		s.cache.Logger.Warn("checkout is incomplete", "repository", from.shown, "commit", c.Commit, "reason", line)
	}
	seen, there := false, false
	try := func(m *Mirror) error {
		progress("reading " + m.address.shown)
		if from, c.Key = m.address, m.address.key(); m.git != "" {
			c.Mirror = m.dir
		}
		if c.Commit, err = m.Resolve(ctx, want); err != nil {
			return err
		}
		tree, err := m.Tree(c.Commit)
		if err != nil {
			return err
		}
		if err := look(tree); err != nil {
			return err
		}
		c.Dir = filepath.Join(s.cache.Dir, "checkouts", c.Key, c.Commit)
		_, err = os.Stat(c.Dir)
		exists := err == nil
		if exists && depth == 0 && !IsDevelopment(repository) {
			if exists, err = s.checkFiles(tree, &c, progress); err != nil {
				return err
			}
		}
		if there = exists && readNotes(c.Dir) == nil; there {
			return s.cache.MarkUsed(c.Dir)
		}
		if !seen {
			seen = true
			if parts, err = submodules(tree); err != nil || len(parts) > 0 {
				return err
			}
		}
		there = true
		if exists { // what it lacked may be there now
			err = complete(ctx, from, c.Dir, parts, lacks)
		} else {
			progress(fmt.Sprintf("checking out commit %.10s", c.Commit))
			err = publish(ctx, from, tree, c.Dir, parts, lacks)
		}
		return errors.Join(err, writeNotes(c.Dir, c.Notes), s.cache.MarkUsed(c.Dir))
	}
	open := s.withCommit
	if depth > 0 {
		open = s.WithMirror
	}
	if err := open(ctx, repository, try); err != nil || there {
		return c, err
	}
	// A submodule may be of this very repository: its lock is not held meanwhile.
	s.checkOutSubmodules(ctx, from, parts, depth, progress, lacks)
	want = &messages.Processor{Commit: c.Commit}
	return c, s.WithMirror(ctx, repository, try)
}

func writeNotes(dir string, notes []string) error {
	if len(notes) == 0 {
		return os.RemoveAll(dir + diskcache.NotesMark)
	}
	return os.WriteFile(dir+diskcache.NotesMark, []byte(strings.Join(notes, "\n")), 0o600)
}

func readNotes(dir string) []string {
	text, err := os.ReadFile(dir + diskcache.NotesMark)
	if err != nil {
		return nil
	}
	return strings.Split(string(text), "\n")
}

// publish writes a tree's files and gives them their place as one, when all
// are there and durable. It runs under the mirror's lock.
func publish(ctx context.Context, a Address, tree *object.Tree, dir string, parts []submodule, lacks func(string)) error {
	next := dir + ".part"
	if err := os.RemoveAll(next); err != nil {
		return fmt.Errorf("cannot check out the code: %w", err)
	}
	if err := writeTree(ctx, tree, next); err != nil {
		return err
	}
	if err := complete(ctx, a, next, parts, lacks); err != nil {
		return err
	}
	if err := os.Rename(next, dir); err != nil {
		return fmt.Errorf("cannot check out the code: %w", err)
	}
	return nil
}

// complete puts into a checkout what git itself does not have: contents of Git
// LFS, and submodules. Who runs the checkout meanwhile sees each of them whole, or not.
func complete(ctx context.Context, a Address, dir string, parts []submodule, lacks func(string)) error {
	pointers, err := pointersBelow(dir)
	if err == nil {
		err = lfs{a, http.DefaultClient}.fill(ctx, dir, pointers, lacks)
	}
	if err == nil {
		err = placeSubmodules(dir, parts)
	}
	if err == nil {
		err = diskcache.SyncTree(dir)
	}
	return err
}

// writeTree writes a tree's files into a new directory and nowhere else,
// whatever names and links the repository holds.
func writeTree(ctx context.Context, tree *object.Tree, dir string) error {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return fmt.Errorf("cannot check out the code: %w", err)
	}
	root, err := os.OpenRoot(dir)
	if err != nil {
		return fmt.Errorf("cannot check out the code: %w", err)
	}
	defer root.Close()
	walker := object.NewTreeWalker(tree, true, nil)
	defer walker.Close()
	for {
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		name, e, err := walker.Next()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err == nil {
			err = writeEntry(root, tree, name, e.Mode)
		}
		if err != nil {
			return fmt.Errorf("cannot check out %s: %w", name, err)
		}
	}
}

func writeEntry(root *os.Root, tree *object.Tree, name string, mode filemode.FileMode) error {
	switch mode {
	case filemode.Submodule: // another repository's code, which comes later
		return root.MkdirAll(name, 0o700)
	case filemode.Dir:
		return root.MkdirAll(name, 0o700)
	}
	f, err := tree.File(name)
	if err != nil {
		return fmt.Errorf("%w: %v", errBroken, err)
	}
	r, err := f.Reader()
	if err != nil {
		return fmt.Errorf("%w: %v", errBroken, err)
	}
	defer r.Close()
	if err := root.MkdirAll(path.Dir(name), 0o700); err != nil {
		return err
	}
	if mode == filemode.Symlink {
		target, err := io.ReadAll(io.LimitReader(r, 4096))
		if err != nil {
			return err
		}
		return root.Symlink(string(target), name)
	}
	permissions := os.FileMode(0o600)
	if mode == filemode.Executable {
		permissions = 0o700
	}
	w, err := root.OpenFile(name, os.O_CREATE|os.O_EXCL|os.O_WRONLY, permissions)
	if err != nil {
		return err
	}
	_, err = io.Copy(w, r)
	return errors.Join(err, w.Close())
}
