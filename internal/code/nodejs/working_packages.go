package nodejs

import (
	"encoding/json"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"

	"github.com/elasticcode/flow/internal/code/build"
)

// installedLockFile is npm's record of what it has installed: https://docs.npmjs.com/cli/configuring-npm/package-lock-json#hidden-lockfiles.
const installedLockFile = "node_modules/.package-lock.json"

// lockedPackage is the part of a lock file's entry that tells whether a package is the installed one.
type lockedPackage struct {
	Version, Resolved, Integrity string
	Optional, Link               bool
}

// workingPackages returns the folder of a checkout whose packages `flowcli dev` can take from the
// working directory, or "". npm must have installed exactly the checkout's lock file there.
//
// Workspaces, linked folders and the project's own install scripts need an install, because they
// depend on the source files of the save.
func workingPackages(c build.Checkout, project *nodeProject) (folder string) {
	folder, locked := build.NearestWith(c.Dir, c.Module.File, npmLockFile)
	if c.WorkingDir == "" || !locked || project != nil && (project.root != folder || project.manager.name != "npm") {
		return ""
	}
	files, working := os.DirFS(c.Dir), os.DirFS(filepath.Join(c.WorkingDir, filepath.FromSlash(folder)))
	m, _ := readManifest(files, folder) // the install reports an invalid file
	lock := []byte(c.Text(path.Join(folder, npmLockFile)))
	if m == nil || m.Workspaces != nil || m.hasInstallScripts(files) || !locksManifest(lock, m) || !isInstalled(lock, working) {
		return ""
	}
	return folder
}

// locksManifest reports whether a lock file was written for the dependencies of a package.json.
func locksManifest(lock []byte, m *manifest) bool {
	var parsed struct{ Packages map[string]*manifest }
	if json.Unmarshal(lock, &parsed) != nil || parsed.Packages[""] == nil {
		return false
	}
	return slices.EqualFunc(parsed.Packages[""].dependencyLists(), m.dependencyLists(), maps.Equal)
}

// isInstalled reports whether a folder has the packages of a lock file, and no others.
func isInstalled(lock []byte, folder fs.FS) bool {
	var wanted, installed struct{ Packages map[string]lockedPackage }
	text, err := fs.ReadFile(folder, installedLockFile)
	if err != nil || json.Unmarshal(text, &installed) != nil || json.Unmarshal(lock, &wanted) != nil {
		return false
	}
	delete(wanted.Packages, "")
	for name, p := range installed.Packages {
		if p != wanted.Packages[name] || p.Link || !build.Exists(folder, name, manifestFile) {
			return false
		}
		delete(wanted.Packages, name)
	}
	for _, p := range wanted.Packages {
		if !p.Optional { // npm omits the optional packages of other platforms
			return false
		}
	}
	return true
}

// linkWorkingPackages lets a copy of the checkout use the packages in the working directory.
func (n nodeInstall) linkWorkingPackages(b *nodeBuild) error {
	n.progress("using the packages in node_modules")
	packages := filepath.Join(filepath.FromSlash(n.working), "node_modules")
	return pointTo(filepath.Join(b.dir, packages), filepath.Join(n.checkout.WorkingDir, packages))
}
