package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"github.com/elasticcode/flow/internal/node/config"
	"github.com/elasticcode/flow/messages"
)

const (
	workerCommand = "worker"
	tokenVariable = "FLOW_WORKER_TOKEN"
)

// workerHelp has %[1]s for the name of this program.
const workerHelp = `%[1]s worker starts an external node, which runs the app that is installed here.

It fetches and builds nothing. Functions inherit its working directory and its variables.

Examples:
  # Run the app that pyproject.toml or package.json names.
  %[1]s worker

  # Replace "celery -A proj worker --beat".
  %[1]s worker --celery proj --beat

  # Run up to 2,000 calls that mostly wait.
  %[1]s worker --concurrency 2000

  # Run compiled Node.js files.
  %[1]s worker --app 'dist/tasks/*.js'

  # Run a Go program that calls flow.Main.
  %[1]s worker -- ./server work

Environment:
  FLOW_API           URL of the API, such as https://flow.example.com
  FLOW_WORKER_TOKEN  Token from "flowcli add join-token NAME --processor NAME"

You need neither variable if you run a node on this machine. You can also set each flag with
a variable, such as FLOW_RELEASE for --release.

/readyz succeeds once the app has loaded and the network has accepted it. After SIGTERM or
Ctrl-C, the node waits for its running calls. A second signal queues them again.

Flags:
`

// sharedFlags are the node's flags that an external node has too. A text replaces the flag's help.
var sharedFlags = [][2]string{
	{"python", "Python or Node.js `interpreter` that has the app's packages (default: python3 or node in PATH)"},
	{"cpus"},
	{"memory"},
	{"stop-grace", "at shutdown, wait at most this `duration` for running calls; unfinished calls run again elsewhere (default: no limit)"},
	{"bind", "`address` to listen on; use 0.0.0.0 for probes from other machines"},
	{"port", "`port` for /healthz, /readyz and /metrics (default: the first free port of 7460, 7470, …)"},
	{"join", "instead of FLOW_API, the URLs of the API, or the servers' gossip addresses as `host:port,…`"},
	{"join-token", "instead of " + tokenVariable + ", the `file` with the token"},
	{"data", "data `directory` (default: a temporary one below TMPDIR)"},
	{"name", "`name` of the node (default: the host name)"},
	{"advertise"}, {"insecure"}, {"zone"}, {"label"}, {"resource"}, {"worker-memory"}, {"worker-processes"}, {"runtime"}, {"feature-level"},
	{"traces"}, {"log-level"}, {"log-format"}, {"config"}, {"print-config"}, {"version"},
}

// celeryFlags are the flags of "celery worker" that make no difference here. They are accepted so that
// an existing command line keeps working.
var celeryFlags = []struct {
	name, short string
	hasValue    bool
}{
	{name: "without-mingle"}, {name: "without-gossip"}, {name: "without-heartbeat"}, {name: "disable-prefetch"}, {name: "task-events", short: "E"}, {name: "events"},
	{"heartbeat-interval", "", true}, {"prefetch-multiplier", "", true}, {"optimization", "O", true},
}

// ignoredValue is the value of a flag that has no effect.
type ignoredValue struct{}

func (ignoredValue) String() string   { return "" }
func (ignoredValue) Set(string) error { return nil }
func (ignoredValue) Type() string     { return "string" }

// workerOptions are the settings of the command worker.
type workerOptions struct {
	config.ExternalOptions
	queues []string
	beat   bool
}

// flags returns the command's own flags, followed by those that it shares with other nodes.
func (w *workerOptions) flags(all *pflag.FlagSet) *pflag.FlagSet {
	f := pflag.NewFlagSet("node worker", pflag.ContinueOnError)
	f.SortFlags = false
	f.String("app", "", "comma-separated Python `modules` with tasks, such as 'shop.*.tasks', or Node.js files, such as 'dist/tasks/*.js'")
	f.String("django", "", "settings `module` of a Django project with @task functions")
	f.String("celery", "", "Celery `application`, as you would pass it to 'celery -A'")
	f.StringSliceVarP(&w.queues, "queues", "Q", nil, "comma-separated Celery `queues` to serve (default: those of the application's settings)")
	f.BoolVar(&w.beat, "beat", false, "run Celery's beat_schedule; each entry fires once, however many nodes have this flag")
	f.IntVarP(&w.Concurrency, "concurrency", "c", 0, "run up to `N` calls concurrently in shared processes, or in N forked processes for Celery (default: the project's setting, or one call for each CPU)")
	f.IntVar(&w.MaxCalls, "max-calls", 0, "replace a worker process after it has run `N` calls (default: the processor's --max-calls)")
	f.StringVar(&w.Release, "release", "", "`label` of this version, such as the image's tag; a hash of the app's source files is added")
	f.BoolVar(&w.PinnedOnly, "pinned-only", false, "run only the calls that are pinned to this version, and never make it current")
	f.StringVar(&w.Processor, "processor", "", "without a token, the `name` of the processor (default: the app's package or folder)")
	for _, shared := range sharedFlags {
		flag := all.Lookup(shared[0])
		if f.AddFlag(flag); shared[1] != "" {
			flag.Usage = shared[1]
		}
	}
	for _, ignored := range celeryFlags {
		flag := f.VarPF(new(ignoredValue), ignored.name, ignored.short, "has no effect")
		if flag.Hidden = true; !ignored.hasValue {
			flag.NoOptDefVal = "true"
		}
	}
	f.Usage = func() { fmt.Fprintf(os.Stdout, workerHelp+"%[2]s", program(), f.FlagUsages()) }
	return f
}

// read completes the options from the parsed flags and the environment.
func (w *workerOptions) read(f *pflag.FlagSet, env func(string) (string, bool)) error {
	w.API, _ = env("FLOW_API")
	w.Token, _ = env(tokenVariable)
	var given []string
	for _, kind := range [][2]string{{"app", messages.AppPython}, {"django", messages.AppDjango}, {"celery", messages.AppCelery}} {
		if target := f.Lookup(kind[0]).Value.String(); target != "" {
			w.App, w.Target, given = kind[1], target, append(given, "--"+kind[0])
		}
	}
	if f.NArg() > 0 {
		if f.ArgsLenAtDash() != 0 {
			return fmt.Errorf("unexpected argument %q; put a Go program after --, and quote a pattern for --app", f.Arg(0))
		}
		w.App, w.Target, w.Arguments, given = messages.AppGo, f.Arg(0), f.Args()[1:], append(given, "a program")
	}
	if len(given) > 1 {
		return errors.New(strings.Join(given, " and ") + " cannot be used together, because a node runs one app")
	}
	if w.Concurrency < 0 || w.Concurrency > messages.MaxNodeConcurrency {
		return fmt.Errorf("--concurrency %d: must be from 1 to %d, or 0 for the default", w.Concurrency, messages.MaxNodeConcurrency)
	}
	if w.MaxCalls < 0 {
		return fmt.Errorf("--max-calls %d: must not be negative", w.MaxCalls)
	}
	for _, ignored := range celeryFlags {
		if f.Changed(ignored.name) {
			w.CeleryFlag = "--" + ignored.name
		}
	}
	if w.beat {
		w.AppOptions = append(w.AppOptions, "beat=true")
	}
	if slices.Sort(w.queues); len(w.queues) > 0 {
		w.AppOptions = append(w.AppOptions, "queues="+strings.Join(slices.Compact(w.queues), ","))
	}
	return nil
}

// becomeExternal finds the app and the servers. The caller must call cleanup unless it fails.
func (o *options) becomeExternal(ctx context.Context) (cleanup func(), err error) {
	_ = os.Unsetenv(tokenVariable) // it fails only for an invalid name
	o.config, cleanup, err = o.config.AsExternal(ctx, o.worker.ExternalOptions)
	return cleanup, err
}
