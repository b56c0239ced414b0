package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
)

// A goPackage is an entry in the output of go list.
type goPackage struct {
	Dir              string // relative to the root
	Name, ImportPath string
	GoFiles, Deps    []string
	Module           struct{ Path, Dir string }
}

// listPackages lists the packages in comma-separated folders.
func listPackages(folders string, flags ...string) ([]goPackage, error) {
	args := append([]string{"list", "-json=Dir,Name,ImportPath,GoFiles,Deps,Module"}, flags...)
	for folder := range strings.SplitSeq(folders, ",") {
		args = append(args, "./"+folder)
	}
	out, err := output(".", "go", args...)
	if err != nil {
		return nil, err
	}
	var listed []goPackage
	for decoder := json.NewDecoder(bytes.NewReader(out)); decoder.More(); {
		var p goPackage
		if err := decoder.Decode(&p); err != nil {
			return nil, err
		}
		if p.Dir, err = filepath.Rel(p.Module.Dir, p.Dir); err != nil {
			return nil, err
		}
		listed = append(listed, p)
	}
	return listed, nil
}

// output runs a program in a folder of the checkout, and returns its standard output.
func output(folder, program string, args ...string) ([]byte, error) {
	var stderr bytes.Buffer
	c := exec.Command(program, args...)
	c.Dir, c.Stderr = filepath.Join(*root, folder), &stderr
	out, err := c.Output()
	if err != nil {
		return nil, fmt.Errorf("%s %s: %w\n%s", program, args[0], err, &stderr)
	}
	return out, nil
}
