package gosdk

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/elasticcode/flow/messages"
)

// LocalToolchain is the variable that keeps the go command from downloading another version of itself.
const LocalToolchain = "GOTOOLCHAIN=local"

// linked are the SDK's packages that a worker contains. A project's vendor/modules.txt lists them and
// cannot be overlaid, so a later SDK must not add one.
var linked = []string{"flow", "internal/api", "internal/schema", "internal/wire"}

// FindGo returns the path of the go command. where names this machine in the error.
func FindGo(where string) (string, error) {
	program, err := exec.LookPath("go")
	if err != nil {
		return "", messages.Errorf(messages.NotFound, "find Go", "", "the program go was not found in PATH on %s", where).WithHint("install Go 1.24 or later")
	}
	return program, nil
}

// A Build compiles a main package with this SDK instead of the project's copy. That keeps the worker
// protocol private.
type Build struct {
	Package string // relative to its module, such as ./cmd/shop
	Output  string // the absolute path of the program
	Scratch string // an absolute directory for the SDK, which the go command only reads
	Debug   bool   // keep the paths of files, and do not optimize
	// Go runs the go command in the module's directory, and returns the lines that it has printed.
	Go func(args ...string) ([]string, error)
}

// Run builds the program.
func (b Build) Run() error {
	// The overlay exists from the start, because an isolated build can read only such files.
	overlay := filepath.Join(b.Scratch, "overlay.json")
	if err := errors.Join(os.CopyFS(b.Scratch, Files()), os.WriteFile(overlay, nil, 0o600)); err != nil {
		return err
	}
	copied, err := b.findCopy()
	if err != nil {
		return err
	}
	replace := map[string]string{}
	for _, name := range linked {
		theirs, _ := fs.Glob(os.DirFS(copied), name+"/*.go") // the pattern is valid
		for _, file := range theirs {
			replace[filepath.Join(copied, file)] = ""
		}
		ours, _ := fs.Glob(os.DirFS(b.Scratch), name+"/*.go")
		for _, file := range ours {
			replace[filepath.Join(copied, file)] = filepath.Join(b.Scratch, file)
		}
	}
	text, err := json.Marshal(map[string]any{"Replace": replace})
	if err := errors.Join(err, os.WriteFile(overlay, text, 0o600)); err != nil {
		return err
	}
	args := []string{"build", "-trimpath"}
	if b.Debug { // these flags override GOFLAGS
		args = []string{"build", "-trimpath=false", "-gcflags=all=-N -l", "-ldflags=-s=false"}
	}
	_, err = b.Go(append(args, "-buildvcs=false", "-overlay", overlay, "-o", b.Output, b.Package)...)
	return err
}

// findCopy returns the directory of the project's copy of the SDK, and checks that the package is a program.
func (b Build) findCopy() (dir string, err error) {
	lines, err := b.Go("list", "-e", "-find", "-buildvcs=false", "-f", `{{if eq .ImportPath "`+Module+`/flow"}}sdk={{.Dir}}{{else}}package={{.Name}}{{end}}`, b.Package, Module+"/flow")
	for _, line := range lines {
		switch name, value, _ := strings.Cut(line, "="); {
		case name == "sdk" && value != "":
			dir = filepath.Dir(value)
		case name == "package" && value != "" && value != "main":
			return "", fmt.Errorf("%s is the package %s, but an app must be a main package that calls flow.Main", b.Package, value)
		}
	}
	if err == nil && dir == "" {
		err = errors.New("the module does not contain Flow's SDK; run flowcli sdk go, and commit go.mod and " + DefaultFolder)
	}
	return dir, err
}
