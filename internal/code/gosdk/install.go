package gosdk

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
)

// DefaultFolder is where a project keeps its copy of the SDK, relative to its go.mod.
const DefaultFolder = "third_party/flow"

// An Installation describes what Install has done.
type Installation struct {
	Dir      string // has the SDK that the module uses
	IsClone  bool   // go.mod already named another directory, so no files were written
	Vendored bool   // the module's vendor directory needs an update

	Workspace string // the path of go.work, if that file was changed
}

// Install writes the SDK into the module that contains dir, and adds it to go.mod.
func Install(ctx context.Context, dir string) (done Installation, err error) {
	program, err := FindGo("this machine")
	if err != nil {
		return done, err
	}
	run := func(args ...string) ([]byte, error) {
		var failure bytes.Buffer
		command := exec.CommandContext(ctx, program, args...)
		command.Dir, command.Stderr = dir, &failure
		output, err := command.Output()
		if err != nil {
			return nil, errors.New(cmp.Or(strings.TrimSpace(failure.String()), err.Error()))
		}
		return bytes.TrimSpace(output), nil
	}
	file, err := run("env", "GOMOD")
	if err != nil || filepath.Base(string(file)) != "go.mod" {
		return done, cmp.Or(err, errors.New("the directory is not in a Go module; create one with: go mod init NAME"))
	}
	var module goModule
	if text, err := run("mod", "edit", "-json"); err != nil || json.Unmarshal(text, &module) != nil {
		return done, cmp.Or(err, errors.New("cannot read go.mod"))
	}
	root, edits := filepath.Dir(string(file)), []string{"mod", "edit", "-fmt"}
	if !slices.Contains(module.Require, modulePath{Module}) {
		edits = append(edits, "-require="+Module+"@v0.0.0")
	}
	if done.Dir, done.IsClone = module.clone(root); !done.IsClone {
		done.Dir, edits = filepath.Join(root, DefaultFolder), append(edits, "-replace="+Module+"=./"+DefaultFolder)
		if err := write(done.Dir); err != nil {
			return done, err
		}
	}
	_, missing := os.Stat(filepath.Join(root, "vendor", "modules.txt"))
	done.Vendored = missing == nil
	if _, err = run(edits...); err == nil {
		done.Workspace, err = chooseForWorkspace(run, done.Dir)
	}
	return done, err
}

type modulePath struct{ Path string }

// goModule is the output of go mod edit -json, or of go work edit -json.
type goModule struct {
	Use     []struct{ DiskPath string }
	Require []modulePath
	Replace []struct{ Old, New modulePath }
}

// clone returns the directory that replaces the SDK, if that exists and is not DefaultFolder.
func (m goModule) clone(root string) (dir string, ok bool) {
	for _, r := range m.Replace {
		if dir = r.New.Path; !filepath.IsAbs(dir) {
			dir = filepath.Join(root, dir)
		}
		if _, err := os.Stat(dir); err == nil && r.Old.Path == Module && dir != filepath.Join(root, DefaultFolder) {
			return dir, true
		}
	}
	return "", false
}

// write replaces an earlier copy of the SDK, but no other files.
func write(dir string) error {
	files, _ := os.ReadDir(dir)
	text, _ := os.ReadFile(filepath.Join(dir, "go.mod"))
	if len(files) > 0 && !bytes.HasPrefix(text, []byte("module "+Module)) {
		return fmt.Errorf("%s exists, and is not a copy of the SDK; move it elsewhere", dir)
	}
	if err := os.RemoveAll(dir); err != nil {
		return err
	}
	return os.CopyFS(dir, Files())
}
