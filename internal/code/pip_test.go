package code

import (
	"os/exec"
	"sync"
	"testing"
)

// ownBackend is the pyproject.toml of a project that backend.py builds, so pip need not look for build tools.
const ownBackend = "[build-system]\nrequires = []\nbuild-backend = 'backend'\nbackend-path = ['.']\n"

var hasPip = sync.OnceValue(func() bool { return exec.Command("python3", "-c", "import pip").Run() == nil })

// needPip skips a test that installs Python packages if there is no pip. Debian's python3 comes without it.
func needPip(t *testing.T) {
	t.Helper()
	if !hasPip() {
		t.Skip("SKIPPED: python3 has no pip")
	}
}
