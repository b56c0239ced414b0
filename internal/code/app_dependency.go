package code

import (
	"bytes"
	"path"
	"strings"

	"github.com/go-git/go-git/v5/plumbing/object"

	"github.com/elasticcode/flow/internal/code/gitrepo"
	"github.com/elasticcode/flow/internal/code/module"
	tables "github.com/elasticcode/flow/internal/code/project"
	"github.com/elasticcode/flow/internal/code/python"
	"github.com/elasticcode/flow/messages"
)

// appInDependency returns the module of an app that one of the project's dependencies may provide. Its
// file is the project's pyproject.toml or requirements.txt. It reports false if the name is more likely
// a mistake: the repository has the app's top-level package, or nothing would install that package.
func appInDependency(tree *object.Tree, p *messages.Processor, name string) (module.Module, bool) {
	top, _, _ := strings.Cut(name, ".")
	own, err := findModule(tree, &messages.Processor{Module: top})
	if !dotted().MatchString(name) || err == nil && own.Language == messages.Python && (own.Root == "" || own.Root == "src") {
		return module.Module{}, false
	}
	m := module.Module{Name: name, Root: folderOfTable(tree, p)}
	if m.File = path.Join(m.Root, python.RequirementsFile); gitrepo.IsFile(tree, m.File) {
		return m, true
	}
	m.File = path.Join(m.Root, python.PyprojectFile)
	text, err := filesOf(tree)(m.File)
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
		if path.Base(file) == python.PyprojectFile && names(path.Dir(file)) {
			return path.Dir(file)
		}
	}
}
