package gosdk

import (
	"encoding/json"
	"path/filepath"
	"slices"
	"strings"
)

// chooseForWorkspace points go.work at the SDK in dir, if another module of the workspace has its own
// copy. The go command refuses conflicting replacements unless go.work overrides them
// (https://go.dev/ref/mod#go-work-file-replace). It returns the path of go.work if it has changed that file.
func chooseForWorkspace(run func(args ...string) ([]byte, error), dir string) (string, error) {
	file, err := run("env", "GOWORK")
	if err != nil || !filepath.IsAbs(string(file)) {
		return "", err
	}
	read := func(args ...string) (m goModule) {
		text, _ := run(args...) // the next build reports a broken file
		_ = json.Unmarshal(text, &m)
		return m
	}
	root, work := filepath.Dir(string(file)), read("work", "edit", "-json")
	if chosen := work.replacement(root); chosen != "" && !strings.HasSuffix(filepath.ToSlash(chosen), DefaultFolder) {
		return "", nil // the user has selected a clone
	}
	var copies []string
	for _, use := range work.Use {
		folder := resolve(root, use.DiskPath)
		if copied := read("mod", "edit", "-json", filepath.Join(folder, "go.mod")).replacement(folder); copied != "" && !slices.Contains(copies, copied) {
			copies = append(copies, copied)
		}
	}
	if len(copies) < 2 || !slices.Contains(copies, dir) {
		return "", nil
	}
	relative, err := filepath.Rel(root, dir)
	if err == nil {
		_, err = run("work", "edit", "-replace="+Module+"=./"+filepath.ToSlash(relative))
	}
	return string(file), err
}

// replacement returns the directory that replaces the SDK in the go.mod or go.work of root, or "".
func (m goModule) replacement(root string) string {
	for _, r := range m.Replace {
		if r.Old.Path == Module {
			return resolve(root, r.New.Path)
		}
	}
	return ""
}

func resolve(root, path string) string {
	if filepath.IsAbs(path) {
		return path
	}
	return filepath.Join(root, path)
}
