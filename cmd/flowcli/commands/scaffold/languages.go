package scaffold

import (
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/elasticcode/flow/internal/code/project"
)

// The values of --language, which are also the folders of the templates.
const (
	python     = "python"
	typeScript = "typescript"
	golang     = "go"
)

type language struct {
	name      string
	manifests []string // files that mark a project; the first has the settings
	endings   []string // of source files
	// The instructions for a new project, in which NAME is its name, and for an existing one.
	afterCreate, afterSettings string
}

const addWithPip = `pip install --no-index "$(flowcli sdk python "$VIRTUAL_ENV")"`

const installPython = `
  python3 -m venv .venv && . .venv/bin/activate
  pip install --no-index "$(flowcli sdk python .venv)"`

var languages = []language{{
	name: python, manifests: []string{project.Pyproject, "setup.py", "requirements.txt", "manage.py"}, endings: []string{".py"},
	afterCreate: `Run the project:
  flowcli dev

Call it in another terminal:
  flowcli run NAME.add 2 3

Your editor and your tests need the package elasticcode. Unless it came with flowcli, install it:` + installPython + `

Run the test:
  python3 -m unittest`,
	afterSettings: `Under [tool.elasticcode], select your code with app = "MODULE", django = "SETTINGS" or celery = "APP". Then run it:
  flowcli dev

For your editor and your tests, install the package elasticcode in your virtual environment:
  ` + addWithPip,
}, {
	name: typeScript, manifests: []string{project.PackageJSON}, endings: []string{".ts", ".mts", ".js", ".mjs", ".cjs"},
	afterCreate: `Install the packages for your editor, then test and run the project:
  npm install
  npm test
  flowcli dev

Call it in another terminal:
  flowcli run NAME.add a=2 b=3`,
	afterSettings: `Under "elasticcode", select your code, as in "app": "src/tasks/*.ts". Then install the package, and run the code:
  npm install "$(flowcli sdk typescript)"
  flowcli dev`,
}, {
	name: golang, manifests: []string{"go.mod"}, endings: []string{".go"},
	afterCreate: `Test and run the project:
  go test ./...
  flowcli dev

Call it in another terminal:
  flowcli run NAME.add a=2 b=3`,
	afterSettings: `A Go project needs no settings. Add the SDK, and run a main package that calls flow.Main:
  flowcli sdk go
  flowcli dev`,
}}

// detect returns the index of a directory's language. The default is Python.
func detect(dir string) int {
	if at := slices.IndexFunc(languages, func(l language) bool { return l.hasManifest(dir) }); at >= 0 {
		return at
	}
	return max(0, slices.IndexFunc(languages, func(l language) bool { return l.hasCode(dir) }))
}

func (l language) hasManifest(dir string) bool {
	return slices.ContainsFunc(l.manifests, func(name string) bool { return exists(filepath.Join(dir, name)) })
}

// hasCode reports whether a directory has source files where a project would have them.
func (l language) hasCode(dir string) bool {
	for _, pattern := range []string{"*", "*/*", "src/*/*", "cmd/*/*"} {
		files, _ := fs.Glob(os.DirFS(dir), pattern) // the patterns are valid
		for _, file := range files {
			if !strings.HasPrefix(file, ".") && slices.Contains(l.endings, filepath.Ext(file)) {
				return true
			}
		}
	}
	return false
}
