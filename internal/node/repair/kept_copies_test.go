package repair

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
)

func TestKeptCopiesAreFoundInsideAndBesideALinkedDirectory(t *testing.T) {
	root, err := filepath.EvalSymlinks(t.TempDir())
	if err == nil {
		err = os.Symlink("data", root+"/link")
	}
	for _, folder := range []string{"data/state/x", "data/before/state", "data.before/state", "data/foreign", "other.before/state"} {
		if err == nil {
			err = os.MkdirAll(filepath.Join(root, folder), 0o700)
		}
	}
	if err != nil {
		t.Fatal(err)
	}
	if got, want := KeptCopies(root+"/link"), []string{root + "/data/before", root + "/data.before"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	// A killed recovery can leave the copy without the directory.
	if got := KeptCopies(root + "/other"); !slices.Equal(got, []string{root + "/other.before"}) {
		t.Errorf("without the directory: got %q", got)
	}
}
