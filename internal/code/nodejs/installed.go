package nodejs

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/elasticcode/flow/internal/code/build"
	"github.com/elasticcode/flow/internal/code/saves"
)

const packagesFolder = "node_modules"

// installRecords are the files that npm, pnpm and Yarn write after an install.
var installRecords = []string{"node_modules/.package-lock.json", "node_modules/.pnpm/lock.yaml", "node_modules/.yarn-integrity", "node_modules/.yarn-state.yml"}

// CheckEnvironment compares a developer's node_modules with a project. c.Dir is the root of the
// repository, and folder is the project's path in it.
func CheckEnvironment(ctx context.Context, c build.Checkout, folder string) saves.Environment {
	i := installation{visited: map[string]bool{}}
	i.Inputs = c.Candidates(slices.Concat([]string{packagesFolder, manifestFile, ".nvmrc", ".node-version", pnpmLockFile, yarnLockFile}, npmLockFiles, installRecords)...)
	nearest, found := build.NearestWith(c.Dir, c.Module.File, packagesFolder)
	if !found {
		return i.Environment
	}
	i.Location = filepath.Join(c.Dir, nearest, packagesFolder)
	node, err := FindInterpreter(ctx, build.NewHost(nil, nil, nil), nil)
	if err == nil {
		i.Interpreter, err = filepath.Abs(node.Path)
	}
	if err != nil {
		i.Problem = err.Error()
		return i.Environment
	}
	if notes := (Language{Interpreter: node}).unmetVersions(nil, c); len(notes) > 0 {
		i.Problem, _, _ = strings.Cut(notes[0], ";") // the rest is advice for spawn
	}
	i.lockFile, i.locked = lockedVersions(c)
	i.visit(filepath.Join(c.Dir, folder))
	if isTypeScript(c.Module.File) {
		for _, file := range c.Candidates("tsconfig.json") {
			i.Inputs = withBaseConfigs(i.Inputs, file)
		}
	}
	return i.Environment
}

// RunsInstallScripts reports whether installing the package in a folder can run the project's own code.
func RunsInstallScripts(dir string) bool {
	m, _ := readManifest(os.DirFS(dir), ".") // the install reports an invalid file
	return m != nil && (m.hasInstallScripts(os.DirFS(dir)) || m.Workspaces != nil) || build.Exists(os.DirFS(dir), ".", pnpmWorkspaceFile)
}

// installation follows the dependencies of a package through node_modules.
type installation struct {
	saves.Environment
	lockFile string
	locked   map[string][]string // versions by package
	visited  map[string]bool     // by folder
}

func (i *installation) reject(format string, args ...any) {
	i.Problem = cmp.Or(i.Problem, fmt.Sprintf(format, args...))
}

func isInstalled(dir string) bool { return strings.Contains(filepath.ToSlash(dir), "/node_modules/") }

// visit checks the dependencies of the package in a folder. A project can override or remove those of
// installed packages, so only the lock file applies to them.
func (i *installation) visit(dir string) {
	if i.visited[dir] {
		return
	}
	i.visited[dir] = true
	own := !isInstalled(dir)
	if own {
		i.Inputs = append(i.Inputs, filepath.Join(dir, manifestFile))
	}
	m, _ := readManifest(os.DirFS(dir), ".") // Node.js reports an invalid file
	if m == nil {
		return
	}
	wanted := map[string]string{}
	if own {
		maps.Copy(wanted, m.DevDependencies)
	}
	maps.Copy(wanted, m.OptionalDependencies)
	maps.Copy(wanted, m.Dependencies)
	for _, name := range slices.Sorted(maps.Keys(wanted)) {
		_, required := m.Dependencies[name]
		switch at, found := resolvePackage(dir, name); {
		case name == "elasticcode" && !isInstalled(at): // workers provide it
		case found == nil && own && required:
			i.reject("%s is not installed", name)
		case found == nil:
		case !isInstalled(at):
			i.Local = append(i.Local, at)
			i.visit(at)
		case own && fromRegistry(wanted[name]) && !strings.HasPrefix(wanted[name], "catalog:") && !inNodeRange(found.Version, wanted[name]):
			i.reject("%s %s is installed, but the project requires %s", name, found.Version, wanted[name])
		case found.Name == name && i.locked[name] != nil && !slices.Contains(i.locked[name], found.Version):
			i.reject("%s %s is installed, but %s has %s", name, found.Version, i.lockFile, strings.Join(slices.Compact(i.locked[name]), " and "))
		default:
			i.visit(at)
		}
	}
}

// resolvePackage returns the real folder and the package.json of a dependency, as Node.js finds it
// from dir. The manifest is nil if the package is missing.
func resolvePackage(dir, name string) (string, *manifest) {
	for last := ""; dir != last; dir, last = filepath.Dir(dir), dir {
		at := filepath.Join(dir, packagesFolder, name)
		if m, _ := readManifest(os.DirFS(at), "."); m != nil { // an invalid package counts as missing
			target, _ := filepath.EvalSymlinks(at) // it exists
			return cmp.Or(target, at), m
		}
	}
	return "", nil
}

// lockEntries capture the name and the version of each package in a lock file.
var lockEntries = map[string]*regexp.Regexp{
	pnpmLockFile: regexp.MustCompile(`(?m)^  ['"]?/?((?:@[\w.-]+/)?[\w.-]+)[@/](\d+\.\d+\.[\dA-Za-z.+-]+)`),
	yarnLockFile: regexp.MustCompile(`(?m)^"?(@?[^@\s]+)@.*\n  version:? "?([^"\s]+)`),
}

// lockedVersions returns the nearest lock file, and its versions by package.
func lockedVersions(c build.Checkout) (name string, versions map[string][]string) {
	folder := c.Module.File
	for name == "" && folder != "." {
		folder = path.Dir(folder)
		name = lockFileIn(os.DirFS(c.Dir), folder)
	}
	text, _ := os.ReadFile(filepath.Join(c.Dir, folder, name)) // a missing or invalid file locks nothing
	versions = map[string][]string{}
	if entry := lockEntries[name]; entry != nil {
		for _, found := range entry.FindAllStringSubmatch(string(text), -1) {
			versions[found[1]] = append(versions[found[1]], found[2])
		}
		return name, versions
	}
	var lock struct {
		Packages map[string]struct{ Version string }
	}
	_ = json.Unmarshal(text, &lock)
	for _, at := range slices.Sorted(maps.Keys(lock.Packages)) {
		parts := strings.Split(at, packagesFolder+"/")
		if last, version := parts[len(parts)-1], lock.Packages[at].Version; len(parts) > 1 && version != "" {
			versions[last] = append(versions[last], version)
		}
	}
	return name, versions
}
