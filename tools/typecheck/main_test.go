package main

import (
	"os"
	"strings"
	"testing"
	"testing/fstest"
)

func TestADependencyIsCheckedForTheChosenSystem(t *testing.T) {
	dir := t.TempDir()
	if err := os.CopyFS(dir, fstest.MapFS{
		"go.mod":             {Data: []byte("module example\ngo 1.24\n")},
		"main.go":            {Data: []byte("package main\nimport \"example/disk\"\nfunc main() { disk.Open() }\n")},
		"disk/disk.go":       {Data: []byte("package disk\nfunc Open() { lock() }\n")},
		"disk/lock_linux.go": {Data: []byte("package disk\nfunc lock() {}\n")},
	}); err != nil {
		t.Fatal(err)
	}
	t.Chdir(dir)
	t.Setenv("GOOS", "linux")
	if err := check([]string{"."}); err != nil {
		t.Errorf("linux: %v", err)
	}
	t.Setenv("GOOS", "wasip1")
	t.Setenv("GOARCH", "wasm")
	if err := check([]string{"."}); err == nil || !strings.Contains(err.Error(), "undefined: lock") {
		t.Errorf("wasip1: got %v, want an undefined function", err)
	}
}
