package code

import (
	"context"
	"io/fs"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/go-git/go-git/v5/plumbing"
	"github.com/go-git/go-git/v5/plumbing/filemode"
	"github.com/go-git/go-git/v5/plumbing/object"
	"github.com/go-git/go-git/v5/storage/memory"

	"github.com/elasticcode/flow/internal/code/gosdk"
	tables "github.com/elasticcode/flow/internal/code/project"
	"github.com/elasticcode/flow/messages"
)

// LocalCode is code in a directory of the user's machine.
type LocalCode struct {
	messages.Environment
	Pure map[string]bool // the Node.js functions that are declared pure; Python's are known after the import
}

// Local finds a processor's code among the files of a directory, by the rules for a commit. It
// installs nothing: the code uses the packages of its interpreter. files are relative to dir, with
// forward slashes. Functions is set only for Node.js and bash.
func Local(ctx context.Context, dir string, files []string, p *messages.Processor) (*LocalCode, error) {
	tree, err := outline(dir, files)
	if err != nil {
		return nil, err
	}
	m, err := findModule(tree, p)
	if err != nil {
		return nil, err
	}
	read := func(file string) ([]byte, error) { return os.ReadFile(filepath.Join(dir, filepath.FromSlash(file))) }
	if m.table == nil {
		if m.table, err = tables.Of(read, m.file, m.language); err != nil {
			return nil, err
		}
	}
	m.pure = map[string]bool{}
	e := messages.Environment{Language: m.language, Dir: dir, Module: m.name, Overrides: p.GetOverrides(), Env: p.GetEnv()}
	if m.table != nil {
		e.Edition, e.Root = m.table.Edition, path.Dir(m.table.File)
	}
	if p.GetApp() != "" {
		e.Module, e.App, e.AppOptions, e.AppPrefix = p.Module, p.App, p.AppOptions, p.AppPrefix
	}
	var text []byte
	if m.programs == nil {
		if text, err = read(m.file); err != nil {
			return nil, messages.Errorf(messages.Invalid, "read module", m.name, "%v", err)
		}
	}
	s, c := &Source{interpreters: newInterpreters(), parsed: new(resultCache[[]byte])}, checkout{dir: dir, module: m, commit: "none"}
	switch m.language {
	case messages.NodeJS:
		err = s.localNodeJS(ctx, p, c, text, &e)
	case messages.Go: // its worker builds the program
		e.Interpreter, err = gosdk.FindGo("this machine")
	case messages.Shell:
		e.Functions, err = shell{s}.functions(ctx, p, m, c.commit, text)
	default:
		e.Paths, e.ModulePath = environment{}.paths(c), m.byFile()
		e.Interpreter, err = localPython(p)
	}
	return &LocalCode{e, m.pure}, err
}

// localPython does not resolve the interpreter's links, because they identify a virtual environment.
func localPython(p *messages.Processor) (string, error) {
	name := p.GetPython()
	if name == "" {
		name = "python3"
	}
	found, err := exec.LookPath(name)
	if err != nil {
		return "", messages.Errorf(messages.NotFound, "find Python", name, "%v", err).WithHint("choose an interpreter with --python")
	}
	return filepath.Abs(found)
}

func (s *Source) localNodeJS(ctx context.Context, p *messages.Processor, c checkout, text []byte, e *messages.Environment) error {
	found, err := s.nodejs(ctx, p)
	if err != nil {
		return err
	}
	l := nodejs{s, found}
	if p.GetApp() == "" {
		e.Functions, err = l.functions(ctx, p, c.module, c.commit, text)
	} else if err = l.checkVersion(c.module); err == nil {
		err = l.readApp(ctx, p, c, e)
	}
	if err != nil {
		return err
	}
	if e.Interpreter, err = filepath.Abs(l.Path); err != nil {
		return err
	}
	if e.ModulePath = c.module.file; !isTypeScript(c.module.file) {
		return nil
	}
	if own, found := nearestWith(e.Dir, c.module.file, "node_modules/tsx/package.json"); found {
		e.Paths = []string{filepath.Join(e.Dir, own), e.Dir}
	} else if hoisted, found := nearestWith("/", strings.TrimPrefix(filepath.ToSlash(e.Dir), "/"), "node_modules/tsx/package.json"); found && !l.stripsTypes() {
		e.Paths = []string{filepath.Join("/", hoisted), e.Dir} // a workspace installs its members' packages in its root
	} else if !l.stripsTypes() {
		return messages.Errorf(messages.Invalid, "read module", c.module.name, "Node.js %s needs tsx to run TypeScript", l.Version).WithHint("run: npm install --save-dev tsx")
	}
	return nil
}

// outline returns a git tree with the names and modes of files. Only its symbolic links have content.
func outline(dir string, files []string) (*object.Tree, error) {
	store := memory.NewStorage()
	hash, err := outlineFolder(store, dir, files)
	if err != nil {
		return nil, err
	}
	return object.GetTree(store, hash)
}

func outlineFolder(store *memory.Storage, dir string, files []string) (plumbing.Hash, error) {
	var tree object.Tree
	folders := map[string][]string{}
	for _, file := range files {
		if folder, rest, nested := strings.Cut(file, "/"); nested {
			folders[folder] = append(folders[folder], rest)
		} else if entry, err := outlineFile(store, dir, file); err != nil {
			return plumbing.ZeroHash, err
		} else if entry.Mode != filemode.Empty {
			tree.Entries = append(tree.Entries, entry)
		}
	}
	for folder, inside := range folders {
		hash, err := outlineFolder(store, filepath.Join(dir, folder), inside)
		if err != nil {
			return hash, err
		}
		tree.Entries = append(tree.Entries, object.TreeEntry{Name: folder, Mode: filemode.Dir, Hash: hash})
	}
	slices.SortFunc(tree.Entries, func(a, b object.TreeEntry) int { return strings.Compare(sortName(a), sortName(b)) })
	encoded := store.NewEncodedObject()
	if err := tree.Encode(encoded); err != nil {
		return plumbing.ZeroHash, err
	}
	return store.SetEncodedObject(encoded)
}

// sortName returns the name by which git sorts an entry.
func sortName(e object.TreeEntry) string {
	if e.Mode == filemode.Dir {
		return e.Name + "/"
	}
	return e.Name
}

// outlineFile returns a file's entry. It has no mode if the file was deleted, or is a directory.
func outlineFile(store *memory.Storage, dir, name string) (entry object.TreeEntry, err error) {
	info, missing := os.Lstat(filepath.Join(dir, name))
	if missing != nil || info.IsDir() {
		return entry, nil
	}
	content := &plumbing.MemoryObject{}
	content.SetType(plumbing.BlobObject)
	switch entry = (object.TreeEntry{Name: name, Mode: filemode.Regular}); {
	case info.Mode()&fs.ModeSymlink != 0:
		target, err := os.Readlink(filepath.Join(dir, name))
		if err != nil {
			return entry, err
		}
		entry.Mode = filemode.Symlink
		_, _ = content.Write([]byte(filepath.ToSlash(target))) // it writes to memory
	case info.Mode()&0o100 != 0:
		entry.Mode = filemode.Executable
	}
	entry.Hash, err = store.SetEncodedObject(content)
	return entry, err
}
