package typescript

import (
	"os"
	"os/exec"
	"testing"
)

// TestClient runs the client's tests against fake nodes. sim/features tests it against real ones.
func TestClient(t *testing.T) {
	node, err := exec.LookPath("node")
	if err != nil {
		t.Skip("SKIPPED: there is no Node.js")
	}
	// The files are copied, so that Go's test cache sees when they change.
	root := t.TempDir()
	if err := os.CopyFS(root+"/internal/worker/nodejs", os.DirFS("../../internal/worker/nodejs")); err != nil {
		t.Fatal(err)
	}
	dir := root + "/sdk/typescript"
	if err := os.CopyFS(dir, Package); err != nil {
		t.Fatal(err)
	}
	if err := os.CopyFS(dir+"/tests", os.DirFS("tests")); err != nil {
		t.Fatal(err)
	}
	for _, file := range []string{"client.cjs", "browser.mjs", "declarations.cjs", "edge.mjs", "class_fields.cjs"} {
		if output, err := exec.CommandContext(t.Context(), node, dir+"/tests/"+file).CombinedOutput(); err != nil {
			t.Errorf("%s: %v\n%s", file, err, output)
		}
	}
}
