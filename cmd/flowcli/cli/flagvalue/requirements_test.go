package flagvalue

import (
	"os"
	"path/filepath"
	"testing"
)

// Files saved on Windows must also work.
func TestRequirementsFromLocalFileOrRepository(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := os.WriteFile("here.txt", []byte("\xff\xfea\x00\n\x00"), 0o600); err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]string{"here.txt": "a\n", "functions/x/requirements.txt": "functions/x/requirements.txt"} {
		var v Requirements
		if err := v.Set(name); err != nil || v.Text != want {
			t.Errorf("%s: %q %v, want %q", name, v.Text, err, want)
		}
	}
	for _, name := range []string{"nothing", filepath.Join(t.TempDir(), "nothing.txt")} {
		if err := new(Requirements).Set(name); err == nil {
			t.Errorf("%s is taken", name)
		}
	}
}
