package code

import (
	"archive/zip"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/elasticcode/flow/internal/code/codetest"
	"github.com/elasticcode/flow/internal/code/python"
	"github.com/elasticcode/flow/messages"
)

// writeWheel writes a pure Python wheel with these files into a folder.
func writeWheel(t *testing.T, dir, name, version string, files map[string]string) {
	t.Helper()
	info := name + "-" + version + ".dist-info/"
	files[info+"METADATA"] = fmt.Sprintf("Metadata-Version: 2.1\nName: %s\nVersion: %s\n", name, version)
	files[info+"WHEEL"] = "Wheel-Version: 1.0\nGenerator: test\nRoot-Is-Purelib: true\nTag: py3-none-any\n"
	files[info+"RECORD"] = ""
	var packed strings.Builder
	archive := zip.NewWriter(&packed)
	for file, text := range files {
		header := &zip.FileHeader{Name: file}
		header.SetMode(0o755)
		w, err := archive.CreateHeader(header)
		if err == nil {
			_, err = w.Write([]byte(text))
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	if err := archive.Close(); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, name+"-"+version+"-py3-none-any.whl"), []byte(packed.String()), 0o600); err != nil {
		t.Fatal(err)
	}
}

// sourceWithWheels returns a source that may use uv, and the only folder in which it finds packages.
// The folder has versions 1 and 2 of the package little.
func sourceWithWheels(t *testing.T) (s *Source, wheels string) {
	t.Helper()
	needPip(t)
	if _, err := exec.LookPath("uv"); err == nil {
		t.Skip("SKIPPED: the uv on PATH would be used instead of the node's own copy")
	}
	s, wheels = newSource(t), t.TempDir()
	s.python.PipOnly = false
	t.Setenv("PIP_FIND_LINKS", wheels)
	t.Setenv("PIP_CONFIG_FILE", os.DevNull)
	for _, version := range []string{"1", "2"} {
		writeWheel(t, wheels, "little", version, map[string]string{"little.py": "version = " + version})
	}
	return s, wheels
}

// publishUV adds a package uv whose program is a shell script.
func publishUV(t *testing.T, wheels, script string) {
	t.Helper()
	_, version, _ := strings.Cut(python.UVPackage, "==")
	writeWheel(t, wheels, "uv", version, map[string]string{"uv-" + version + ".data/scripts/uv": "#!/bin/sh\n" + script})
}

// prepareWith prepares the module m with some requirements, and returns the progress lines too.
func prepareWith(t *testing.T, s *Source, p *messages.Processor, requirements string) (messages.Environment, string, error) {
	t.Helper()
	var said strings.Builder
	p.Requirements = requirements
	e, err := s.Prepare(t.Context(), p, func(line string) { said.WriteString(line + "\n") })
	return e, said.String(), err
}

func TestUVIsInstalledOnceAndGetsTheSettingsOfPip(t *testing.T) {
	s, wheels := sourceWithWheels(t)
	publishUV(t, wheels, `echo "index=$UV_DEFAULT_INDEX extra=$UV_INDEX links=${UV_FIND_LINKS##*/}"; echo "$@" | tr ' ' '\n'`)
	config := filepath.Join(t.TempDir(), "pip.conf")
	if err := os.WriteFile(config, []byte("[global]\nindex-url = file:///global\nextra_index_url =\n file:///a\n file:///b\n[install]\nindex-url = file:///install\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PIP_CONFIG_FILE", config)
	p := codetest.NewRepository(t, map[string]string{"m.py": ""}).Processor("m")
	_, said, err := prepareWith(t, s, p, "little")
	for _, want := range []string{"installing " + python.UVPackage, "index=file:///install extra=file:///a file:///b links=" + filepath.Base(wheels), "--compile-bytecode", "unsafe-best-match", "--no-index"} {
		if err != nil || !strings.Contains(said, want) {
			t.Errorf("%v; %q is missing from:\n%s", err, want, said)
		}
	}
	// The index in a requirements file takes precedence, as it does for pip.
	_, said, err = prepareWith(t, s, p, "--index-url file:///own\nlittle")
	if err != nil || !strings.Contains(said, "index= extra=") || strings.Contains(said, python.UVPackage) {
		t.Errorf("the second build: %v\n%s", err, said)
	}
}

func TestASecretForPipReachesTheInstallerOfANodeWithUVOnItsPath(t *testing.T) {
	for variable, want := range map[string]string{"PIP_EXTRA_INDEX_URL": "the node's copy has ***", "UV_INDEX": "the uv on PATH has ***"} {
		t.Run(variable, func(t *testing.T) {
			s, wheels := sourceWithWheels(t)
			publishUV(t, wheels, `echo "the node's copy has $UV_INDEX"`)
			programs := t.TempDir()
			script := "#!/bin/sh\nif [ $1 = venv ]; then exec $3 -m venv --without-pip $4; fi\necho \"the uv on PATH has $UV_INDEX\"\n"
			if err := os.WriteFile(filepath.Join(programs, "uv"), []byte(script), 0o700); err != nil {
				t.Fatal(err)
			}
			t.Setenv("PATH", programs+string(os.PathListSeparator)+os.Getenv("PATH"))
			provideSecrets(s, "file:///private")
			p := codetest.NewRepository(t, map[string]string{"m.py": ""}).Processor("m")
			p.BuildSecrets = []string{variable + "=index"}
			if _, said, err := prepareWith(t, s, p, "little"); err != nil || !strings.Contains(said, want) {
				t.Errorf("%v; %q is missing from:\n%s", err, want, said)
			}
		})
	}
}

func TestPipInstallsWhatUVDoesNot(t *testing.T) {
	for name, c := range map[string]struct{ script, setting, want string }{
		"uv is not available":    {"", "", "cannot install uv"},
		"uv fails":               {"echo too strict; exit 2", "", "too strict"},
		"uv lacks a pip setting": {"exit 0", "PIP_PREFER_BINARY", "pip's setting prefer-binary"},
	} {
		t.Run(name, func(t *testing.T) {
			s, wheels := sourceWithWheels(t)
			if c.script != "" {
				publishUV(t, wheels, c.script)
			}
			if c.setting != "" {
				t.Setenv(c.setting, "1")
			}
			e, said, err := prepareWith(t, s, codetest.NewRepository(t, map[string]string{"m.py": "import little"}).Processor("m"), "little")
			if err != nil || !strings.Contains(said, c.want) || evaluate(t, e, "m.little.version") != "2" {
				t.Fatalf("%v:\n%s", err, said)
			}
			if tool := s.pythonInstaller().UVTool(t.Context(), func(line string) { t.Errorf("the next build reported: %s", line) }); (tool == "") != (c.script == "") {
				t.Errorf("the next build has the tool %q", tool)
			}
		})
	}
}

func TestPipDoesNotReplaceUVForAProjectWithItsOwnIndex(t *testing.T) {
	for name, c := range map[string]struct {
		script, setting string
		kind            messages.KindError
		want            string
	}{
		"uv is not available":    {"", "", messages.Unavailable, "only uv reads the indexes"},
		"uv fails":               {"echo access denied; exit 2", "", messages.Invalid, "access denied"},
		"uv lacks a pip setting": {"exit 0", "PIP_PREFER_BINARY", messages.Invalid, "pip's setting prefer-binary"},
	} {
		t.Run(name, func(t *testing.T) {
			s, wheels := sourceWithWheels(t)
			if c.script != "" {
				publishUV(t, wheels, c.script)
			}
			if c.setting != "" {
				t.Setenv(c.setting, "1")
			}
			r := codetest.NewRepository(t, map[string]string{"m.py": "", "pyproject.toml": "[project]\nname = 'm'\n[build-system]\n[[tool.uv.index]]\nurl = 'file:///private'\n"})
			_, said, err := prepareWith(t, s, r.Processor("m"), "")
			codetest.WantError(t, err, c.kind, c.want)
			if strings.Contains(said, "trying pip") {
				t.Error(said)
			}
		})
	}
}

func TestVersionsComeFromTheLockFile(t *testing.T) {
	s, _ := sourceWithWheels(t)
	s.python.PipOnly = true
	lock := func(version string) string {
		return "[[package]]\nname = 'little'\nversion = '" + version + "'\nsource = { registry = 'file:///index' }\n"
	}
	r := codetest.NewRepository(t, map[string]string{"m.py": "import little", "pyproject.toml": "[project]\ndependencies = ['little']\n", "uv.lock": lock("1")})
	e, _, err := prepareWith(t, s, r.Processor("m"), "")
	if err != nil || evaluate(t, e, "m.little.version") != "1" {
		t.Fatalf("the locked version is not installed: %v", err)
	}
	r.Commit("lock a missing version", map[string]string{"uv.lock": lock("3")})
	_, _, err = prepareWith(t, s, r.Processor("m"), "")
	codetest.WantError(t, err, messages.Invalid, "little==3")
	// This is the environment that a release without support for uv.lock has built.
	r.Commit("lock nothing", map[string]string{"uv.lock": "version = 1\n"})
	if _, _, err = prepareWith(t, s, r.Processor("m"), ""); err != nil {
		t.Fatal(err)
	}
	r.Commit("lock a missing version again", map[string]string{"uv.lock": lock("3")})
	if e, _, err = prepareWith(t, s, r.Processor("m"), ""); err != nil || !strings.Contains(strings.Join(e.Notes, ""), "without uv.lock") {
		t.Errorf("%v, with the notes %q", err, e.Notes)
	}
}

func TestStaleLockFileFailsOnlyNewCommits(t *testing.T) {
	s, _ := sourceWithWheels(t)
	s.python.PipOnly = true
	r := codetest.NewRepository(t, map[string]string{"m.py": "import little", "pyproject.toml": "[project]\ndependencies = ['little>=2']\n",
		"uv.lock": "[[package]]\nname = 'little'\nversion = '1'\nsource = { registry = 'file:///index' }\n"})
	e, _, err := prepareWith(t, s, r.Processor("m"), "")
	if err != nil || evaluate(t, e, "m.little.version") != "2" {
		t.Fatalf("the required version is not installed: %v", err)
	}
	if want := "it has little 1, but the project requires little>=2"; !strings.Contains(strings.Join(e.Notes, ""), want) {
		t.Errorf("the notes %q lack %q", e.Notes, want)
	}
	p := r.Processor("m")
	p.CommitLevel = messages.Level080
	if _, _, err := prepareWith(t, s, p, ""); err == nil || !strings.Contains(err.Error(), "uv.lock is out of date: it has little 1") {
		t.Errorf("a new commit: %v", err)
	}
}
