// Package spawn implements flowcli spawn, which deploys a project.
package spawn

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/cmd/flowcli/argv"
	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/cli/flagvalue"
	"github.com/elasticcode/flow/cmd/flowcli/cli/kinds"
	"github.com/elasticcode/flow/cmd/flowcli/cli/objects"
	"github.com/elasticcode/flow/cmd/flowcli/cli/rpc"
	"github.com/elasticcode/flow/cmd/flowcli/command"
	"github.com/elasticcode/flow/cmd/flowcli/document"
	"github.com/elasticcode/flow/cmd/flowcli/upload"
	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/cmd/flowcli/worktree"
	"github.com/elasticcode/flow/internal/code/project"
	"github.com/elasticcode/flow/messages"
)

// New is the short way from a repository to sockets that can run.
func New(c *cli.CLI) *cobra.Command { return NewWithOptions(c, DevOptions{}) }

// DevOptions is how dev has a spawn differ.
type DevOptions struct {
	WorkingFiles bool // it is dev that spawns
	Terse        bool // it tells what has changed, and not the way there
	Replace      bool // saves may take the place of what is committed of their directory

	Name *string // receives the processor's name; nil unless it is dev that spawns

	BeforeUpload func() error // as in dev.Deployment
	BeforeChange func() error // as in dev.Deployment
	AfterChange  func()       // as in dev.Deployment
}

func NewWithOptions(c *cli.CLI, dev DevOptions) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "spawn",
		Short: "Deploy a project so that its functions can be called",
		Long: `Deploy a module or an app from a git repository.

Without flags, spawn deploys the last commit of the repository in this directory. A table in
pyproject.toml selects the code, with one of the keys module, app, django and celery:

  [tool.elasticcode]
  app = "shop.*.tasks"

A Node.js project puts module or app under "elasticcode" in package.json. The flags with the
same names override the table's choice. In a Go module, spawn finds the main package that
calls flow.Main. Otherwise, pass -g.

If the network cannot read a local repository, spawn uploads the files of the commit, up to
256 MiB. A later deployment sends only the files that have changed.

spawn creates a queue, a processor, and a socket named MODULE.FUNCTION for each public
function, or MODULE.CLASS.METHOD for each method of an actor. It waits until they are ready,
then prints the sockets. Progress is written to stderr. If a local repository has only one
module, you can omit --module.

To update a processor, run spawn again. Only the processor's name is required. The branch
is fetched again, any flags that you pass are applied, and new functions get sockets. The
old code keeps running until the new code is built and a worker has started with it. If a
socket's function was removed from the module, the update fails. Use --prune to delete
such sockets. However, the sockets are kept while the processor has unfinished durable
calls, because those calls may still need them. A socket is also kept while an unfinished
workflow has a step that calls it.

The update also fails if the new code would misread the state of an actor or the arguments of
a queued call, as after renaming a field. --accept-changes deploys it anyway.

With --canary, a new commit first gets a share of the runs. spawn waits until the commit is
promoted, and fails if it is rejected. The setting also applies to later updates.

Settings in the source code, such as @task(retries=3, retry_delay="60s"), are applied to
the function's socket. Settings that were made manually on the socket take precedence.

With --app or --django, one processor serves the @task functions of many modules. Each
socket is named MODULE.FUNCTION. In this mode, the modules are imported to find their tasks,
so the settings of @task can be expressions instead of literals.

With --celery, the processor serves the tasks of a Celery application. Each socket is named
QUEUE.TASK, after the Celery queue and the Celery task.

--dry-run imports the code from the working files of a local repository, and prints the
sockets and warnings that a deployment would have. It uses your python3, or --python, so the
project's packages must be installed there. It does not contact the network.

-g builtin:NAME deploys a connection, which is a processor whose functions are built into
Flow. NAME is http, sql, mail, files, s3, kafka, rabbitmq or sqs. Configure the connection
with --secret and --env. Its sockets are named PROCESSOR.FUNCTION.

Use --prefix if two repositories have a module with the same name. With --prefix two, the
sockets are named two.MODULE.FUNCTION and the processor is named two.MODULE.

` + kinds.ProcessorRules,
		Example: `flowcli spawn
flowcli spawn --env-file .env
flowcli spawn -g https://example.org/me/processors -m pyfi.processors.sample
flowcli spawn -g .
flowcli spawn -g . -m train -w auto:200
flowcli spawn -g file:///srv/processors -m my.module -n proc1 -c 4 -br develop --queue my.queue
flowcli spawn -g file:///srv/other -m my.module --prefix other
flowcli spawn -g . --app 'shop.*.tasks' --env SQL_HOST=db
flowcli spawn -g . --django shop.settings --env-file .env
flowcli spawn -g . --celery proj.celery -w 8 --beat
flowcli spawn -g . --celery proj.celery --dry-run
flowcli spawn -g builtin:http -n ledger --secrets URL=LEDGER_URL,TOKEN=LEDGER_TOKEN
flowcli spawn -n proc1 --canary 10%,15m
flowcli spawn -n proc1`,
		Args: noWordToSpawn,
	}
	fields := kinds.Optional(kinds.FieldsOf(kinds.Of(messages.Kind_KIND_PROCESSOR), kinds.OnAdd))
	flags := cmd.Flags()
	flags.String("name", "", "name of the processor (default the module's name)")
	flags.String("queue", "", "name of the queue (default the processor's name)")
	argv.Short(flags, "name", "n")
	argv.Short(flags, "queue", "q")
	kinds.DefineFlags(flags, kinds.Without(fields, "status", "builtin-echo"))
	kinds.SlotFlags(flags)
	objects.DefineUnsetEnv(flags)
	timeout := &flagvalue.Duration{DefaultUnit: time.Second}
	flags.Var(timeout, "timeout", "how long to wait until the processor is ready, in seconds or with a unit (default no timeout)")
	flags.String("prefix", "", "prefix for the socket, processor and queue names; for example, --prefix two names the sockets two.MODULE.FUNCTION")
	noWait := flags.Bool("no-wait", false, "do not wait until the processor is ready")
	prune := flags.Bool("prune", false, "delete sockets whose function was removed from the module, unless they have pending calls, and drop the indexes that the code no longer declares")
	force := flags.Bool("force", false, "deploy even if that removes an actor class and deletes its stored state. With --prune, also cancel the pending calls of the pruned sockets")
	var accepts bool
	objects.AcceptChangesFlag(flags, &accepts)
	envFile := flags.String("env-file", "", "local .env file whose variables are stored as secrets and passed to workers")
	dryRun := flags.Bool("dry-run", false, "import the code on this machine, and print its sockets and warnings without deploying it")
	flags.String("queues", "", "with --celery, the comma-separated Celery queues whose tasks the processor runs (default the queues that 'celery worker' would use)")
	argv.Short(flags, "queues", "Q")
	for _, f := range appFlags {
		flags.String(f.flag, "", f.usage)
	}
	command.Topic(flags, "Code", "app", "django", "celery", "queues")
	command.Topic(flags, "Environment", "env-file")
	c.CompleteFields(cmd)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		if err := defaultGoApp(cmd.Context(), flags); err != nil {
			return err
		}
		if *dryRun {
			return dryRunApp(c, cmd, fields)
		}
		s, err := newSpawning(c, cmd, fields)
		if err != nil {
			return err
		}
		if s.prune, s.force, s.noWait, s.DevOptions = *prune, *force, *noWait, dev; dev.Name != nil {
			*dev.Name = s.processor.Name
		}
		if s.env, err = objects.ReadEnvChange(cmd); err != nil {
			return err
		}
		s.accepts = accepts
		if s.envFile, err = ReadEnvFile(*envFile); err != nil {
			return err
		}
		if s.processor.GetProcessor().GetExternal() {
			return s.spawnExternal(cmd)
		}
		if s.processor.GetProcessor().GetApp() != "" {
			return s.spawnApp(cmd.Context(), flags, timeout, !*noWait)
		}
		functions, err := s.build(cmd.Context(), flags)
		if err != nil {
			return err
		}
		if s.processor.GetProcessor().ManageSockets {
			return s.finishManaged(cmd.Context(), functions, timeout, !*noWait)
		}
		ctx, cancel := timeout.WithTimeout(cmd.Context())
		defer cancel()
		if s.pending && !*noWait {
			// The functions of the new code are not there before it serves, or runs as a canary.
			started := s.coming()
			started.UntilCanary = true
			if err := started.Wait(ctx); err != nil {
				return err
			}
		}
		if err := s.makeSockets(cmd.Context(), functions); err != nil {
			return err
		}
		if !*noWait && (!s.pending || s.canary) {
			if err := s.coming().Wait(ctx); err != nil {
				return err
			}
		}
		if err := s.reportPruned(ctx); err != nil {
			return err
		}
		if !*noWait {
			sockets, _ := s.socketsThere(ctx) // only for warnings
			for _, o := range sockets {
				s.warnAboutSchedule(ctx, o)
				s.warnAboutExpiry(ctx, o)
			}
		}
		return s.finish(cmd.Context())
	}
	return cmd
}

// noWordToSpawn refuses a word without its flag, and says which flag it looks like.
func noWordToSpawn(cmd *cobra.Command, args []string) error {
	err := command.NoArguments(cmd, args)
	switch {
	case err == nil:
		return nil
	case strings.HasPrefix(args[0], ".") || strings.Contains(args[0], "/"):
		return command.WithHint(err, "pass the repository with -g: flowcli spawn -g "+withoutUser(args[0]))
	}
	return command.WithHint(err, "to deploy a module from this directory's repository, run: flowcli spawn -g . -m "+strings.TrimSuffix(args[0], ".py")+"; to update an existing processor, run: flowcli spawn -n NAME")
}

// spawning is one spawn on its way.
type spawning struct {
	c         *cli.CLI
	net       *client.Client
	queue     string
	processor *messages.Object
	paths     []string // fields whose flags were given
	prefix    string   // in front of the sockets' names, with its dot; empty: none
	prune     bool     // delete sockets without a function
	force     bool     // delete the state of removed classes
	accepts   bool     // deploy code that would misread stored values
	noWait    bool
	pruning   []*messages.Object // a module's sockets that the network may delete when the new code serves
	DevOptions
	replaces bool   // a commit takes the place of dev's saves, or these that of a commit
	pending  bool   // other code serves until the new one has started
	canary   bool   // the new code is tried as a canary first
	commit   string // that the update has resolved
	sockets  []string
	env      *objects.EnvChange // nil without --env and --unset-env
	envFile  map[string]string  // the variables of --env-file
	expiries expiries           // before the update

	concurrency int32 // the table's setting, if this deployment adds it to an existing processor

	retargets bool              // the table has changed the modules of an app
	table     *messages.Project // the nearest [tool.elasticcode] table in the commit to deploy, if known
	selected  bool              // the table selected the code

	inSubfolder bool // dev's directory is a subfolder of the repository, and contains the committed code

	before, now map[string]codeSettings // what the code says of its functions' sockets: that which serves, and the new one
}

func newSpawning(c *cli.CLI, cmd *cobra.Command, fields []kinds.Field) (*spawning, error) {
	if err := defaultRepository(cmd.Context(), cmd.Flags()); err != nil {
		return nil, err
	}
	object := &messages.Object{Kind: messages.Kind_KIND_PROCESSOR, Enabled: true, RequestedStatus: "running"}
	paths, err := kinds.Fill(cmd, fields, object)
	if err != nil {
		return nil, err
	}
	p, name := objects.ProcessorSpec(object), command.FlagText(cmd.Flags(), "name")
	if err := appSource(cmd.Context(), cmd.Flags(), p); err != nil {
		return nil, err
	}
	if source, builtin := messages.BuiltinOf(p.Gitrepo); builtin && p.Module == "" {
		p.Module = source
	}
	if p.Gitrepo == "" && name == "" {
		return nil, lacksCode(cmd)
	}
	object.Name = name
	s := &spawning{c: c, processor: object, paths: paths}
	if s.net, err = c.Connect(); err != nil {
		return nil, err
	}
	if err := s.selectCode(cmd.Context(), typedDirectory(cmd.Flags()), name != ""); err != nil {
		return nil, err
	}
	if s.selected && p.App == "" && cmd.Flags().Changed("queues") {
		return nil, errQueuesNeedCelery()
	}
	if prefix := command.FlagText(cmd.Flags(), "prefix"); prefix != "" {
		s.prefix = strings.TrimSuffix(prefix, ".") + "."
	}
	object.Name = cmp.Or(name, s.prefix+cmp.Or(project.ProcessorName(s.table, p.Module), defaultName(p)))
	s.queue = cmp.Or(command.FlagText(cmd.Flags(), "queue"), object.Name)
	if p.Gitrepo == "" || p.Module == "" {
		err = s.adopt(cmd, fields)
	}
	objects.Unpin(c, object)
	return s, err
}

func lacksCode(cmd *cobra.Command) error {
	refusal := messages.Errorf(messages.Invalid, cmd.CommandPath(), "", "specify -g/--gitrepo and -m/--module, or an existing processor with -n")
	if hint := worktree.SelectionHint("."); hint != "" && !cmd.Flags().Changed("module") {
		return refusal.WithHint("%s", hint)
	}
	return refusal.WithHint("to use the repository in this directory, run: flowcli spawn -g . -m %s; or put module = %[1]q under [tool.elasticcode] in pyproject.toml, and commit it",
		cmp.Or(command.FlagText(cmd.Flags(), "module"), "MODULE"))
}

// adopt takes what no flag says from the processor of that name.
func (s *spawning) adopt(cmd *cobra.Command, fields []kinds.Field) error {
	there, err := s.net.Get(cmd.Context(), messages.Kind_KIND_PROCESSOR, s.processor.Name)
	if errors.Is(err, messages.NotFound) {
		return lacksCode(cmd)
	}
	if err != nil {
		return err
	}
	given := s.processor.GetProcessor()
	s.processor.Spec = there.Object.Spec
	if p := s.processor.GetProcessor(); given.GetApp() != "" {
		p.App, p.Module, p.AppOptions = given.App, given.Module, given.AppOptions
	}
	_, err = kinds.Fill(cmd, fields, s.processor)
	return err
}

// build makes queue and processor, and gives the functions that get sockets.
// The code is looked at first, and the sockets that there are, so that what
// cannot be done changes nothing.
func (s *spawning) build(ctx context.Context, flags *pflag.FlagSet) ([]string, error) {
	if err := s.settleSource(ctx); err != nil {
		return nil, err
	}
	found, err := s.inspect(ctx)
	if err != nil {
		return nil, withModuleHint(err, s.processor.GetProcessor().GetModule())
	}
	if err := s.settlePrefix(ctx); err != nil {
		return nil, err
	}
	functions := publicFunctions(found)
	if len(functions) == 0 && !found.NeedsImport {
		return nil, messages.Errorf(messages.NotFound, "spawn", s.processor.GetProcessor().GetModule(), "nothing to deploy: the module has no public function at commit %s", view.ShortHash(found.Commit)).
			WithHint("specify the module that defines the functions; imported functions are not deployed")
	}
	if err := s.socketsFree(ctx, functions); err != nil {
		return nil, err
	}
	if err := s.readSettings(ctx, found); err != nil {
		return nil, err
	}
	if err := s.checkSockets(ctx, found); err != nil {
		return nil, err
	}
	if err := s.chooseSockets(ctx, flags, found); err != nil {
		return nil, err
	}
	noteUncommitted(ctx, s.c, s.processor.GetProcessor().GetGitrepo())
	s.step("module %s at commit %s: %s", s.processor.GetProcessor().GetModule(), view.ShortHash(found.Commit), strings.Join(functions, ", "))
	for _, step := range []func(context.Context) error{s.makeQueue, s.setVariables, s.makeProcessor} {
		if err := step(ctx); err != nil {
			return nil, err
		}
	}
	return functions, nil
}

func (s *spawning) coming() objects.Startup {
	return objects.Startup{CLI: s.c, Client: s.net, Processor: s.processor.Name, Terse: s.Terse, Commit: s.commit, OnlyNewCode: s.WorkingFiles}
}

// step tells of the way.
func (s *spawning) step(format string, args ...any) {
	if !s.Terse {
		s.c.Notef(format, args...)
	}
}

func (s *spawning) makeQueue(ctx context.Context) error {
	return objects.EnsureQueue(ctx, s.c, s.net, s.queue)
}

func (s *spawning) makeProcessor(ctx context.Context) error {
	if s.BeforeChange != nil {
		if err := s.BeforeChange(); err != nil {
			return err
		}
	}
	name := s.processor.Name
	there, err := s.net.Get(ctx, messages.Kind_KIND_PROCESSOR, name)
	if errors.Is(err, messages.NotFound) {
		s.processor.Owner = s.c.User
		made, err := s.net.Create(ctx, s.processor)
		if err == nil {
			s.c.Notef("processor %s: added", name)
			objects.NoteCPUShortage(ctx, s.c, made.Object)
		}
		return err
	}
	if err != nil {
		return err
	}
	return s.renew(ctx, there.Object)
}

// sameCode refuses to put other code in the place of a processor's: a name that
// two people happen to choose must not take one's work from the other.
func (s *spawning) sameCode(there *messages.Object) error {
	has, wants := there.GetProcessor(), s.processor.GetProcessor()
	if has.GetExternal() {
		return errExternal(there.Name)
	}
	if s.replaces || s.sameTarget(has) && withoutUser(has.GetGitrepo()) == withoutUser(wants.Gitrepo) {
		if has.GetApp() != "" && wants.App == "" { // the update would omit the field app, so the network could not refuse it
			return messages.Errorf(messages.Conflict, "spawn", "processor "+there.Name, "a processor that runs a single module cannot be changed to run an app, or vice versa").
				WithHint("delete the processor, or choose another name")
		}
		return nil
	}
	source := withoutUser(has.GetGitrepo())
	if dir := worktree.DirectoryOf(source); dir != "" && worktree.IsStore(source) {
		source = "the working files in " + dir
	}
	return OtherCode{messages.Errorf(messages.Conflict, "spawn", "processor "+there.Name, "the processor already exists and runs module %s from %s", has.GetModule(), source).
		WithHint("choose another name with -n or --prefix NAME, or change the existing processor: flowcli update processor -n %s -g … -m …", there.Name), s.inSubfolder || s.areSavesOf(has)}
}

// OtherCode is what sameCode refuses.
type OtherCode struct {
	error
	Replaceable bool // by dev --replace
}

func (o OtherCode) Unwrap() error { return o.error }

// withoutUser takes the credentials out of a repository's address.
func withoutUser(repo string) string {
	scheme, rest, ok := strings.Cut(repo, "://")
	if !ok {
		return repo
	}
	host, path, slash := strings.Cut(rest, "/")
	host = host[strings.LastIndex(host, "@")+1:]
	if slash {
		host += "/" + path
	}
	return scheme + "://" + host
}

// renew brings a processor to what the flags say and to its branch's tip.
func (s *spawning) renew(ctx context.Context, there *messages.Object) error {
	name := s.processor.Name
	if err := s.samePartition(ctx); err != nil {
		return err
	}
	sockets, _ := s.socketsThere(ctx) // only for warnings
	s.expiries = expiriesOf(name, sockets)
	paths, hasCanary := changedPaths(s.paths), there.GetProcessor().GetCanary()+s.processor.GetProcessor().Canary != ""
	if s.retargets {
		paths = append(paths, "processor.module")
	}
	if s.replaces {
		paths = append(paths, "processor.gitrepo")
	}
	stalls, err := s.stallsChanges(ctx)
	if err != nil {
		return err
	}
	if len(paths) > 0 {
		updated, err := s.net.Update(ctx, &messages.UpdateRequest{
			Kind: messages.Kind_KIND_PROCESSOR, Name: name, Object: s.processor, Fields: paths, Force: s.force, Prune: len(s.pruning) > 0, SkipCanary: hasCanary && s.WorkingFiles,
			AcceptChanges: s.accepts, StallChanges: stalls,
		})
		if err != nil {
			return err
		}
		if !slices.Equal(paths, []string{upload.Field}) { // a new commit changes no setting
			s.c.Notef("processor %s: updated", name)
		}
		if slices.Contains(paths, objects.ConcurrencyPath) {
			objects.NoteCPUShortage(ctx, s.c, updated.Object)
		}
	}
	restarted, err := rpc.ControlProcessor(ctx, s.net, &messages.ControlRequest{
		AcceptChanges: s.accepts, StallChanges: stalls,
		Processor: name, Action: "restart", Force: s.force, Prune: len(s.pruning) > 0, SkipCanary: hasCanary && s.WorkingFiles, FollowSettings: hasCanary && s.changesSettings()})
	if err != nil {
		return err
	}
	p := restarted.Object.GetProcessor()
	s.pending, s.canary, s.commit = p.GetServing() != nil, p.GetCanaryRun() != nil, p.GetResolvedCommit()
	s.step("processor %s: restarting", name)
	objects.NoteResumed(s.c, there)
	return nil
}

// stallsChanges reports whether dev asks the cluster to stall the calls that would misread stored values,
// instead of refusing the code. A cluster of a lower level does neither.
func (s *spawning) stallsChanges(ctx context.Context) (bool, error) {
	if !s.WorkingFiles {
		return false, nil
	}
	info, err := s.net.Network(ctx)
	return info.GetFeatureLevel() >= messages.Level080, err
}

// changedPaths leaves out what is the same by sameCode and samePartition.
func changedPaths(paths []string) []string {
	var rest []string
	for _, path := range paths {
		if path != "processor.gitrepo" && path != "processor.module" && path != requestedPartition {
			rest = append(rest, path)
		}
	}
	return rest
}

func (s *spawning) makeSockets(ctx context.Context, functions []string) error {
	mine, err := s.socketsThere(ctx)
	if err != nil {
		return err
	}
	there := map[string]bool{}
	for _, o := range mine {
		there[o.Name] = true
		if err := s.applySettings(ctx, o); err != nil {
			return err
		}
	}
	for _, function := range functions {
		name := s.socketOf(function)
		if !there[name] {
			spec := proto.CloneOf(s.now[function].socket)
			spec.Processor, spec.Queue, spec.Function = s.processor.Name, s.queue, function
			socket := &messages.Object{Name: name, Kind: messages.Kind_KIND_SOCKET, Enabled: true, Owner: s.c.User, Spec: &messages.Object_Socket{Socket: spec}}
			_, err := s.net.Create(ctx, socket)
			if errors.Is(err, messages.NotFound) && s.pending {
				s.c.Notef("socket %s: not added because the update with its function is still pending; run spawn again after the update", name)
				continue
			}
			if err != nil {
				return err
			}
			s.c.Notef("socket %s: added", name)
		}
		s.sockets = append(s.sockets, name)
	}
	return nil
}

// print writes the sockets that can be run now.
func (s *spawning) print() error {
	if s.c.Structured() {
		return s.c.WriteDocument(document.Object{
			{Name: "processor", Value: s.processor.Name},
			{Name: "queue", Value: s.queue},
			{Name: "sockets", Value: s.sockets},
		})
	}
	if s.Terse {
		s.c.Notef("reloaded: %s", view.List(s.sockets))
		return nil
	}
	for _, name := range s.sockets {
		if _, err := fmt.Fprintln(s.c.Out, name); err != nil {
			return err
		}
	}
	return nil
}
