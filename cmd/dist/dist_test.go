package main

import (
	"archive/tar"
	"archive/zip"
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
	"time"
)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestNodeIsNotBuiltForWindows(t *testing.T) {
	got, err := targetsFor([]string{"windows/amd64", "linux/arm64", "linux/arm64"})
	check(t, err)
	want := []target{
		{"flow-node", "./cmd/node", "linux", "arm64"},
		{"flowcli", "./cmd/flowcli", "linux", "arm64"},
		{"flowcli", "./cmd/flowcli", "windows", "amd64"},
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
	if all, _ := targetsFor(nil); len(all) != 10 {
		t.Errorf("got %d targets by default, want 10", len(all))
	}
	if _, err := targetsFor([]string{"macos/arm64"}); err == nil || !strings.Contains(err.Error(), "darwin/arm64") {
		t.Errorf("error %v does not list the supported platforms", err)
	}
}

func TestArchivesContainTheProgramAndNotices(t *testing.T) {
	r := release{version: "release/v1", time: time.Unix(1e9, 0)}
	name, data, err := r.pack(target{program: "flowcli", goos: "linux", goarch: "arm64"}, []byte("program"), []byte("notices"))
	check(t, err)
	plain, err := gzip.NewReader(bytes.NewReader(data))
	check(t, err)
	got := []string{name}
	for archive := tar.NewReader(plain); ; {
		header, err := archive.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		check(t, err)
		content, err := io.ReadAll(archive)
		check(t, err)
		got = append(got, fmt.Sprintf("%s %o %s", header.Name, header.Mode, content))
	}

	name, data, err = r.pack(target{program: "flowcli", goos: "windows", goarch: "amd64"}, []byte("program"), []byte("notices"))
	check(t, err)
	archive, err := zip.NewReader(bytes.NewReader(data), int64(len(data)))
	check(t, err)
	got = append(got, name)
	for _, f := range archive.File {
		content, err := fs.ReadFile(archive, f.Name)
		check(t, err)
		got = append(got, fmt.Sprintf("%s %s", f.Name, content))
	}

	want := []string{
		"flowcli_release-v1_linux_arm64.tar.gz",
		"flowcli_release-v1_linux_arm64/flowcli 755 program",
		"flowcli_release-v1_linux_arm64/THIRD_PARTY_NOTICES.txt 644 notices",
		"flowcli_release-v1_windows_amd64.zip",
		"flowcli_release-v1_windows_amd64/flowcli.exe program",
		"flowcli_release-v1_windows_amd64/THIRD_PARTY_NOTICES.txt notices",
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestNoticesCoverOnlyWhatIsShipped(t *testing.T) {
	dir := t.TempDir()
	check(t, os.CopyFS(dir, fstest.MapFS{
		"mod/LICENSE":              {Data: []byte("module license")},
		"mod/NOTICE.txt":           {Data: []byte("module notice")},
		"mod/notice.go":            {Data: []byte("omitted source")},
		"mod/copied/COPYING":       {Data: []byte("copied license")},
		"mod/copied/inner/code.go": {},
		"mod/unused/LICENSE":       {Data: []byte("omitted license")},
		"package-lock.json": {Data: []byte(`{"packages": {"": {},
			"node_modules/@s/a": {"version": "1"},
			"node_modules/@s/a/node_modules/b": {"version": "2", "license": "MIT"},
			"node_modules/omitted": {"dev": true}}}`)},
		"node_modules/@s/a/LICENSE.md":              {Data: []byte("npm license")},
		"node_modules/@s/a/node_modules/b/index.js": {},
	}))
	root := filepath.Join(dir, "mod")
	bundled, err := npmPackages(dir)
	check(t, err)
	modules := goModules("fmt\t/omitted\nm/copied/inner\t" + filepath.Join(root, "copied", "inner") + "\tm@v1\t" + root)
	text, err := formatNotices("flowcli", append(modules, bundled...))
	check(t, err)
	for _, want := range []string{"\nm@v1\n", "module license", "module notice", "copied license", "\n@s/a@1\n", "npm license", "\nb@2\n", "declares the license MIT"} {
		if !bytes.Contains(text, []byte(want)) {
			t.Errorf("notices lack %q", want)
		}
	}
	if bytes.Contains(text, []byte("omitted")) || bytes.Contains(text, []byte(dir)) {
		t.Errorf("notices contain unused code or a local path:\n%s", text)
	}
	if _, err := formatNotices("flowcli", []component{{name: "bare", root: t.TempDir()}}); err == nil {
		t.Error("a component without a license was accepted")
	}
}
