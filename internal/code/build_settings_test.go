package code

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/elasticcode/flow/messages"
)

func checkoutWithFiles(t *testing.T, files map[string]string) checkout {
	t.Helper()
	c := checkout{dir: t.TempDir(), module: module{file: "src/m.ts"}}
	for name, text := range files {
		if err := os.WriteFile(filepath.Join(c.dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return c
}

func TestIgnoredSettingsAreNamed(t *testing.T) {
	for _, row := range []struct{ file, text, want string }{
		{"pyproject.toml", "[project]\nrequires-python = '>=3.12'", "requires-python in pyproject.toml asks for Python >=3.12, but workers run 3.11.2"},
		{"pyproject.toml", "[project]\nrequires-python = '~=3.9'", ""},
		{".python-version", "3.13\n", ".python-version asks for Python 3.13"},
		{".python-version", "3.13\n3.11.9\n", ""},
		{"poetry.lock", "", "poetry.lock is ignored"},
		{".nvmrc", "v22.1.0", ".nvmrc asks for Node.js 22.1.0"},
		{".nvmrc", "lts/*", ""},
		{"package.json", `{"engines": {"node": "^18.1 || ~20.4 || >20 || 16.x"}}`, "engines.node in package.json"},
		{"package.json", `{"engines": {"node": "^18.1 || ^20.4"}}`, ""},
		{"package.json", `{"engines": {"node": "18 - 20"}}`, ""},
		{"package.json", `{"engines": {"node": ">= 18 <21"}}`, ""},
		{"tsconfig.json", `{"include": ["a/*"], "extends": "./base", "exclude": ["*/b"]}`, "emitDecoratorMetadata in base.json"},
		{"tsconfig.json", `{"extends": "./base", "compilerOptions": {"emitDecoratorMetadata": false}}`, ""},
		{"tsconfig.json", `{"extends": "./tsconfig.json"} // "emitDecoratorMetadata": true`, ""},
	} {
		c := checkoutWithFiles(t, map[string]string{row.file: row.text, "base.json": `{"compilerOptions": {"emitDecoratorMetadata": true}}`})
		notes := append(python{nil, interpreter{Version: "3.11.2"}}.ignoredSettings(nil, c), nodejs{nil, interpreter{Version: "20.9.0"}}.ignoredSettings(nil, c)...)
		if got := strings.Join(notes, "\n"); !strings.HasPrefix(got, row.want) || row.want == "" && got != "" {
			t.Errorf("%s with %s: got %q, want %q", row.file, row.text, got, row.want)
		}
	}
}

func TestMarkersAreEvaluatedForThePlatform(t *testing.T) {
	for marker, want := range map[string]markerValue{
		`platform_system == "Linux" and platform_machine=='aarch64'`:  markerTrue,
		`os_name == 'posix' or os_name == 'nt' and os_name == 'nt'`:   markerTrue,
		`(os_name == 'posix' or os_name == 'nt') and os_name == 'nt'`: markerFalse,
		`'linux' not in sys_platform and python_version < '3.12'`:     markerFalse,
		`sys_platform != 'darwin' and python_version < '3.12'`:        markerUnknown,
		`(sys_platform == '`: markerUnknown,
	} {
		if got := evaluateMarker(marker, "linux", "arm64"); got != want {
			t.Errorf("%s: got %d, want %d", marker, got, want)
		}
	}
}

func TestUVSourcesAreChosenByPlatform(t *testing.T) {
	const (
		foreign = `{path = "nt.whl", marker = "os_name == 'nt'"}`
		own     = `{path = "posix.whl", marker = "os_name == 'posix'"}`
		unknown = `{path = "new.whl", marker = "platform_release > '6'"}`
	)
	for _, row := range []struct {
		source, requirements string
		level                uint32
		want                 string // empty for an error
	}{
		{"[" + foreign + "]", "", 0, "six"},
		{"[" + foreign + "," + own + "]", "", 0, "./posix.whl"},
		{`[{index = "gpu", extra = "gpu"}]`, "", 0, "six"},
		{foreign, "", 0, "./nt.whl"},
		{foreign, "", messages.LevelEarlyVariables, "six"},
		{"[" + unknown + "]", "", 0, ""},
		{"[" + unknown + "]", "six==1", 0, "six==1"},
	} {
		c := checkoutWithFiles(t, map[string]string{pyprojectFile: "[project]\ndependencies = ['six']\n[tool.uv.sources]\nsix = " + row.source})
		c.level = row.level
		n, err := new(Source).needsOf(&messages.Processor{Requirements: row.requirements}, interpreter{}, c)
		if n.Requirements != row.want || (err != nil) != (row.want == "") {
			t.Errorf("%+v: got %q, %v", row, n.Requirements, err)
		}
	}
}

func TestPythonBuildCommandGeneratesFilesInACopy(t *testing.T) {
	s, p := newSource(t), newRepository(t, map[string]string{"app/pyproject.toml": "[tool.elasticcode]\n", "app/m.py": "from generated import prefix\n"}).processor("m")
	provideSecrets(s, "token-value")
	p.BuildSecrets = []string{"TOKEN=index"}
	p.Build = `test -z "$TOKEN" && python -c 'import elasticcode, sys; print("prefix =", repr(sys.prefix))' > generated.py`
	e, err := s.Prepare(t.Context(), p, nil)
	if err != nil {
		t.Fatal(err)
	}
	if got := evaluate(t, e, "m.prefix == sys.prefix"); got != "True" {
		t.Error("the command did not run in the project's environment")
	}
	for command, want := range map[string]string{
		"cat generated.py": "the build command failed", // each command gets a new copy
		"cd .. && rm -r app && ln -s " + t.TempDir() + " app": "replaced the folder ./app",
	} {
		p.Build = command
		_, err = s.Prepare(t.Context(), p, nil)
		refused(t, err, messages.Invalid, want)
	}
	p.UseContainer = true
	refused(t, checkBuild(p, module{}), messages.Invalid, "in a container")
}
