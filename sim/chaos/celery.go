package chaos

import (
	"fmt"
	"os"
	"path/filepath"
)

// Celery is the virtual environment that `make basic-env` creates.
type Celery struct {
	Python     string   // its interpreter
	SpawnFlags []string // flags of spawn that let workers use its packages
}

// FindCelery returns the environment in the directory of the binaries.
func FindCelery(bin string) (Celery, error) {
	dir := filepath.Join(bin, "env", "basic")
	packages, _ := filepath.Glob(filepath.Join(dir, "lib", "python*", "site-packages")) // a malformed pattern matches nothing
	if _, err := os.Stat(filepath.Join(dir, "bin", "celery")); err != nil || len(packages) == 0 {
		return Celery{}, fmt.Errorf("%s does not contain Celery; run make basic-env", dir)
	}
	python := filepath.Join(dir, "bin", "python3")
	return Celery{python, []string{"--python", python, "--env", "PYTHONPATH=" + packages[0]}}, nil
}
