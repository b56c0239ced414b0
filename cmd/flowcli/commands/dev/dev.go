// Package dev implements flowcli dev, which deploys a working directory after every save.
package dev

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/cmd/flowcli/argv"
	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/command"
	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/cmd/flowcli/worktree"
	"github.com/elasticcode/flow/internal/code"
	"github.com/elasticcode/flow/internal/code/redact"
	"github.com/elasticcode/flow/messages"
)

const op = "develop"

// hasReplaced is the git configuration key that records that working files have replaced committed code.
// After that, dev does not prune sockets, because they may have schedules and settings that spawn cannot
// restore.
const hasReplaced = worktree.ReplacedKey

// devMarker is an empty file in each saved commit. It makes workers check durable functions (internal/worker).
const devMarker = ".flow-dev"

// New returns the command that runs a working directory and reloads it on changes.
func New(c *cli.CLI, spawner Spawner) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "dev [DIRECTORY|FILE]",
		Short: "Run a local directory's functions and reload them on every save",
		Long: `Run a module or an app from a local directory, without committing it. The code is
reloaded on every save, and the result, error or stall of every call is shown, no matter who
sent it.

The nearest table in a pyproject.toml or package.json selects the code, as it does for spawn.
In a Go module, it is the main package that calls flow.Main. An argument, --module, --app,
--django or --celery overrides that choice.

A project with the table runs in place if its .venv, active environment or node_modules has
its dependencies, and a Go app is built in its own folder. Every loaded module is then
watched, including compiled output and other packages of a workspace. Otherwise the node
installs the dependencies for a copy of the directory, as it does with --copy. Only a copy
runs the project's install scripts, such as prepare.

The command uses the network on this machine, and runs until you interrupt it. If no node
runs and no address is set, it starts a node with the default data directory, and stops it
on exit. The last version of the functions stays deployed.

To reveal mistakes early, a durable function is replayed from its start each time it
resumes. Its call stalls immediately if the function is not deterministic, opens a
connection, starts a process or writes a file.

Virtual environments and caches are excluded. In a project with the table, other files that
match .gitignore are linked, so workers share a SQLite file or a media folder with your web
server. Without the table, those files are excluded too.

If the node cannot read the directory, as in a container, each save is uploaded and runs as a
copy. An upload has no file that git ignores.

If the directory is a git repository, that repository is not modified. After you commit,
"flowcli spawn" deploys the commit instead of the working files, and "flowcli dev --replace"
switches back. Once you have used spawn, removing a function from the code does not delete
its socket automatically.

--prefix does not change socket names in your code. If a function calls a socket, or
returns a workflow that names one, the name is used without the prefix.`,
		Example: "flowcli dev\nflowcli dev --reset\nflowcli dev --debug\nflowcli dev --env-file .env\nflowcli dev --app 'dist/jobs/*.js'\nflowcli dev --django shop.settings\nflowcli dev etl.py\nflowcli dev . -m my.module --prefix dev",
		Args:    command.AtMostOne,
	}
	module := cmd.Flags().String("module", "", "module to run; defaults to the code that [tool.elasticcode] selects, the module that you ran last time, or the directory's only module")
	prefix := cmd.Flags().String("prefix", "", "prefix for socket names; for example, --prefix dev names them dev.MODULE.FUNCTION")
	replace := cmd.Flags().Bool("replace", false, "replace the code that \"flowcli spawn\" deployed from this directory with your uncommitted files; this affects all callers")
	envFile := cmd.Flags().String("env-file", "", "local .env file whose variables are stored as secrets and passed to workers; a change of the file reloads the code")
	reset := cmd.Flags().Bool("reset", false, "first delete this project's processor, with its unfinished calls and the state of its actors; refused if \"flowcli spawn\" has deployed it")
	copies := cmd.Flags().Bool("copy", false, "run a copy of your files instead of running in place; the node installs the packages, and runs install scripts such as prepare")
	debug := cmd.Flags().Bool("debug", false, "run one worker process without time limits or extra replays, for breakpoints in pdb, debugpy, the Node.js inspector or Delve")
	argv.Short(cmd.Flags(), "module", "m")
	command.Topic(cmd.Flags(), "Code", "module")
	command.Topic(cmd.Flags(), "Environment", "env-file")
	var passed []string
	borrowFlags(cmd.Flags(), spawner.Flags, &passed)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if *debug {
			c.Debug = true // dev's own --debug hides the global flag
		}
		c.Err = cli.Escaped(c.Err) // process managers and tee pass it on to a terminal
		if _, err := spawner.ReadEnvFile(*envFile); err != nil {
			return err
		}
		flags, ownsNode := typedFlags(cmd.Flags(), passed), needsNode(c)
		err := withNode(cmd.Context(), c, ownsNode, commandLine(slices.Concat(args, flags)), func(ctx context.Context) error {
			d, err := newDevelopment(c, spawner, cmp.Or(append(args, ".")...), *module, *prefix)
			if err != nil {
				return err
			}
			d.replace, d.envFile, d.passed, d.arguments, d.flags = *replace, *envFile, passed, args, flags
			d.copies = *copies
			d.isApp, d.terminal = slices.ContainsFunc(appFlagNames, cmd.Flags().Changed), newTerminal(c.In, c.Err)
			explicit := len(args) > 0 || d.isApp || slices.ContainsFunc([]string{"module", "module-path", "modulepath"}, cmd.Flags().Changed)
			if err := d.prepare(ctx, explicit, *reset); err != nil {
				return err
			}
			if *debug {
				d.tryDebugger()
				defer d.stopDebugger(!ownsNode)
			}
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
	c               *cli.CLI
	runSpawn        func(context.Context, Deployment) error
	listProcessors  func(context.Context) ([]*messages.Object, error)
	dir             string // the working directory
	store           string // a private repository with one commit for each save
	module, prefix  string
	only            string            // the module or Go app that was found without a flag or a table
	isApp           bool              // a flag selects an app
	passed          []string          // more arguments for spawn
	envFile, stored string            // the path of --env-file, and its stamp when it was last deployed
	processor       string            // the name of the processor that was last deployed
	links           []string          // the ignored paths that the index has links to
	targets         map[string]string // the hash of each link's git object, by path
	outer           []string          // the files that only a list outside dir ignores
	tree, running   string            // identify the committed and the other files that are running
	replace         bool              // working files may replace the directory's committed code
	copies          bool              // the code never runs in place
	uploads         bool              // the network cannot read the private repository
	omitted         []string          // the ignored paths that were last named as not uploaded
	served          bool              // at least one save has been deployed

	watcher  *watcher
	planner  planner
	siblings stamps   // the last result of siblingData
	release  func()   // stops the newest save from running in place
	said     string   // the last note about the environment
	replaced []string // the commits that noteReplaced has seen

	goModule         string   // the folder in which to find a Go app, if that is not dir
	arguments, flags []string // of the command line, for hints
	terminal         *terminal
	listened         string // the processor whose calls are shown
	stopListening    func()
	debugger         *debugger // nil without --debug, or if debugging is not possible
	debugged         string    // the processor that was last deployed under it
}

func newDevelopment(c *cli.CLI, spawner Spawner, dir, module, prefix string) (*development, error) {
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
	d := &development{c: c, runSpawn: spawner.Deploy, module: module, prefix: prefix, targets: map[string]string{}, stopListening: func() {}}
	d.watcher, d.release = newWatcher(d.scan), func() {}
	d.listProcessors = func(ctx context.Context) ([]*messages.Object, error) { return allProcessors(ctx, c) }
	return d, d.setDirectory(dir)
}

func (d *development) setDirectory(dir string) (err error) {
	d.dir = dir
	if d.store, err = worktree.StoreOf(dir); err != nil {
		return messages.Errorf(messages.Invalid, op, dir, "%v", err)
	}
	return nil
}

// prepare finds the project, and opens its private repository. explicit means that the user has selected code.
func (d *development) prepare(ctx context.Context, explicit, reset bool) error {
	find := func(ctx context.Context) error { return d.findProject(ctx, explicit) }
	for _, step := range []func(context.Context) error{d.awaitDeletions, find, d.openStore, d.recordSpawned} {
		if err := step(ctx); err != nil {
			return err
		}
	}
	if !reset {
		return nil
	}
	processors, err := d.resettable(ctx)
	if err != nil {
		return err
	}
	return d.reset(ctx, processors)
}

func (d *development) openStore(ctx context.Context) error {
	if err := errors.Join(os.MkdirAll(d.store, 0o700), os.WriteFile(filepath.Join(d.store, code.WorkingDirectoryFile), []byte(d.dir), 0o600)); err != nil {
		return messages.Errorf(messages.Invalid, op, d.dir, "%v", err)
	}
	if _, err := d.git(ctx, "init", "--quiet", "--initial-branch=main"); err != nil {
		return err
	}
	_, err := d.git(ctx, "read-tree", "--empty") // git keeps tracking files that have since been excluded
	return err
}

// requireLocal rejects a remote network, which others may be using.
func requireLocal(c *cli.CLI) error {
	addresses, err := c.Addresses()
	if err != nil {
		return err
	}
	for _, address := range addresses {
		_, at, _ := strings.Cut("//"+strings.TrimPrefix(strings.TrimPrefix(address, "http://"), "https://"), "//")
		host, _, _ := net.SplitHostPort(at)
		if ip := net.ParseIP(host); host != "localhost" && (ip == nil || !ip.IsLoopback()) {
			return messages.Errorf(messages.Invalid, op, redact.Address(address), "flowcli dev only works with a network on this machine").WithHint("start a local node with flow-node; for a remote network, serve your files with `flow-node worker`, or commit your code and run: flowcli spawn -g …")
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

// setting returns a value of the private repository's git configuration, or "".
func (d *development) setting(ctx context.Context, key string) string {
	value, _ := d.git(ctx, "config", key) // git fails if the key is not set
	return value
}

func (d *development) run(ctx context.Context) error {
	defer func() { d.stopListening(); d.release() }()
	for ctx.Err() == nil {
		if err := d.reload(ctx); err != nil {
			return err
		}
		d.watcher.await(ctx, d.noteReplaced)
	}
	return ctx.Err()
}

// reload deploys the files, or prints why it cannot. It returns only the errors that no save can fix.
func (d *development) reload(ctx context.Context) error {
	if _, err := os.Stat(d.dir); err != nil {
		return messages.Errorf(messages.NotFound, op, d.dir, "the directory was moved or deleted").WithHint("in its new location, run:\n  %s", commandLine(d.flags))
	}
	err := d.spawn(ctx)
	if err == nil && d.running != "" && d.processor != d.listened {
		d.watch(ctx)
	}
	if err == nil || ctx.Err() != nil {
		return nil
	}
	obstacles, err := d.withRemedy(ctx, err)
	asks := len(obstacles) > 0 && cli.IsTerminal(d.c.In) && !inBackground()
	if (errors.As(err, new(OtherCode)) || errors.As(err, new(worktree.SeveralModules))) && !d.served && !asks {
		return err
	}
	if d.c.PrintError(err); !asks || !d.confirmReset(ctx, obstacles) {
		return nil
	}
	if obstacles, err = d.resettable(ctx); err == nil { // spawn may have run meanwhile
		err = d.reset(ctx, obstacles)
	}
	if err != nil {
		return err
	}
	return d.reload(ctx)
}

// confirmReset asks whether to delete processors. Another save withdraws the question.
func (d *development) confirmReset(ctx context.Context, processors []*messages.Object) bool {
	ctx, cancel := context.WithCancel(ctx)
	var watcher sync.WaitGroup
	defer watcher.Wait()
	defer cancel()
	watcher.Go(func() { d.watcher.await(ctx, func() {}); cancel() })
	var names []string
	for _, o := range processors {
		names = append(names, o.Name)
	}
	return d.terminal.confirm(ctx, "Delete the calls and state of "+strings.Join(names, ", ")+" now?")
}

// watch starts to show the calls of the deployed processor.
func (d *development) watch(ctx context.Context) {
	if d.listened != "" {
		d.noteLeftBehind(d.listened)
	}
	d.stopListening()
	ctx, cancel := context.WithCancel(ctx)
	var listener sync.WaitGroup
	processor := d.processor
	listener.Go(func() { d.listen(ctx, processor) })
	listener.Go(func() { d.watchStalls(ctx, processor) })
	d.listened, d.stopListening = processor, func() { cancel(); listener.Wait(); d.listened = "" }
	d.c.Notef("Watching %s for changes. To call a function, run this in another terminal: flowcli run SOCKET …", d.dir)
	if d.prefix != "" {
		d.c.Notef("Calls and workflows in your code use the sockets without the prefix, so they do not run your local changes")
	}
}

// deploy runs spawn for the last commit. It calls succeeded before it reports success.
func (d *development) deploy(ctx context.Context, arguments []string, succeeded func()) error {
	if d.served {
		d.c.Notef("change detected; rebuilding")
	}
	replace := d.replace && !d.served // a later spawn takes precedence
	if replace {
		if err := d.recordSpawned(ctx); err != nil {
			return err
		}
		if _, err := d.git(ctx, "config", hasReplaced, "true"); err != nil {
			return err
		}
	}
	arguments = append(arguments, fmt.Sprint("--prune=", d.setting(ctx, hasReplaced) == "" || d.prefix != ""))
	deployment := Deployment{Arguments: arguments, Terse: d.served, Replace: replace, Processor: &d.processor, AfterChange: succeeded}
	if !d.uploads {
		deployment.BeforeUpload = func() error { return errNeedsUpload }
	}
	if d.debugger != nil {
		return d.spawnDebugged(ctx, deployment)
	}
	return d.runSpawn(ctx, deployment)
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

// colors matches the escape sequences with which loggers color their lines.
var colors = regexp.MustCompile(`\x1b\[[0-9;:]*m`)

// logText prepares a call's log for printing. Any other escape sequence is made visible by cli.Escaped.
func logText(log string) string { return strings.TrimRight(colors.ReplaceAllString(log, ""), "\n") }

// listen prints the logs and outcomes of calls.
func (d *development) listen(ctx context.Context, processor string) {
	network, err := d.c.Connect()
	if err != nil {
		d.c.PrintError(err)
		return
	}
	err = network.Listen(ctx, &messages.ListenRequest{Name: processor, Channels: []string{"task", "log"}}, func(n *messages.Notice) error {
		switch {
		case n.Channel == "log":
			d.c.Notef("%s printed: %s", n.Socket, logText(n.Message))
		case n.Outcome == "finished" && n.Attempt == 0:
			d.c.Notef("%s reused an earlier result: %s", n.Socket, n.Message)
		case n.Outcome == "finished":
			d.c.Notef("%s returned %s", n.Socket, n.Message)
		case n.Outcome != "":
			var failure messages.Failure
			_ = json.Unmarshal([]byte(n.Message), &failure) // a cancelled call has no failure
			d.c.Notef("%s %s: %s", n.Socket, n.Outcome, d.localPaths(view.FailureText(&failure)))
			if hasQuitPdb(&failure) && !slices.Contains(d.flags, "--debug") {
				d.c.Notef("%s to stop at breakpoint(), run flowcli reproduce %s --working, or start again with:\n  %s", d.c.Paint(d.c.Err, view.Bold, "Hint:"), n.Call, d.command("--debug"))
			}
			if lacksFile(failure.Message) {
				d.c.Notef("%s %s", d.c.Paint(d.c.Err, view.Bold, "Hint:"), ignoredFiles)
			}
		}
		return nil
	})
	if err != nil && ctx.Err() == nil {
		d.c.PrintError(err)
	}
}
