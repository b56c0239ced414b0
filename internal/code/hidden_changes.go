package code

import (
	"bytes"
	"context"
	"errors"
	"regexp"
	"slices"
	"strings"

	"github.com/go-git/go-git/v5/plumbing"
	"github.com/go-git/go-git/v5/plumbing/object"

	"github.com/elasticcode/flow/internal/code/gitrepo"
	"github.com/elasticcode/flow/internal/code/module"
	"github.com/elasticcode/flow/messages"
)

// HiddenChange returns an overridden function that a new commit changes, or "". old and fresh are a processor
// before and after an update, and each names its commit. An override that the update replaces hides nothing,
// and neither does one that equals the new function.
func (s *Source) HiddenChange(ctx context.Context, old, fresh *messages.Processor) (string, error) {
	kept := slices.DeleteFunc(slices.Clone(fresh.GetOverrides()), func(o *messages.Override) bool {
		return o.Mixin || !slices.ContainsFunc(old.GetOverrides(), func(before *messages.Override) bool { return before.Function == o.Function && before.Code == o.Code })
	})
	if len(kept) == 0 {
		return "", nil
	}
	change, err := s.changeBetween(ctx, old, fresh)
	if err != nil {
		return "", err
	}
	for _, o := range kept {
		name, err := change.definedName(ctx, o)
		if err != nil {
			return "", err
		}
		for file, texts := range change.files {
			before := change.definitions(ctx, o.Function, name, file, texts.before)
			after := change.definitions(ctx, o.Function, name, file, texts.after)
			// An override can omit the decorators.
			if after != "" && after != before && !strings.HasSuffix(after, withoutSpacing(o.Code)) {
				return o.Function, ctx.Err()
			}
		}
	}
	return "", ctx.Err()
}

// A commitChange has the source files that differ between two commits of a processor.
type commitChange struct {
	module module.Module // in the new commit
	isApp  bool
	parser language
	files  map[string]*fileChange // by path
}

type fileChange struct{ before, after []byte }

func (s *Source) changeBetween(ctx context.Context, old, fresh *messages.Processor) (*commitChange, error) {
	c := &commitChange{isApp: fresh.GetApp() != "", files: map[string]*fileChange{}}
	// The commits can be in different repositories, and each mirror has its own lock.
	hashes := map[string]plumbing.Hash{}
	err := s.withTree(ctx, old, func(_ *gitrepo.Mirror, _ string, tree *object.Tree) error {
		return gitrepo.EachFile(tree, func(file string, hash plumbing.Hash) error { hashes[file] = hash; return nil })
	})
	if err != nil {
		return nil, err
	}
	err = s.withTree(ctx, fresh, func(m *gitrepo.Mirror, commit string, tree *object.Tree) error {
		read, err := s.cachedModule(m, commit, fresh)
		if err != nil {
			return err
		}
		c.module = read.Module
		return gitrepo.EachFile(tree, func(file string, hash plumbing.Hash) (err error) {
			if stem, language := module.StemOf(file); hash != hashes[file] && (file == c.module.File || stem != file && language == c.module.Language) {
				c.files[file] = &fileChange{}
				c.files[file].after, err = readSource(tree, file)
			}
			return err
		})
	})
	if err != nil {
		return nil, err
	}
	err = s.withTree(ctx, old, func(_ *gitrepo.Mirror, _ string, tree *object.Tree) (err error) {
		for file, texts := range c.files {
			if texts.before, err = readSource(tree, file); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	image, err := s.requestedImage(ctx, fresh, c.module.Language) // its resolved commit is still the old one
	if err != nil {
		return nil, err
	}
	c.parser, err = s.parserIn(ctx, fresh, image, c.module)
	return c, err
}

func (s *Source) withTree(ctx context.Context, p *messages.Processor, read func(m *gitrepo.Mirror, commit string, tree *object.Tree) error) error {
	return s.mirrorsFor(p).WithMirror(ctx, p.GetGitrepo(), func(m *gitrepo.Mirror) error {
		commit, err := m.Resolve(ctx, p)
		if err != nil {
			return err
		}
		tree, err := m.Tree(commit)
		if err != nil {
			return err
		}
		return read(m, commit, tree)
	})
}

// readSource returns nothing for a file that is missing, or too large to be a module.
func readSource(tree *object.Tree, file string) ([]byte, error) {
	if !gitrepo.IsFile(tree, file) {
		return nil, nil
	}
	text, err := gitrepo.ReadFile(tree, file)
	if errors.Is(err, messages.Exhausted) {
		return nil, nil
	}
	return text, err
}

// definedName returns the name that an overridden function has in source code. An app's task can have another.
func (c *commitChange) definedName(ctx context.Context, o *messages.Override) (string, error) {
	if c.isApp {
		if found, _, err := definedBy(ctx, c.parser, c.module, o.Code); err != nil || len(found) == 1 {
			return strings.Join(module.FunctionNames(found), ""), err
		}
	}
	return lastName(o.Function), nil
}

// definitions returns the source code in a file that may define an overridden function, without its spacing.
// If the parser does not list a definition, such as an inherited method, that is the whole file.
func (c *commitChange) definitions(ctx context.Context, function, name, file string, text []byte) string {
	if !bytes.Contains(text, []byte(name)) {
		return ""
	}
	m := module.Module{Name: c.module.Name, File: file, Language: c.module.Language}
	functions, _ := c.parser.Functions(ctx, nil, m, "", text) // a file that cannot be parsed lists nothing
	functions = slices.DeleteFunc(functions, func(f *messages.Function) bool { return lastName(f.Name) != name })
	if len(functions) == 0 && regexp.MustCompile(`\b(def|function)\s+`+regexp.QuoteMeta(name)+`\b`).Match(text) {
		return withoutSpacing(string(text))
	}
	var all string
	for _, f := range functions {
		if c.isOverridden(function, file, text, f.Name) {
			all += withoutSpacing(f.Source)
		}
	}
	return all
}

// isOverridden reports whether an override's function may be the one that a file lists under a name.
func (c *commitChange) isOverridden(function, file string, text []byte, listed string) bool {
	if !c.isApp {
		return file == c.module.File && listed == function
	}
	stem, _ := module.StemOf(file)
	qualified := "." + strings.ReplaceAll(stem, "/", ".") + "." + listed
	chosen := function // by the task's own declaration, or by that of its class
	if strings.Contains(listed, ".") {
		chosen = strings.TrimSuffix(function, "."+lastName(function))
	}
	return strings.HasSuffix(qualified, "."+function) || bytes.Contains(text, []byte(chosen))
}

func lastName(dotted string) string { return dotted[strings.LastIndex(dotted, ".")+1:] }

// withoutSpacing removes the indentation that all lines share, blank lines, and spaces at the ends of lines.
func withoutSpacing(source string) string {
	var lines []string
	indent := len(source)
	for line := range strings.Lines(source) {
		if line = strings.TrimRight(line, " \t\r\n"); line != "" {
			lines, indent = append(lines, line), min(indent, len(line)-len(strings.TrimLeft(line, " \t")))
		}
	}
	for i, line := range lines {
		lines[i] = line[indent:]
	}
	return strings.Join(lines, "\n")
}
