package code

import (
	"path"
	"slices"
	"strings"

	"github.com/go-git/go-git/v5/plumbing/filemode"
	"github.com/go-git/go-git/v5/plumbing/object"

	"github.com/elasticcode/flow/messages"
)

// stemOf returns the path that a module name refers to, and the file's language. An unknown
// extension means Python, which can run any file.
func stemOf(file string) (stem, language string) {
	for _, l := range messages.Languages {
		if ending := path.Ext(file); slices.Contains(l.Endings, ending) {
			return strings.TrimSuffix(strings.TrimSuffix(file, ending), "/"+l.Folder), l.Name
		}
	}
	return file, messages.Python
}

// codeFiles returns the paths of the source files in a tree.
func codeFiles(tree *object.Tree) []string {
	walker := object.NewTreeWalker(tree, true, nil)
	defer walker.Close()
	var files []string
	for {
		file, e, err := walker.Next()
		if err != nil { // io.EOF or a corrupt object: return what was found
			return files
		}
		if e.Mode != filemode.Dir && !strings.Contains("/"+file, "/node_modules/") &&
			slices.ContainsFunc(messages.Languages, func(l messages.Language) bool { return slices.Contains(l.Endings, path.Ext(file)) }) {
			files = append(files, file)
		}
	}
}

// inOtherLanguage finds a module that is not a Python file. It is a file, preferably in the root or
// in src, or a directory of executables.
func inOtherLanguage(tree *object.Tree, name, base string, all []string) (module, error) {
	var found []module
	var names []string
	for _, file := range all {
		stem, language := stemOf(file)
		names = append(names, strings.ReplaceAll(stem, "/", "."))
		if language == messages.Python || stem != base && !strings.HasSuffix(stem, "/"+base) {
			continue
		}
		m := module{name: name, file: file, language: language}
		if stem == base || stem == "src/"+base {
			return m, nil
		}
		found = append(found, m)
	}
	if programs := executables(tree, base); len(found) == 0 && len(programs) > 0 {
		return module{name: name, file: base, language: messages.Shell, programs: programs}, nil
	}
	switch len(found) {
	case 1:
		return found[0], nil
	case 0:
		if _, err := tree.Tree(base); err == nil {
			return module{}, messages.Errorf(messages.NotFound, "find module", name, "the repository has no such module, and the folder %s contains no executable file", base).
				WithHint("to deploy the folder's scripts, make them executable with `git update-index --chmod=+x FILE` and commit; available modules: %s", list(name, slices.Compact(names)))
		}
		return module{}, messages.Errorf(messages.NotFound, "find module", name, "the repository has no such module").
			WithHint("available: %s", list(name, slices.Compact(names)))
	}
	var files []string
	for _, m := range found[:min(len(found), maxShown)] {
		files = append(files, m.file)
	}
	return module{}, messages.Errorf(messages.Invalid, "find module", name, "several files in the repository match this module name").
		WithHint("choose one with --modulepath: %s", strings.Join(files, ", "))
}

// executables returns the programs in a directory, by function name.
func executables(tree *object.Tree, folder string) map[string]string {
	below, err := tree.Tree(folder)
	if err != nil {
		return nil
	}
	programs := map[string]string{}
	for _, e := range below.Entries {
		name := strings.ReplaceAll(strings.TrimSuffix(e.Name, path.Ext(e.Name)), "-", "_")
		if e.Mode == filemode.Executable && dotted().MatchString(name) && !strings.HasPrefix(name, "_") && programs[name] == "" {
			programs[name] = path.Join(folder, e.Name)
		}
	}
	return programs
}
