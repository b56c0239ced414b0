package code

import (
	"bytes"
	"path"
	"strings"

	"github.com/go-git/go-git/v5/plumbing/object"

	tables "github.com/elasticcode/flow/internal/code/project"
	"github.com/elasticcode/flow/messages"
)

// appInDependency returns the module of an app that one of the project's dependencies may provide. Its
// file is the project's pyproject.toml or requirements.txt. It reports false if the name is more likely
// a mistake: the repository has the app's top-level package, or nothing would install that package.
func appInDependency(tree *object.Tree, p *messages.Processor, name string) (module, bool) {
	top, _, _ := strings.Cut(name, ".")
	own, err := findModule(tree, &messages.Processor{Module: top})
	if !dotted().MatchString(name) || err == nil && own.language == messages.Python && (own.root == "" || own.root == "src") {
		return module{}, false
	}
	m := module{name: name, root: folderOfTable(tree, p)}
	if m.file = path.Join(m.root, requirementsFile); isFile(tree, m.file) {
		return m, true
	}
	m.file = path.Join(m.root, pyprojectFile)
	text, err := filesOf(tree)(m.file)
	return m, err == nil && (p.GetApp() != messages.AppPython || bytes.Contains(text, []byte("dependencies"))) // Celery and Django are always installed
}

// folderOfTable returns the folder whose [tool.elasticcode] table names a processor's app, or "" for the root.
func folderOfTable(tree *object.Tree, p *messages.Processor) string {
	names := func(folder string) bool {
		table, _ := tables.At(filesOf(tree), folder) // another project's table may be invalid
		return table.GetModule() == p.GetModule() && path.Dir(table.GetFile()) == folder
	}
	if names(".") {
		return ""
	}
	walker := object.NewTreeWalker(tree, true, nil)
	defer walker.Close()
	for {
		file, _, err := walker.Next()
		if err != nil {
			return ""
		}
		if path.Base(file) == pyprojectFile && names(path.Dir(file)) {
			return path.Dir(file)
		}
	}
}
