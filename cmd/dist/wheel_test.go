package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"
)

func TestPipInstallsTheProgramsAndThePackage(t *testing.T) {
	dir := t.TempDir()
	script := func(t target) (built, error) {
		return built{t, []byte("#!/bin/sh\necho " + t.program + "\n"), nil}, nil
	}
	check(t, release{time: time.Unix(1e9, 0)}.write(filepath.Join(dir, "dist"), []string{runtime.GOOS + "/" + runtime.GOARCH}, script))
	// ensurepip's copy of pip runs without being installed, which would take several seconds.
	shell := exec.Command("sh", "-ec", `
		(cd dist; sha256sum --quiet -c SHA256SUMS)
		python3 -m venv --without-pip env
		. env/bin/activate
		pip=$(python3 -c 'import ensurepip, glob, sysconfig; print(glob.glob((sysconfig.get_config_var("WHEEL_PKG_DIR") or ensurepip.__path__[0] + "/_bundled") + "/pip-*.whl")[0])')
		python3 "$pip/pip" install --quiet --no-compile --no-index --find-links dist elasticcode-cli
		python3 -Ic 'import elasticcode'
		env/bin/flow-node; env/bin/flowcli`)
	shell.Dir, shell.Env = dir, append(os.Environ(), "PYTHONPATH=")
	if out, err := shell.CombinedOutput(); err != nil || !strings.HasSuffix(string(out), "flow-node\nflowcli\n") {
		t.Errorf("%v\n%s", err, out)
	}
}
