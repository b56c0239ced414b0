package code

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"path"
	"regexp"
	"strings"
	"sync"

	"github.com/go-git/go-git/v5/plumbing/object"

	"github.com/elasticcode/flow/internal/code/annotation"
	runner "github.com/elasticcode/flow/internal/worker/python"
	"github.com/elasticcode/flow/messages"
)

// maxModule is the most bytes of a module's file, and maxFunctions the most
// public functions that it may have.
const (
	maxModule    = 4 << 20
	maxFunctions = 1000
)

// module is where a processor's code lies in its repository.
type module struct {
	name string // dotted
	file string // path in the repository
	root string // directory that is searched for the dotted name; empty: the repository's
	path bool   // the file is not where its dotted name would be looked for

	language string            // messages.Python, NodeJS or Shell
	programs map[string]string // executables by the function that each is; nil: the module is a file
	table    *messages.Project // nil if the module's project has no table
	pure     map[string]bool   // if it is not nil, it collects the functions that are declared pure
}

// byFile is the file to load when the dotted name does not lead to it.
func (m module) byFile() string {
	if m.path {
		return m.file
	}
	return ""
}

// These are compiled when they are needed: all letters take half a megabyte, and each worker's
// watchdog is this program, too.
var (
	dotted = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^[\pL_][\pL\pN_]*(\.[\pL_][\pL\pN_]*)*$`) })
	// Other languages than Python have names with dashes, too.
	dashed = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^[\pL_][\pL\pN_-]*(\.[\pL_][\pL\pN_-]*)*$`) })
)

// findModule finds a processor's module in a tree: at its path, when that is
// given; else where Python would look, from the repository's root, from src,
// or from the one directory that has it; else it is of another language.
func findModule(tree *object.Tree, p *messages.Processor) (module, error) {
	if p.GetApp() != "" {
		return findApp(tree, p)
	}
	name, file := p.GetModule(), path.Clean("/" + p.GetModulepath())[1:]
	if name == "" && file == "" {
		return module{}, messages.Errorf(messages.Invalid, "find module", "", "no module was given").WithHint("specify a module, such as pyfi.processors.sample")
	}
	if name != "" && !dashed().MatchString(name) {
		return module{}, messages.Errorf(messages.Invalid, "find module", name, "invalid module name").WithHint("use a dotted name, such as pyfi.processors.sample")
	}
	if file != "" {
		return atPath(tree, name, file)
	}
	base := strings.ReplaceAll(name, ".", "/")
	for _, root := range []string{"", "src"} {
		for _, rel := range []string{base + ".py", base + "/__init__.py"} {
			file := path.Join(root, rel)
			var outside *messages.Error
			if _, err := follow(tree, file); errors.As(err, &outside) {
				return module{}, outside
			}
			if isFile(tree, file) {
				return module{name: name, file: file, root: root}, nil
			}
		}
	}
	return below(tree, name, base)
}

func isFile(tree *object.Tree, file string) bool {
	there, err := follow(tree, file)
	if err != nil {
		return false
	}
	e, err := tree.FindEntry(there)
	return err == nil && e.Mode.IsFile()
}

// atPath takes the file that was named. When its path ends like the dotted
// name, the name leads to it from what is before.
func atPath(tree *object.Tree, name, file string) (module, error) {
	var outside *messages.Error
	if _, err := follow(tree, file); errors.As(err, &outside) {
		return module{}, outside
	}
	if !isFile(tree, file) {
		return module{}, messages.Errorf(messages.NotFound, "find module", file, "the repository has no such file").
			WithHint("available: %s", list(file, codeFiles(tree)))
	}
	stem, language := stemOf(file)
	if name == "" {
		if name = strings.ReplaceAll(stem, "/", "."); !dotted().MatchString(name) {
			name = regexp.MustCompile(`[^\pL\pN_]`).ReplaceAllString(path.Base(stem), "_")
		}
	}
	base := strings.ReplaceAll(name, ".", "/")
	if stem == base || language != messages.Python {
		return module{name: name, file: file, language: language}, nil
	}
	if root, ok := strings.CutSuffix(stem, "/"+base); ok {
		return module{name: name, file: file, root: root}, nil
	}
	return module{name: name, file: file, path: true}, nil
}

// below finds the one directory from which the dotted name leads to a file.
func below(tree *object.Tree, name, base string) (module, error) {
	var roots, files []string
	all := codeFiles(tree)
	for _, file := range all {
		stem, language := stemOf(file)
		if language != messages.Python {
			continue
		}
		if root, ok := strings.CutSuffix(stem, "/"+base); ok {
			roots, files = append(roots, root), append(files, file)
		}
	}
	switch len(roots) {
	case 1:
		return module{name: name, file: files[0], root: roots[0]}, nil
	case 0:
		return inOtherLanguage(tree, name, base, all)
	}
	return module{}, messages.Errorf(messages.Invalid, "find module", name, "several files in the repository match this module name").
		WithHint("choose one with --modulepath: %s", strings.Join(files[:min(len(files), maxShown)], ", "))
}

func readFile(tree *object.Tree, file string) ([]byte, error) {
	there, err := follow(tree, file)
	if err != nil {
		return nil, fmt.Errorf("%w: %s: %v", errBroken, file, err)
	}
	f, err := tree.File(there)
	if err != nil {
		return nil, fmt.Errorf("%w: %s: %v", errBroken, file, err)
	}
	if f.Size > maxModule {
		return nil, messages.Errorf(messages.Exhausted, "read module", file, "module file is too large: %d bytes (limit %d)", f.Size, maxModule)
	}
	r, err := f.Reader()
	if err != nil {
		return nil, fmt.Errorf("%w: %s: %v", errBroken, file, err)
	}
	defer r.Close()
	text, err := io.ReadAll(io.LimitReader(r, maxModule))
	if err != nil {
		return nil, fmt.Errorf("%w: %s: %v", errBroken, file, err)
	}
	return text, nil
}

// readFunctions reads a module's syntax tree with the Python that will run it.
func (l python) readFunctions(ctx context.Context, m module, commit string, text []byte) ([]*messages.Function, error) {
	functions, reason, err := l.parseFunctions(ctx, m, text)
	if err != nil {
		return nil, err
	}
	return readable(m, commit, "Python "+l.Version, functions, reason)
}

// readable refuses a module that cannot be read, which has a reason, and one that has too many functions.
func readable(m module, commit, by string, functions []*messages.Function, reason string) ([]*messages.Function, error) {
	switch {
	case reason != "":
		return nil, messages.Errorf(messages.Invalid, "read module", m.name, "the file %s (commit %.10s) cannot be parsed by %s: %s", m.file, commit, by, reason)
	case len(functions) > maxFunctions:
		return nil, messages.Errorf(messages.Exhausted, "read module", m.name, "module has too many public functions: %d (limit %d)", len(functions), maxFunctions)
	}
	return functions, nil
}

// parseFunctions gives the public functions of a text, or why it is no Python.
func (l python) parseFunctions(ctx context.Context, m module, text []byte) (functions []*messages.Function, reason string, err error) {
	return parsedFunctions(m, func() ([]byte, error) {
		return l.source.parse(l.interpreter, text, nil, func() ([]byte, error) { return l.script(ctx, runner.Parser, text) })
	})
}

// parsedFunctions takes what one of our readers writes of a module's text.
func parsedFunctions(m module, read func() ([]byte, error)) (functions []*messages.Function, reason string, err error) {
	out, err := read()
	if err != nil {
		return nil, "", messages.Errorf(messages.Unavailable, "read module", m.name, "%v", err)
	}
	var found struct {
		Error     string
		Functions []struct {
			Name, Doc, Source string
			Kind              string
			Hook              bool // @on_start or @around_call
			Pure              bool
			Mistyped          string // describes a parameter whose declared type JSON cannot represent
			Webhook           *messages.Webhook
			Settings          []struct {
				Name, Value string
				Unread      bool
			}
			Parameters []struct {
				Name, Type string
				Kind       messages.ArgumentKind
				HasDefault bool   `json:"has_default"`
				Default    string `json:"default_text"`
			}
		}
	}
	if err := json.Unmarshal(out, &found); err != nil {
		return nil, "", messages.Errorf(messages.Unavailable, "read module", m.name, "%v", errors.Join(errors.New("internal error: the list of the module's functions is not valid JSON"), err))
	}
	for _, f := range found.Functions {
		if f.Hook && m.table != nil { // without a table, hooks do not run and are ordinary functions
			continue
		}
		if f.Mistyped != "" && m.table.GetEdition() >= 2 {
			return nil, "", messages.Errorf(messages.Invalid, "read module", m.name, "%s, %s", m.file, f.Mistyped)
		}
		if m.pure != nil {
			m.pure[f.Name] = f.Pure
		}
		function := &messages.Function{Name: f.Name, Doc: f.Doc, Source: f.Source, Kind: kindOf(f.Kind), Webhook: f.Webhook}
		for _, s := range f.Settings {
			function.Settings = append(function.Settings, &messages.Setting{Name: s.Name, Value: s.Value, Unread: s.Unread})
		}
		for _, a := range f.Parameters {
			function.Parameters = append(function.Parameters, &messages.Parameter{Name: a.Name, Kind: a.Kind, HasDefault: a.HasDefault, DefaultText: a.Default, Type: a.Type})
		}
		annotation.Describe(function)
		if err := function.CheckWebhook(); err != nil {
			return nil, "webhook " + f.Name + ": " + err.Error(), nil
		}
		functions = append(functions, function)
	}
	return functions, found.Error, nil
}
