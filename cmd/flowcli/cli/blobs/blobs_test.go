package blobs

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/elasticcode/flow/cmd/flowcli/cli"
)

func TestSaveStaysInItsDirectoryAndOverwritesNothing(t *testing.T) {
	c := cli.New(cli.System{Err: io.Discard, Getenv: func(string) string { return "" }})
	c.API, c.User, c.SaveTo = "127.0.0.1:1", "me", t.TempDir() // inline blobs need no node
	save := func(value string) error {
		return Save(t.Context(), c, Find(strings.ReplaceAll(value, "BLOB", `{"$flow.blob":"data:x;base64,aGk=","size":2}`), "result"))
	}
	os.WriteFile(filepath.Join(c.SaveTo, "a.bin"), []byte("mine"), 0o600)
	if err := save(`{"a": BLOB, "../b": [1e999, BLOB], "..": {"$flow.dir": {"x/y": BLOB, "z": BLOB}}}`); err != nil {
		t.Fatal(err)
	}
	for path, want := range map[string]string{"a.bin": "mine", "a-2.bin": "hi", ".._b-1.bin": "hi", "blob/x/y": "hi", "blob/z": "hi"} {
		if got, err := os.ReadFile(filepath.Join(c.SaveTo, path)); string(got) != want {
			t.Errorf("%s has %q, %v", path, got, err)
		}
	}
	if err := save(`{"$flow.dir": {"../x": BLOB}}`); err == nil {
		t.Error("a path outside of the directory was saved")
	}
}

func TestUploadRejectsALinkCycle(t *testing.T) {
	files := &fileList{root: t.TempDir()}
	os.Symlink(".", filepath.Join(files.root, "loop"))
	if err := files.add(".", nil); err == nil || !strings.Contains(err.Error(), "parent directories") {
		t.Errorf("got %v", err)
	}
}

func TestUploadRejectsAnEmptyPath(t *testing.T) {
	if files := new(fileList); files.add(".", nil) == nil {
		t.Errorf("it would upload %d files from the current directory", len(files.paths))
	}
}
