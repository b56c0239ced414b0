package worktree

import (
	"bytes"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"iter"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/elasticcode/flow/internal/code/gosdk"
	"github.com/elasticcode/flow/messages"
)

const sdkImport = `"` + gosdk.Module + `/flow"`

// Ancestors yields an absolute directory and its parents, up to the root of its git repository. It stops
// below the home directory, and below a shared directory such as /tmp.
func Ancestors(dir string) iter.Seq[string] {
	return func(yield func(string) bool) {
		home, _ := os.UserHomeDir() // without one, only the other rules apply
		for at := dir; yield(at); at = filepath.Dir(at) {
			_, noRepository := os.Stat(filepath.Join(at, ".git"))
			parent := filepath.Dir(at)
			if info, err := os.Stat(parent); noRepository == nil || parent == at || parent == home || err != nil || info.Mode()&fs.ModeSticky != 0 {
				return
			}
		}
	}
}

// FolderWith returns the nearest of the Ancestors of dir that contains a file, or "".
func FolderWith(dir, file string) string {
	for at := range Ancestors(dir) {
		if IsFile(filepath.Join(at, file)) {
			return at
		}
	}
	return ""
}

// GoApps returns the main packages of a Go module that call flow.Main. Each is a path from base, as --app
// takes it. The result is empty if the directory module has no go.mod.
func GoApps(module, base string) (apps []string) {
	if module == "" || !IsFile(filepath.Join(module, "go.mod")) {
		return nil
	}
	_ = filepath.WalkDir(module, func(path string, e fs.DirEntry, err error) error {
		if err != nil || path == module {
			return nil
		}
		name := e.Name()
		ignored := name[0] == '.' || name[0] == '_' || strings.HasSuffix(name, "_test.go") || slices.Contains([]string{"vendor", "testdata", "node_modules"}, name)
		if e.IsDir() && (ignored || IsFile(filepath.Join(path, "go.mod"))) {
			return filepath.SkipDir
		}
		if !ignored && filepath.Ext(name) == ".go" && callsMain(path) {
			folder, _ := filepath.Rel(base, filepath.Dir(path)) // both are absolute
			apps = append(apps, strings.TrimSuffix("./"+filepath.ToSlash(folder), "/."))
		}
		return nil
	})
	slices.Sort(apps)
	return slices.Compact(apps)
}

// callsMain reports whether a file belongs to a main package, and uses flow.Main.
func callsMain(path string) bool {
	text, err := os.ReadFile(path)
	if err != nil || !bytes.Contains(text, []byte(sdkImport)) {
		return false
	}
	file, err := parser.ParseFile(token.NewFileSet(), path, text, parser.SkipObjectResolution)
	if err != nil { // the build reports the syntax error
		return bytes.Contains(text, []byte(".Main("))
	}
	name := "flow"
	for _, spec := range file.Imports {
		if spec.Path.Value == sdkImport && spec.Name != nil {
			name = spec.Name.Name
		}
	}
	for node := range ast.Preorder(file) {
		if selector, ok := node.(*ast.SelectorExpr); ok && selector.Sel.Name == "Main" {
			if owner, ok := selector.X.(*ast.Ident); ok && owner.Name == name {
				return file.Name.Name == "main"
			}
		}
	}
	return false
}

// SeveralGoApps returns the error for a Go module with more than one app. command is the command line to extend.
func SeveralGoApps(op, module, command string, apps []string) error {
	command += " --app "
	return SeveralModules{messages.Errorf(messages.Invalid, op, module, "the Go module has several apps").
		WithHint("run one of these commands:\n  %s%s", command, strings.Join(apps, "\n  "+command))}
}
