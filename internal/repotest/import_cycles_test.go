package repotest

import (
	"io/fs"
	"maps"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var (
	scriptExtension = regexp.MustCompile(`\.[cm]?[jt]sx?$`)
	// Types in JSDoc comments load no code, so they may refer to any module.
	scriptDocComment = regexp.MustCompile(`(?s)/\*\*\s.*?\*/`)
	scriptImport     = regexp.MustCompile(`\b(?:from |import |import\(|require\()["'](\.[^"'?]*)`)
)

func TestJavaScriptAndTypeScriptHaveNoImportCycles(t *testing.T) {
	for _, root := range []string{"ui/src", "sdk/typescript/elasticcode", "internal/worker/nodejs"} {
		imports := scriptImports(t, root)
		if len(imports) == 0 {
			t.Errorf("found no imports in %s", root)
		}
		visited := map[string]bool{}
		var visit func(file string, importers []string)
		visit = func(file string, importers []string) {
			if start := slices.Index(importers, file); start >= 0 {
				t.Errorf("import cycle in %s: %s -> %s", root, strings.Join(importers[start:], " -> "), file)
			}
			if visited[file] {
				return
			}
			visited[file] = true
			for _, imported := range imports[file] {
				visit(imported, append(importers, file))
			}
		}
		for _, file := range slices.Sorted(maps.Keys(imports)) {
			visit(file, nil)
		}
	}
}

// scriptImports returns the files that each script below root imports, including on demand.
func scriptImports(t *testing.T, root string) map[string][]string {
	files, imports := os.DirFS(root), map[string][]string{}
	err := fs.WalkDir(files, ".", func(name string, _ fs.DirEntry, err error) error {
		if err != nil || !scriptExtension.MatchString(name) {
			return err
		}
		text, err := fs.ReadFile(files, name)
		if err != nil {
			return err
		}
		for _, match := range scriptImport.FindAllStringSubmatch(scriptDocComment.ReplaceAllString(string(text), ""), -1) {
			imported, found := resolveScript(files, path.Join(path.Dir(name), match[1]))
			if !found {
				t.Errorf("cannot resolve the import %s in %s/%s", match[1], root, name)
			}
			imports[name] = append(imports[name], imported)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return imports
}

// resolveScript finds an imported file. TypeScript files are imported with .js or with no extension.
func resolveScript(files fs.FS, name string) (string, bool) {
	stem := strings.TrimSuffix(name, ".js")
	for _, file := range []string{name, stem + ".ts", stem + ".tsx", stem + ".js", stem + ".d.ts"} {
		if info, err := fs.Stat(files, file); err == nil && !info.IsDir() {
			return file, true
		}
	}
	return "", false
}
