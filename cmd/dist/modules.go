package main

import (
	"archive/zip"
	"bytes"
	"fmt"
	"io/fs"
	"os/exec"
	"path"
	"strings"
	"time"
)

const rootModule = "github.com/elasticcode/flow"

// moduleFolders are the modules that users import.
var moduleFolders = []string{".", "sdk/go", "sdk/go/flownode"}

// goProxy returns the files of a folder that serves a repository's last commit as GOPROXY=file://FOLDER.
// The modules have the same checksums as if the go command had fetched them from git.
func goProxy(repository string, at time.Time) (map[string][]byte, error) {
	archive, err := exec.Command("git", "-C", repository, "-c", "core.autocrlf=input", "-c", "core.eol=lf", "archive", "--format=zip", "-0", "HEAD").Output()
	if err != nil {
		return nil, fmt.Errorf("cannot read the last commit with git archive: %w", err)
	}
	commit, err := zip.NewReader(bytes.NewReader(archive), int64(len(archive)))
	if err != nil {
		return nil, err
	}
	return moduleFiles(commit, at)
}

// moduleFiles implements https://go.dev/ref/mod#goproxy-protocol.
func moduleFiles(commit fs.FS, at time.Time) (map[string][]byte, error) {
	number, err := fs.ReadFile(commit, "VERSION")
	if err != nil {
		return nil, err
	}
	files, version := map[string][]byte{}, "v"+strings.TrimSpace(string(number))
	for _, folder := range moduleFolders {
		module := path.Join(rootModule, folder)
		source, err := fs.Sub(commit, folder)
		if err != nil {
			return nil, err
		}
		name := module + "/@v/" + version
		files[module+"/@v/list"] = []byte(version + "\n")
		files[name+".info"] = fmt.Appendf(nil, `{"Version":%q,"Time":%q}`, version, at.Format(time.RFC3339))
		if files[name+".mod"], err = fs.ReadFile(source, "go.mod"); err != nil {
			return nil, err
		}
		if files[name+".zip"], err = moduleZip(source, module+"@"+version+"/"); err != nil {
			return nil, fmt.Errorf("cannot pack module %s: %w", module, err)
		}
	}
	return files, nil
}

// moduleZip packs a module's regular files, without nested modules and vendored packages.
func moduleZip(source fs.FS, prefix string) ([]byte, error) {
	var packed bytes.Buffer
	archive := zip.NewWriter(&packed)
	err := fs.WalkDir(source, ".", func(name string, e fs.DirEntry, err error) error {
		if err != nil || name == "." {
			return err
		}
		if e.IsDir() {
			if _, err := fs.Stat(source, name+"/go.mod"); err == nil || path.Base(path.Dir(name)) == "vendor" {
				return fs.SkipDir
			}
		}
		if !e.Type().IsRegular() {
			return nil
		}
		content, err := fs.ReadFile(source, name)
		if err != nil {
			return err
		}
		file, err := archive.Create(prefix + name)
		if err == nil {
			_, err = file.Write(content)
		}
		return err
	})
	if err == nil {
		err = archive.Close()
	}
	return packed.Bytes(), err
}
