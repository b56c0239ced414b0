package source

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"strings"

	"github.com/elasticcode/flow/messages"
)

// nodeProject is what a module's package.json asks for.
type nodeProject struct {
	folder string            // in the repository
	files  map[string][]byte // what npm reads of it, by name
	local  bool              // it needs other parts of the repository
}

// lockFiles are npm's, the first that is there counts: https://docs.npmjs.com/cli/configuring-npm/npm-shrinkwrap-json.
var lockFiles = []string{"npm-shrinkwrap.json", "package-lock.json"}

// nodePackages installs what the nearest package.json above a module asks for, once for all commits that ask for the same, and
// gives the directory; empty: it asks for nothing. Node.js looks for packages beside the module's file and in each
// folder above it, so there the checkout gets a link to them.
func (s *Source) nodePackages(ctx context.Context, node interpreter, c checkout, progress func(string)) (string, error) {
	failed := func(err error) (string, error) {
		return "", messages.Errorf(messages.Unavailable, "install packages", c.module.name, "%v", err)
	}
	project, err := readNodeProject(c)
	if err != nil || project == nil {
		return "", err
	}
	link := filepath.Join(c.dir, filepath.FromSlash(project.folder), "node_modules")
	if found, err := os.Lstat(link); err == nil && found.IsDir() {
		return "", nil // the repository brings them along
	}
	key := project.key(node, c)
	dir := filepath.Join(s.config.Dir, "environments", key)
	waiting, cancel := context.WithTimeoutCause(ctx, buildLimit, fmt.Errorf("whoever installs them has not ended within %v", buildLimit))
	defer cancel()
	hold, err := s.locks.lock(waiting, "environment-"+key)
	if err != nil {
		return failed(err)
	}
	defer hold.unlock()
	if _, err := os.Stat(filepath.Join(dir, ready)); err != nil {
		install := npm{source: s, node: node, checkout: c, project: project, dir: dir, lock: hold.file, progress: progress}
		if err := errors.Join(os.RemoveAll(dir), os.MkdirAll(dir, 0o700)); err != nil {
			return failed(err)
		}
		if err := install.run(ctx); err != nil {
			return "", buildFailure(c, err)
		}
		if err := errors.Join(syncTree(dir), os.WriteFile(filepath.Join(dir, ready), nil, 0o600)); err != nil {
			return failed(err)
		}
		progress("packages are ready")
	}
	if err := pointTo(link, filepath.Join(dir, "node_modules")); err != nil {
		return failed(err)
	}
	return dir, s.use(dir)
}

// pointTo makes a link, or has it lead elsewhere, at once for whoever follows it.
func pointTo(link, target string) error {
	if now, err := os.Readlink(link); err == nil && now == target {
		return nil
	}
	next := link + ".next"
	if err := os.Remove(next); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if err := os.Symlink(target, next); err != nil {
		return err
	}
	return os.Rename(next, link)
}

// readNodeProject reads the nearest package.json above a module; nil: there is none that asks for packages.
func readNodeProject(c checkout) (*nodeProject, error) {
	for folder := path.Dir(c.module.file); ; folder = path.Dir(folder) {
		text, err := readWithin(c.dir, path.Join(folder, "package.json"))
		if err == nil {
			return nodeProjectOf(c, folder, text)
		}
		if !errors.Is(err, fs.ErrNotExist) {
			return nil, messages.Errorf(messages.Invalid, "install packages", c.module.name, "%v", err)
		}
		if folder == "." {
			return nil, nil
		}
	}
}

func nodeProjectOf(c checkout, folder string, text []byte) (*nodeProject, error) {
	var asked struct {
		Dependencies, OptionalDependencies map[string]string
		Workspaces                         any
	}
	if err := json.Unmarshal(text, &asked); err != nil {
		return nil, messages.Errorf(messages.Invalid, "install packages", c.module.name, "%s: %v", path.Join(folder, "package.json"), err)
	}
	if len(asked.Dependencies)+len(asked.OptionalDependencies) == 0 {
		return nil, nil
	}
	project := &nodeProject{folder: folder, files: map[string][]byte{"package.json": text}, local: asked.Workspaces != nil}
	for _, from := range []map[string]string{asked.Dependencies, asked.OptionalDependencies} {
		for _, where := range from {
			project.local = project.local || strings.HasPrefix(where, "file:") || strings.HasPrefix(where, ".") || strings.HasPrefix(where, "workspace:")
		}
	}
	for _, name := range append([]string{".npmrc"}, lockFiles...) {
		text, err := readWithin(c.dir, path.Join(folder, name))
		if err == nil {
			project.files[name] = text
		} else if !errors.Is(err, fs.ErrNotExist) {
			return nil, messages.Errorf(messages.Invalid, "install packages", c.module.name, "%v", err)
		}
	}
	return project, nil
}

// readWithin reads a file of a checkout, and none outside of it, wherever links lead.
func readWithin(dir, file string) ([]byte, error) {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return nil, err
	}
	defer root.Close()
	return root.ReadFile(file)
}

// locked says that the versions are fixed.
func (p *nodeProject) locked() bool {
	for _, name := range lockFiles {
		if p.files[name] != nil {
			return true
		}
	}
	return false
}

// key names packages by what they depend on. Compiled ones are for one version of Node.js.
func (p *nodeProject) key(node interpreter, c checkout) string {
	parts := []any{"nodejs", node.Major, node.Platform, p.files}
	if p.local {
		parts = append(parts, c.key, c.commit, p.folder)
	}
	text, err := json.Marshal(parts)
	if err != nil {
		panic(err) // texts and numbers
	}
	sum := sha256.Sum256(text)
	return hex.EncodeToString(sum[:12])
}

// npm installs the packages of one project.
type npm struct {
	source   *Source
	node     interpreter
	checkout checkout
	project  *nodeProject
	dir      string
	lock     *os.File
	progress func(string)
}

func (n npm) run(ctx context.Context) error {
	program := filepath.Join(filepath.Dir(n.node.Path), "npm")
	if _, err := exec.LookPath(program); err != nil {
		if program, err = exec.LookPath("npm"); err != nil {
			return messages.Errorf(messages.NotFound, "install packages", n.checkout.module.name, "this node has no npm").
				WithHint("install it, or commit node_modules")
		}
	}
	if err := n.copy(); err != nil {
		return err
	}
	select {
	case n.source.installs <- struct{}{}:
		defer func() { <-n.source.installs }()
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	verb := "ci"
	if !n.project.locked() {
		verb = "install"
		n.progress("there is no package-lock.json: npm takes the latest versions that package.json allows")
	}
	n.progress("installing packages for Node.js " + n.node.Version)
	env := buildEnvironment(n.source.config.Inherit, "NO_COLOR=1", "NO_UPDATE_NOTIFIER=1", "PATH="+filepath.Dir(n.node.Path)+string(os.PathListSeparator)+os.Getenv("PATH"))
	argv := []string{program, verb, "--omit=dev", "--no-audit", "--no-fund", "--no-progress"}
	apart := n.source.apart(n.dir, []string{n.dir}, []string{n.checkout.dir})
	step, err := apart.command(command{dir: n.dir, env: env, argv: argv, lock: n.lock, progress: n.progress})
	if err != nil {
		return err
	}
	if err := step.run(ctx); err != nil {
		return err
	}
	if err := apart.end(); err != nil {
		return err
	}
	return os.MkdirAll(filepath.Join(n.dir, "node_modules"), 0o700) // all that was optional may be left out
}

// copy puts beside the packages what npm reads: its own files, or the whole project, where packages are parts of it.
func (n npm) copy() error {
	if n.project.local {
		return os.CopyFS(n.dir, os.DirFS(filepath.Join(n.checkout.dir, filepath.FromSlash(n.project.folder))))
	}
	for name, text := range n.project.files {
		if err := os.WriteFile(filepath.Join(n.dir, name), text, 0o600); err != nil {
			return err
		}
	}
	return nil
}
