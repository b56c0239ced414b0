package scaffold

import (
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/elasticcode/flow/internal/code/project"
)

type files = map[string]string

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// initIn runs init in a directory with some files, and returns the files at its top level afterwards.
func initIn(t *testing.T, name, language string, before files) (files, error) {
	t.Helper()
	dir, after := filepath.Join(t.TempDir(), name), files{}
	for file, text := range before {
		check(t, writeNew(filepath.Join(dir, file), []byte(text)))
	}
	_, failure := initialize(t.Context(), dir, language)
	entries, _ := os.ReadDir(dir) // a refusal creates no directory
	for _, entry := range entries {
		text, err := os.ReadFile(filepath.Join(dir, entry.Name()))
		check(t, err)
		after[entry.Name()] = string(text)
	}
	return after, failure
}

func TestAnExistingProjectGetsOnlyTheSettings(t *testing.T) {
	const table, member = "[tool.elasticcode]\nedition = 3\n", `"elasticcode": { "edition": 3 }`
	for _, test := range []struct{ before, changed files }{
		{files{"shop.py": "mine"}, files{"pyproject.toml": table}},
		{files{"pyproject.toml": "[project] # mine"}, files{"pyproject.toml": "[project] # mine\n" + table}},
		{files{"pyproject.toml": "a = 1\r\n"}, files{"pyproject.toml": "a = 1\r\n\r\n[tool.elasticcode]\r\nedition = 3\r\n"}},
		{files{"pyproject.toml": "[tool.elasticcode]\nedition = 1\n"}, nil},
		{files{"package.json": "{}", "tool.py": ""}, files{"package.json": "{" + member + "}"}},
		{files{"package.json": "{\n\t\"z\": {\"elasticcode\": 1.0}\n}\n"}, files{"package.json": "{\n\t\"z\": {\"elasticcode\": 1.0},\n\t" + member + "\n}\n"}},
		{files{"a.ts": ""}, files{"package.json": "{\n  " + member + "\n}\n"}},
		{files{"go.mod": "module mine\n"}, nil},
	} {
		want := maps.Clone(test.before)
		maps.Copy(want, test.changed)
		if got, err := initIn(t, "shop", "", test.before); err != nil || !maps.Equal(got, want) {
			t.Errorf("got %q (%v), want %q", got, err, want)
		}
	}
}

func TestARefusalChangesNothing(t *testing.T) {
	for language, before := range map[string]files{python: {"pyproject.toml": "[broken"}, typeScript: {"package.json": "[]"}, "rust": {}} {
		if got, err := initIn(t, "shop", language, before); err == nil || !maps.Equal(got, before) {
			t.Errorf("%s: got %q (%v), want an error and no change", language, got, err)
		}
	}
}

func TestANewProjectIsImportableAndKeepsOtherFiles(t *testing.T) {
	for dir, module := range map[string]string{"My Shop-2": "my_shop_2", "2go": "my_2go", "email": "email_app", "try": "try_app", "test": "my_test_app", "店": "app"} {
		got, err := initIn(t, dir, "", files{".gitignore": "mine"})
		if err != nil || got[module+".py"] == "" || got[".gitignore"] != "mine" || got[".dockerignore"] == "" {
			t.Errorf("%s: got %q (%v), want the module %s", dir, got, err, module)
		}
	}
}

func TestANewProjectHasTheSettingConcurrency(t *testing.T) {
	for name, file := range map[string]string{python: project.Pyproject, typeScript: project.PackageJSON} {
		rendered, err := language{name: name}.render("shop")
		check(t, err)
		if table, err := tableIn(file, rendered[file]); err != nil || table.Concurrency != 100 {
			t.Errorf("%s: got %v, %v", name, table, err)
		}
	}
}

func TestTheEditionIsTheNewest(t *testing.T) {
	n, err := strconv.Atoi(edition)
	check(t, err)
	if _, err := tableIn(project.Pyproject, []byte("[tool.elasticcode]\nedition = "+strconv.Itoa(n+1))); err == nil {
		t.Errorf("edition %d exists", n+1)
	}
}

func TestTheReadmeQuotesTheTemplate(t *testing.T) {
	readme, err := os.ReadFile("../../../../README.md")
	check(t, err)
	rendered, err := language{name: python}.render("cafe")
	check(t, err)
	blocks := regexp.MustCompile("(?s)```python\n((?:@task|@actor|@durable).*?)```").FindAllStringSubmatch(string(readme), -1)
	if len(blocks) != 3 {
		t.Errorf("the README has %d blocks, want a task, an actor and a durable function", len(blocks))
	}
	for _, block := range blocks {
		if !strings.Contains(string(rendered["cafe.py"]), block[1]) {
			t.Errorf("cafe.py does not contain:\n%s", block[1])
		}
	}
}
