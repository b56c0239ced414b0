package gosdk

import (
	"fmt"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func contents(t *testing.T, files fs.FS) map[string]string {
	t.Helper()
	all := map[string]string{}
	must(t, fs.WalkDir(files, ".", func(name string, e fs.DirEntry, err error) error {
		if name == "flownode" { // it is a separate module
			return fs.SkipDir
		}
		if err != nil || e.IsDir() || strings.HasSuffix(name, "_test.go") {
			return err
		}
		text, err := fs.ReadFile(files, name)
		all[name] = string(text)
		return err
	}))
	return all
}

func TestTheEmbeddedCopyIsCurrent(t *testing.T) {
	packed := contents(t, Files())
	if !maps.Equal(packed, contents(t, os.DirFS("../../../sdk/go"))) {
		t.Error("sdk.zip differs from sdk/go; run make generate")
	}
	for name := range packed {
		if dir := path.Dir(name); dir != "." && dir != "flowtest" && !slices.Contains(linked, dir) {
			t.Errorf("%s is in a new package, which the vendor directories of deployed projects lack", name)
		}
	}
}

// project is a user's directory.
type project struct {
	t   *testing.T
	dir string
}

func (p project) write(name, text string) {
	p.t.Helper()
	must(p.t, os.MkdirAll(filepath.Join(p.dir, path.Dir(name)), 0o700))
	must(p.t, os.WriteFile(filepath.Join(p.dir, name), []byte(text), 0o600))
}

func (p project) run(args ...string) ([]string, error) {
	command := exec.Command("go", args...)
	command.Dir, command.Env = p.dir, append(os.Environ(), "GOPROXY=off", LocalToolchain)
	out, err := command.CombinedOutput()
	if err != nil {
		err = fmt.Errorf("%w: %s", err, out)
	}
	return strings.Split(strings.TrimSpace(string(out)), "\n"), err
}

func (p project) build(name string) error {
	return Build{Package: name, Output: filepath.Join(p.t.TempDir(), "program"), Scratch: p.t.TempDir(), Go: p.run}.Run()
}

func (p project) install() Installation {
	p.t.Helper()
	done, err := Install(p.t.Context(), p.dir)
	must(p.t, err)
	return done
}

func wantError(t *testing.T, err error, text string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), text) {
		t.Errorf("got %v, want an error with %q", err, text)
	}
}

func TestAProjectWithDependenciesBuildsWithTheEmbeddedSDK(t *testing.T) {
	p := project{t, t.TempDir()}
	p.write("go.mod", "module shop\ngo 1.24\nrequire example.com/tax v1.0.0\nreplace example.com/tax => ./tax\n")
	p.write("tax/go.mod", "module example.com/tax\ngo 1.24\n")
	p.write("tax/tax.go", "package tax\n")
	p.write("lib/lib.go", "package lib\n")
	p.write("main.go", `package main; import (_ "example.com/tax"; "`+Module+`/flow"); func main() { flow.Main() }`)
	wantError(t, p.build("."), "flowcli sdk go")
	p.install()
	p.write(DefaultFolder+"/flow/removed.go", "not Go")
	p.install()
	for _, command := range []string{"tidy", "vendor"} {
		_, err := p.run("mod", command)
		must(t, err)
	}
	modules, err := p.run("list", "-mod=mod", "-m", "-f", "{{.Path}} {{.GoVersion}}", "all")
	if want := []string{"shop 1.24", "example.com/tax 1.24", Module + " 1.24"}; !slices.Equal(modules, want) {
		t.Errorf("the modules are %q, %v", modules, err)
	}
	// The project's copy is of another release.
	p.write("vendor/"+Module+"/flow/old.go", "package flow\nfunc Main() {}\n")
	p.write("vendor/"+Module+"/internal/wire/frame.go", "package wire\n")
	must(t, os.Remove(filepath.Join(p.dir, "vendor", Module, "flow/runner.go")))
	must(t, p.build("."))
	wantError(t, p.build("./lib"), "must be a main package")
}

func TestTheSDKWorksBesideThePackageClient(t *testing.T) {
	p := project{t, t.TempDir()}
	root, err := filepath.Abs("../../..")
	must(t, err)
	sums, err := os.ReadFile(filepath.Join(root, "go.sum"))
	must(t, err)
	requirements, err := os.ReadFile(filepath.Join(root, "go.mod"))
	must(t, err)
	p.write("go.sum", string(sums))
	p.write("go.mod", strings.Replace(string(requirements), "module github.com/elasticcode/flow",
		"module shop\nrequire github.com/elasticcode/flow v0.0.0\nreplace github.com/elasticcode/flow => "+root, 1))
	p.write("main.go", `package main; import (_ "github.com/elasticcode/flow/client"; _ "`+Module+`/flow"); func main() {}`)
	p.install()
	_, err = p.run("list", "-deps", ".") // fails for a missing or ambiguous import, without compiling the client
	must(t, err)
}

func TestInstallKeepsClonesAndOtherFiles(t *testing.T) {
	p := project{t, t.TempDir()}
	_, err := Install(t.Context(), p.dir)
	wantError(t, err, "go mod init")
	p.write("go.mod", "module shop\ngo 1.24\nreplace "+Module+" => ./clone\n")
	p.write(DefaultFolder+"/notes.txt", "mine")
	_, err = Install(t.Context(), p.dir)
	wantError(t, err, "is not a copy of the SDK")
	p.write("clone/go.mod", "module "+Module)
	if done := p.install(); !done.IsClone || len(contents(t, os.DirFS(filepath.Join(p.dir, DefaultFolder)))) != 1 {
		t.Errorf("%+v", done)
	}
}
