package python

import (
	"testing"

	"github.com/elasticcode/flow/internal/code/codetest"
)

func TestLockFileOfAWorkspace(t *testing.T) {
	t.Parallel()
	r := codetest.NewRepository(t, map[string]string{"pyproject.toml": "[tool.uv.workspace]\nmembers = ['app']\n", "app/pyproject.toml": "[project]\nname = 'app'\n", "uv.lock": `
package = [
  {name = "app", version = "1", source = {editable = "app"}},
  {name = "elasticcode", version = "9", source = {registry = "i"}},
  {name = "numpy", version = "1", source = {registry = "i"}, resolution-markers = ["python_version < '3.9'", "os_name == 'nt'"]},
  {name = "numpy", version = "2", source = {registry = "i"}, resolution-markers = ["python_version >= '3.9'"]},
  {name = "torch", version = "1", source = {registry = "i"}},
  {name = "torch", version = "1+cpu", source = {registry = "j"}},
  {name = "six", version = "3", source = {registry = "i"}},
]`})
	want := "numpy==1 ; python_version < '3.9' or os_name == 'nt'\nnumpy==2 ; python_version >= '3.9'\nsix==3"
	if got, err := readLock(r.Dir, "app"); err != nil || got.constraints() != want {
		t.Errorf("got %q, %v; want %q", got.constraints(), err, want)
	}
	if got, err := readLock(r.Dir, "other"); err != nil || got.constraints() != "" {
		t.Errorf("a project outside the workspace has %q, %v", got.constraints(), err)
	}
}

func TestLockFileIsStaleIfADependencyIsUnsatisfied(t *testing.T) {
	t.Parallel()
	r := codetest.NewRepository(t, map[string]string{"uv.lock": "[[package]]\nname = 'a-b'\nversion = '1.10.2'\n"})
	lock, err := readLock(r.Dir, ".")
	if err != nil {
		t.Fatal(err)
	}
	for dependency, stale := range map[string]bool{
		"A_b": false, "a.b[x] >=1.9, <2": false, "a-b==1.10.*": false, "a-b~=1.4": false, "a-b==1.10.2.0": false,
		"a-b; python_version >= '3.9'": false, "a-b @ https://example.org/a==2": false, "./local": false, "elasticcode": false,
		"other": true, "a-b>=1.11": true, "a-b<1.10": true, "a-b~=1.4.0": true, "a-b!=1.*": true, "a-b==1.10": true,
	} {
		if got := lock.unsatisfied([]string{dependency}); (got != "") != stale {
			t.Errorf("%s: got %q, want stale to be %v", dependency, got, stale)
		}
	}
}
