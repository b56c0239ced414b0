package python

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/elasticcode/flow/internal/code/build"
)

// `flowcli dev` commits on every save. Its commits share one editable install of a package, as the
// developer's own environment would. The install is repeated when the project's metadata changes.

// projectVariable names the folder with a worker's packages, for the Python programs that it starts.
const projectVariable = "FLOW_PROJECT_PATH"

// sharedLink is the content of checkoutLink in an environment that several commits share.
const sharedLink = "import os, sys; sys.path.extend(filter(None, [os.environ.get('" + projectVariable + "')]))"

// sharedEnvironment returns the environment that a package's commits share. ok is false if each commit
// needs its own, such as for generated files.
func (s *Installer) sharedEnvironment(ctx context.Context, n needs, c build.Checkout, progress func(string)) (e environment, ok bool, err error) {
	if n.Commit, n.Metadata = "", metadataDigest(n, c); n.Metadata == "" {
		return e, false, nil
	}
	e, err = s.lockedEnvironment(ctx, n, c, progress)
	return e, !e.installed || e.linked != "", err
}

// metadataDigest identifies the files that determine a package's install, or returns "" if others can too.
func metadataDigest(n needs, c build.Checkout) string {
	p, _ := readPyproject(c.Dir, n.Package) // needsOf has read it
	if !n.project || p == nil || n.Local != "" || !standAlone(n.Requirements) || !standAlone(n.Constraints) ||
		!standAlone(strings.Join(declaredDependencies(c.Dir, n.Package), "\n")) || !lacksFile(c.Dir, filepath.Join(n.Package, "setup.py")) ||
		p.Build != nil && !purePython(p.Build.Backend) || p.Project != nil && slices.Contains(p.Project.Dynamic, "dependencies") && p.Tool.Poetry == nil {
		return ""
	}
	root, err := os.OpenRoot(c.Dir)
	if err != nil {
		return ""
	}
	defer root.Close()
	digest := sha256.New()
	for _, name := range []string{PyprojectFile, "setup.cfg", "hatch.toml", "uv.toml"} {
		text, _ := root.ReadFile(filepath.Join(n.Package, name)) // most are optional
		digest.Write(append(text, 0))
	}
	return hex.EncodeToString(digest.Sum(nil))
}

// variables returns what a worker's subprocesses need to import the project.
func (e environment) variables(c build.Checkout) []string {
	if e.linked == "" {
		return nil
	}
	return []string{projectVariable + "=" + filepath.Join(c.Dir, e.linked)}
}
