// Package dev implements flowcli dev, which deploys a working directory after every save.
package dev

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/cmd/flowcli/argv"
	"github.com/elasticcode/flow/cmd/flowcli/callinfo"
	"github.com/elasticcode/flow/cmd/flowcli/command"
	"github.com/elasticcode/flow/cmd/flowcli/display"
	"github.com/elasticcode/flow/cmd/flowcli/worktree"
	"github.com/elasticcode/flow/internal/project"
	"github.com/elasticcode/flow/messages"
)

// pollInterval is how often dev checks for changed files.
const pollInterval = 300 * time.Millisecond

// lastModule is the git configuration key for the module that was used last.
const lastModule = "flow.module"

// hasReplaced is the git configuration key that records that working files have replaced committed code.
// After that, dev does not prune sockets, because they may have schedules and settings that spawn cannot
// restore.
const hasReplaced = "flow.replaced"

// devMarker is an empty file in each saved commit. It makes workers check durable functions (internal/worker).
const devMarker = ".flow-dev"

// New returns the command that runs a working directory and reloads it on changes.
func New(env Env) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "dev [DIRECTORY|FILE]",
		Short: "Run a local directory's functions and reload them on every save",
		Long: `Run a module or an app from a local directory, without committing it. The code is
reloaded on every save, and the result or error of every call is shown, no matter who sent it.

The [tool.elasticcode] table in pyproject.toml selects the code, as it does for spawn. A
file argument, --module, --app, --django or --celery overrides that choice.

The command uses the network on this machine, and runs until you interrupt it. If no node
runs and no address is set, it starts a node with the default data directory, and stops it
on exit. The last version of the functions stays deployed.

To reveal mistakes early, a durable function is replayed from its start each time it
resumes. Its call stalls immediately if the function is not deterministic, opens a
connection, starts a process or writes a file.

Virtual environments and caches are excluded. In a project with the table, other files that
match .gitignore are linked, so workers share a SQLite file or a media folder with your web
server. Without the table, those files are excluded too.

If the directory is a git repository, that repository is not modified. After you commit,
"flowcli spawn" deploys the commit instead of the working files, and "flowcli dev --replace"
switches back. Once you have used spawn, removing a function from the code does not delete
its socket automatically.

--prefix does not change socket names in your code. If a function calls a socket, or
returns a workflow that names one, the name is used without the prefix.`,
		Example: "flowcli dev\nflowcli dev --env-file .env\nflowcli dev --django shop.settings\nflowcli dev etl.py\nflowcli dev . -m my.module --prefix dev",
		Args:    command.AtMostOne,
	}
	module := cmd.Flags().String("module", "", "module to run; defaults to the code that [tool.elasticcode] selects, the module that you ran last time, or the directory's only module")
	prefix := cmd.Flags().String("prefix", "", "prefix for socket names; for example, --prefix dev names them dev.MODULE.FUNCTION")
	replace := cmd.Flags().Bool("replace", false, "replace the code that \"flowcli spawn\" deployed from this directory with your uncommitted files; this affects all callers")
	envFile := cmd.Flags().String("env-file", "", "local .env file whose variables are stored as secrets and passed to workers; a change of the file reloads the code")
	argv.Short(cmd.Flags(), "module", "m")
	command.Topic(cmd.Flags(), "Code", "module")
	command.Topic(cmd.Flags(), "Environment", "env-file")
	var passed []string
	borrowFlags(cmd.Flags(), env.SpawnFlags(), &passed)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if err := env.CheckEnvFile(*envFile); err != nil {
			return err
		}
		err := withNode(cmd.Context(), env, func(ctx context.Context) error {
			d, err := newDevelopment(ctx, env, cmp.Or(append(args, ".")...), *module, *prefix)
			if err != nil {
				return err
			}
			d.replace, d.envFile, d.passed = *replace, *envFile, passed
			d.isApp = slices.ContainsFunc(appFlagNames, cmd.Flags().Changed)
			return d.run(ctx)
		})
		if !errors.Is(err, context.Canceled) {
			return err
		}
		return nil // Ctrl-C is the normal exit
	}
	return cmd
}

// development is a working directory whose functions are reloaded on every save.
type development struct {
	env             Env
	dir             string // the working directory
	store           string // a private repository with one commit for each save
	module, prefix  string
	only            string            // the module that was found without a flag or a table
	isApp           bool              // a flag selects an app
	passed          []string          // more arguments for spawn
	envFile, stored string            // the path of --env-file, and its stamp when it was last deployed
	processor       string            // the name of the processor that was last deployed
	links           []string          // the ignored paths that the index has links to
	targets         map[string]string // the hash of each link's git object, by path
	running         string            // identifies the files that are running
	replace         bool              // working files may replace the directory's committed code
	served          bool              // at least one save has been deployed
}

func newDevelopment(ctx context.Context, env Env, dir, module, prefix string) (*development, error) {
	const op = "develop"
	if err := requireLocal(env, op); err != nil {
		return nil, err
	}
	dir, err := filepath.Abs(dir)
	if err == nil {
		dir, err = filepath.EvalSymlinks(dir)
	}
	if err != nil {
		return nil, messages.Errorf(messages.NotFound, op, dir, "no such directory")
	}
	if info, err := os.Stat(dir); err == nil && !info.IsDir() {
		var named string
		dir, named = worktree.ModuleOfFile(dir)
		module = cmp.Or(module, named)
	}
	store, err := StoreOf(dir)
	if err != nil {
		return nil, messages.Errorf(messages.Invalid, op, dir, "%v", err)
	}
	d := &development{env: env, dir: dir, store: store, module: module, prefix: prefix, targets: map[string]string{}}
	if err := os.MkdirAll(d.store, 0o700); err != nil {
		return nil, messages.Errorf(messages.Invalid, op, dir, "%v", err)
	}
	if _, err := d.git(ctx, "init", "--quiet", "--initial-branch=main"); err != nil {
		return nil, err
	}
	if _, err := d.git(ctx, "read-tree", "--empty"); err != nil { // git keeps tracking files that have since been excluded
		return nil, err
	}
	return d, nil
}

// requireLocal rejects a remote network, whose nodes cannot read this directory and which others may be
// using.
func requireLocal(env Env, op string) error {
	addresses, err := env.Addresses()
	if err != nil {
		return err
	}
	for _, address := range addresses {
		_, at, _ := strings.Cut("//"+strings.TrimPrefix(strings.TrimPrefix(address, "http://"), "https://"), "//")
		host, _, _ := net.SplitHostPort(at)
		if ip := net.ParseIP(host); host != "localhost" && (ip == nil || !ip.IsLoopback()) {
			return messages.Errorf(messages.Invalid, op, address, "flowcli dev only works with a network on this machine").WithHint("start a local node with flow-node; for a remote network, commit your code and run: flowcli spawn -g …")
		}
	}
	return nil
}

// git runs git on the private repository, with the directory as its work tree.
func (d *development) git(ctx context.Context, args ...string) (string, error) {
	return d.gitWith(ctx, "", args...)
}

func (d *development) gitWith(ctx context.Context, input string, args ...string) (string, error) {
	return worktree.GitWith(ctx, d.dir, input, append([]string{"--git-dir=" + filepath.Join(d.store, ".git"), "--work-tree=" + d.dir, "-c", "core.quotePath=false",
		"-c", "user.name=dev", "-c", "user.email=dev@localhost", "-c", "commit.gpgSign=false", "-c", "core.hooksPath=/dev/null"}, args...)...)
}

func (d *development) run(ctx context.Context) error {
	var listeners sync.WaitGroup
	listened, stop := "", func() {} // the processor whose calls are shown
	defer func() { stop(); listeners.Wait() }()
	for last := ""; ; {
		if now := d.stamp(); now != last {
			last = now
			if err := d.spawn(ctx); ctx.Err() == nil && err != nil {
				if (errors.As(err, new(OtherCode)) || errors.As(err, new(worktree.SeveralModules))) && listened == "" { // saving again cannot fix these errors
					return err
				}
				d.fail(err)
			} else if err == nil && d.processor != listened {
				stop()
				listened = d.processor
				stop = d.watch(ctx, &listeners)
			}
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(pollInterval):
		}
	}
}

// watch starts to show the calls of the deployed processor, and returns a function that stops it.
func (d *development) watch(ctx context.Context, listeners *sync.WaitGroup) func() {
	ctx, stop := context.WithCancel(ctx)
	processor := d.processor
	listeners.Go(func() { d.listen(ctx, processor) })
	d.env.Notef("Watching %s for changes. To call a function, run this in another terminal: flowcli run SOCKET …", d.dir)
	if d.prefix != "" {
		d.env.Notef("Calls and workflows in your code use the sockets without the prefix, so they do not run your local changes")
	}
	return stop
}

// editorFiles match the temporary files of editors.
var editorFiles = []string{".*.sw?", "*~", ".#*"}

// toolDirectories are generated by tools and contain no user code.
var toolDirectories = []string{".git", "__pycache__", "node_modules", ".ipynb_checkpoints", ".mypy_cache", ".pytest_cache", ".ruff_cache"}

// walk calls see for each file outside toolDirectories and virtual environments. It returns the paths of
// the virtual environments.
func (d *development) walk(see func(path string, e fs.DirEntry)) (environments []string) {
	_ = filepath.WalkDir(d.dir, func(path string, e fs.DirEntry, err error) error {
		switch {
		case err != nil, path == d.dir: // deleted during the walk
		case !e.IsDir():
			see(path, e)
		case slices.Contains(toolDirectories, e.Name()):
			return filepath.SkipDir
		default:
			if isEnvironment(path) {
				environments = append(environments, filepath.ToSlash(path[len(d.dir):]))
				return filepath.SkipDir
			}
		}
		return nil
	})
	return environments
}

// stamp returns a hash that changes when any file changes.
func (d *development) stamp() string {
	sum := sha256.New()
	d.walk(func(path string, e fs.DirEntry) {
		if info, err := e.Info(); err == nil {
			fmt.Fprintln(sum, path, info.Size(), info.ModTime().UnixNano())
		}
	})
	return hex.EncodeToString(sum.Sum(nil)) + stampOf(d.envFile)
}

// stampOf returns a text that changes when one of the files changes.
func stampOf(files ...string) (stamp string) {
	for _, file := range files {
		if info, err := os.Stat(file); err == nil {
			stamp += fmt.Sprintln(file, info.Size(), info.ModTime().UnixNano())
		}
	}
	return stamp
}

// writeExcludes makes git ignore editor files and everything that walk skips, even without a .gitignore.
func (d *development) writeExcludes() error {
	patterns := slices.Concat(toolDirectories, editorFiles, d.walk(func(string, fs.DirEntry) {}))
	file := filepath.Join(d.store, ".git", "info", "exclude")
	if err := errors.Join(os.MkdirAll(filepath.Dir(file), 0o700), os.WriteFile(file, []byte(strings.Join(patterns, "\n")), 0o600)); err != nil {
		return messages.Errorf(messages.Invalid, "develop", d.dir, "%v", err)
	}
	return nil
}

// snapshot puts the working files in the index, and returns the hash of its tree. With a table, ignored
// files are linked.
func (d *development) snapshot(ctx context.Context, table *messages.Project) (tree string, err error) {
	if err := errors.Join(d.unlink(ctx), d.writeExcludes()); err != nil {
		return "", err
	}
	add := []string{"add", "--all", "--", "."}
	for _, path := range d.outputFiles() {
		add = append(add, ":(exclude,literal)"+path)
	}
	if _, err := d.git(ctx, add...); err != nil {
		return "", err
	}
	empty, err := d.git(ctx, "hash-object", "-w", os.DevNull)
	if err != nil {
		return "", err
	}
	if _, err := d.git(ctx, "update-index", "--add", "--cacheinfo", "100644,"+empty+","+devMarker); err != nil {
		return "", err
	}
	if table != nil {
		if err := d.link(ctx); err != nil {
			return "", err
		}
	}
	return d.git(ctx, "write-tree")
}

// spawn commits the working files and deploys them.
func (d *development) spawn(ctx context.Context) error {
	table, err := project.At(worktree.Reader(d.dir), ".")
	if err != nil {
		return err
	}
	tree, err := d.snapshot(ctx, table)
	variables := stampOf(d.envFile)
	version := tree + variables + stampOf(d.linkedCode()...)
	if err != nil || version == d.running {
		return err // only ignored files changed
	}
	d.running = ""
	if _, err := d.git(ctx, "commit", "--quiet", "--allow-empty", "--message=saved"); err != nil {
		return err
	}
	module := d.module
	if !d.isApp && table.GetModule() == "" {
		if module, err = d.moduleOf(ctx); err != nil {
			return err
		}
		d.only = module
	}
	arguments := append([]string{"--gitrepo", worktree.FileURL(d.store), "--prefix", d.prefix}, d.passed...)
	if module != "" {
		arguments = append(arguments, "--module", module)
	}
	if variables != d.stored { // storing a secret restarts the workers
		arguments = append(arguments, "--env-file", d.envFile)
	}
	if err := d.deploy(ctx, arguments); err != nil {
		return err
	}
	if d.running, d.stored, d.served = version, variables, true; module != "" {
		_, err = d.git(ctx, "config", lastModule, module)
	}
	return err
}

// deploy runs spawn for the last commit.
func (d *development) deploy(ctx context.Context, arguments []string) error {
	if d.served {
		d.env.Notef("change detected; rebuilding")
	}
	replace := d.replace && !d.served // a later spawn takes precedence
	if replace {
		if _, err := d.git(ctx, "config", hasReplaced, "true"); err != nil {
			return err
		}
	}
	replaced, _ := d.git(ctx, "config", hasReplaced) // git fails if the key is not set
	arguments = append(arguments, fmt.Sprint("--prune=", replaced == "" || d.prefix != ""))
	err := d.env.Spawn(ctx, Deployment{Arguments: arguments, Terse: d.served, Replace: replace, Processor: &d.processor})
	if other := new(OtherCode); errors.As(err, other) {
		hint := "--prefix NAME runs your files alongside the deployed code, as sockets NAME." + d.processor + ".…"
		if other.Replaceable {
			hint = "--replace runs your files instead of the deployed code, until the next flowcli spawn -g .; " + hint
		}
		return command.WithHint(err, hint)
	}
	return err
}

// checkout matches a node's checkout directory (source/checkout.go) in a traceback.
var checkout = regexp.MustCompile(`[^"'(\s]*/checkouts/[0-9a-f]+/[0-9a-f]{40,64}/`)

// localPaths rewrites a traceback to name the working files, so that terminals and editors can link to
// them.
func (d *development) localPaths(text string) string {
	return checkout.ReplaceAllLiteralString(text, d.dir+string(filepath.Separator))
}

const ignoredFiles = "files that match .gitignore are available to functions only in a project with a [tool.elasticcode] table, and only if they exist"

// lacksFile reports whether an error is about a file that is missing from the checkout.
func lacksFile(reason string) bool {
	return strings.Contains(reason, "No such file") && checkout.MatchString(reason)
}

// fail prints why a save could not be deployed.
func (d *development) fail(err error) {
	reason, hint := d.env.Explain(err)
	if hint == "" && lacksFile(reason) {
		hint = ignoredFiles
	}
	d.env.PrintError(command.WithHint(errors.New(d.localPaths(reason)), strings.TrimSuffix(hint, worktree.CommitHint)))
}

// outputFiles returns the files in the directory that stdout or stderr is redirected to. Each line written
// to them would otherwise trigger a reload.
func (d *development) outputFiles() (paths []string) {
	entries, err := os.ReadDir(d.dir)
	if err != nil {
		return nil // git reports the error
	}
	for _, out := range []*os.File{os.Stdout, os.Stderr} {
		to, err := out.Stat()
		if err != nil || !to.Mode().IsRegular() {
			continue
		}
		for _, e := range entries {
			if info, err := e.Info(); err == nil && os.SameFile(info, to) {
				paths = append(paths, e.Name())
			}
		}
	}
	return paths
}

// moduleOf returns the module from the flag, the module used last, or the only module.
func (d *development) moduleOf(ctx context.Context) (string, error) {
	if module := cmp.Or(d.module, d.only); module != "" {
		return module, nil
	}
	found, err := d.git(ctx, "ls-files")
	if err != nil {
		return "", err
	}
	files := strings.Split(found, "\n")
	if last, err := d.git(ctx, "config", lastModule); err == nil && slices.Contains(worktree.ModulesAmong(files), last) {
		return last, nil
	}
	return worktree.OnlyModule("develop", d.dir, files)
}

// listen prints the logs and outcomes of calls.
func (d *development) listen(ctx context.Context, processor string) {
	network, err := d.env.Connect()
	if err != nil {
		d.env.PrintError(err)
		return
	}
	err = network.Listen(ctx, &messages.ListenRequest{Name: processor, Channels: []string{"task", "log"}}, func(n *messages.Notice) error {
		switch {
		case n.Channel == "log":
			d.env.Notef("%s printed: %s", n.Socket, strings.TrimRight(n.Message, "\n"))
		case n.Outcome == "finished" && n.Attempt == 0:
			d.env.Notef("%s reused an earlier result: %s", n.Socket, n.Message)
		case n.Outcome == "finished":
			d.env.Notef("%s returned %s", n.Socket, n.Message)
		case n.Outcome != "":
			var failure messages.Failure
			_ = json.Unmarshal([]byte(n.Message), &failure) // a cancelled call has no failure
			d.env.Notef("%s %s: %s", n.Socket, n.Outcome, d.localPaths(callinfo.FailureText(&failure)))
			if lacksFile(failure.Message) {
				d.env.Notef("%s %s", d.env.Paint(d.env.Stderr(), display.Bold, "Hint:"), ignoredFiles)
			}
		}
		return nil
	})
	if err != nil && ctx.Err() == nil {
		d.env.PrintError(err)
	}
}
