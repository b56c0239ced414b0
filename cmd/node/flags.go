package main

import (
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"github.com/elasticcode/flow/internal/node/config"
	"github.com/elasticcode/flow/internal/node/eventlog"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/amount"
	"github.com/elasticcode/flow/messages/nearest"
	"github.com/elasticcode/flow/ui"
)

type options struct {
	config    config.Config
	resources []string
	logLevel  string
	logFormat string
	log       *eventlog.Handler
	version   bool
	ui        bool
	settings  settings
	print     bool
	worker    *workerOptions // nil unless the command is worker
	unknown   []string       // what is wrong with variables of the environment that set nothing
}

// help has %[1]s where the name of this program stands.
const help = `%[1]s runs one node of a network that runs functions from git repositories as durable tasks.

Without flags, it joins the network (cluster) on this machine, or bootstraps one if there is none.

Examples:
  # Start a single-node network. Further nodes started this way join it.
  %[1]s

  # Start a network that other machines can join.
  %[1]s --bind 10.0.0.1 --data ~/flow-data

  # Join it from another machine, with the invite that "flowcli node invite" prints.
  %[1]s --bind 10.0.0.2 --data ~/flow-data --join INVITE

  # Start one of three nodes that bootstrap a network together. All need the same secret.
  %[1]s --bind 10.0.0.1 --network-secret secret --join a:7462,b:7462,c:7462 --expect 3

  # Run the app that is installed here, such as in your own image.
  %[1]s worker

  # Add a worker node, which runs calls but holds no data.
  %[1]s --role worker --join a:7462,b:7462 --join-token token

  # Start a worker node behind NAT. It only connects to the API's address, also through a proxy.
  %[1]s --role worker --join https://flow.example.com --join-token token

SIGTERM or Ctrl-C shuts the node down gracefully. It stops taking calls, waits up to
--stop-grace for running calls, requeues the rest, transfers leadership and exits.
Unfinished calls run on other nodes, or on this node after it restarts. Without
--stop-grace, it waits for Celery tasks until they complete, or until a second signal.

A node that was removed with "flowcli delete node" prints an error and exits with code 1.
To join again, erase its data directory or use a different one.

To upgrade a network, restart its nodes with the new version one at a time. "flowcli upgrade
check" shows the progress. One day after the last node is upgraded, the network's feature
level rises and nodes with the old version are rejected. To keep a rollback possible for
longer, start the nodes with --feature-level set to the network's current level.

Commands:
  worker    Run the app that is installed here, such as in your own image
  restore   Create a data directory from a backup (see "%[1]s restore --help")
  repair    Replace a damaged server's data with a copy from the others (see "%[1]s repair --help")
  recover   Recover after most nodes are permanently lost (see "%[1]s recover --help")
  token     Print an admin token; requires read access to a data directory

You can also set each flag with an environment variable, such as FLOW_LOG_STORE for
--log-store, or in a file, such as --config /etc/flow/node.yaml.

`

// localTrustFlag is safer by default than with the explicit value true.
const localTrustFlag = "local-trust"

// commonFlags come first in the help.
var commonFlags = []string{"data", "port", "bind", "join", "expect", "network-secret", "role", "name", "cpus", "config"}

func flagUsages(all *pflag.FlagSet) string {
	var common, other pflag.FlagSet
	for _, name := range commonFlags {
		common.AddFlag(all.Lookup(name))
	}
	all.VisitAll(func(f *pflag.Flag) {
		if common.Lookup(f.Name) == nil {
			other.AddFlag(f)
		}
	})
	return "Common flags:\n" + common.FlagUsages() + "\nOther flags:\n" + other.FlagUsages()
}

func parse(args []string, env func(string) (string, bool)) (*options, error) {
	var o options
	c := &o.config
	f := pflag.NewFlagSet("node", pflag.ContinueOnError)
	f.SortFlags = false
	f.StringVar(&c.Data, "data", "", "data `directory` (default: under the user's data directory)")
	f.IntVar(&c.Port, "port", 0, "base `port` for the API; peers use port+1 and gossip uses port+2 (default: the first free port of 7460, 7470, …)")
	f.StringVar(&c.Bind, "bind", "127.0.0.1", "`address` to listen on. With an invitation or --role worker, the default is the local address that can reach the node being joined")
	f.StringVar(&c.Advertise, "advertise", "", "`address` that other nodes use to reach this node (default: --bind, or one of this machine's addresses if --bind is 0.0.0.0)")
	f.StringSliceVar(&c.Join, "join", nil, "gossip addresses (base port + 2) of existing nodes, as `host:port,…`, or the invitation from \"flowcli node invite\". A worker node also accepts the URL of the API, and then needs no inbound connections")
	f.StringVar(&c.Role, "role", messages.RoleAll, "`role` of the node: \"server\" only stores data, \"worker\" only runs calls, and \"all\" does both")
	f.StringVar(&c.JoinToken, "join-token", "", "with --role worker, the `file` with the token from \"flowcli add join-token\"")
	f.StringVar(&c.Zone, "zone", "", "`name` of the node's failure domain, such as a rack or an availability zone; the replicas of the data are spread over different zones")
	f.IntVar(&c.Expect, "expect", 0, "with --join, wait until `N` new nodes have found each other, then create a network from them")
	f.IntVar(&c.Partitions, "partitions", 0, "number of partitions (shards) if this node creates a new network, from 1 to 64; to add more later, run \"flowcli update network --partitions\" (default 2)")
	f.IntVar(&c.Replicas, "replicas", 0, "number of replicas of each partition if this node creates a new network: 3, or 5 to tolerate the failure of two servers; to change it later, run \"flowcli update network --replicas\" (default 3)")
	f.IntVar(&c.CPUs, "cpus", 0, "number of CPUs that this node offers for running functions (default: the CPUs of the machine or container)")
	f.Var((*size)(&c.Memory), "memory", "memory to offer to processors that set --memory, such as 16GiB (default: the memory of the machine or container)")
	f.StringVar(&c.Name, "name", "", "`name` of the node (default: its previous name; a new node uses the host name plus a number)")
	f.StringVar(&c.Key, "key", "", "gossip encryption `key`: 16, 24 or 32 bytes in base64")
	f.StringVar(&c.LogStore, "log-store", "wal", "storage engine for the partitions' Raft logs: bolt or wal")
	f.Var((*size)(&c.Snapshot), "snapshot-bytes", "take a snapshot when a Raft group's log has grown by this many `bytes`; the same amount of log is retained after the snapshot (default: 64 MiB)")
	f.Var((*duration)(&c.Grace), "stop-grace", "at shutdown, wait this `duration` for running calls to complete; unfinished calls run again elsewhere (default 5s, or 25s with --role worker, but no limit for Celery tasks)")
	f.StringSliceVar(&c.Hosts, "host", nil, "additional host `names` that browsers can use to reach this node's UI and API")
	f.IntVar(&c.MaxWebSockets, "max-websockets", 0, "maximum number of WebSockets that web pages can have open (default: set from the memory and the file limit)")
	f.StringSliceVar(&c.Pages, "pages", nil, "`sites` whose web pages can call functions over HTTP, such as https://shop.example (default: only the node's own)")
	f.IntVar(&c.MetricsSockets, "metrics-sockets", 200, "maximum `number` of sockets that have their own series in /metrics; the rest are summed as (other)")
	f.BoolVar(&o.ui, "ui", true, "serve the web UI at /ui/")
	f.BoolVar(&c.Insecure, "insecure", false, "allow unprotected access on a non-loopback --bind address: requests without authentication with --access open, or plain HTTP with --access closed")
	f.StringVar(&c.Access, "access", "", "access `mode`: \"open\" allows everyone to do everything, and \"closed\" requires authentication and enforces permissions (default: the network's current mode; a new network is closed, or open with --insecure)")
	f.StringVar(&c.Secret, "network-secret", "", "`file` with the shared secret that nodes use to authenticate each other (default: generated or received when needed, and stored in the data directory)")
	f.StringVar(&c.TLSCert, "tls-cert", "", "PEM `file` with your own certificate for the API; reloaded when it changes (default: generated automatically if the network requires authentication)")
	f.StringVar(&c.TLSKey, "tls-key", "", "`file` with the private key for --tls-cert (default: the --tls-cert file)")
	f.BoolVar(&c.LocalTrust, localTrustFlag, true, "let the operating system user that runs the node connect from this machine without a login. By default, its programs must send a secret that flowcli and the SDKs find in its files. If you set the flag to true, they need no secret, and neither do the clients of its tunnels and proxies")
	f.StringSliceVar(&c.WorkerEnv, "worker-env", nil, "environment `variables` to pass from the node to functions, where * matches any text (default: normally all; only the essential ones for isolated code, and with --access closed or --isolation space)")
	f.Var((*size)(&c.WorkerMemory), "worker-memory", "memory limit in `bytes` for each worker and its child processes, such as 2GiB; the kernel kills a worker that exceeds it; the node must be allowed to create cgroups (default: no limit)")
	f.IntVar(&c.WorkerProcesses, "worker-processes", 0, "limit each worker to `N` processes and threads, such as 200; the node must be allowed to create cgroups (default: no limit)")
	f.StringVar(&c.Isolation, "isolation", "", "isolation `mode` for functions and builds. \"user\" runs them as separate users who cannot see the node's files (requires root). \"space\" accepts only code from admins, and runs it in a namespace that hides the node's files. \"none\" disables isolation. By default, code from non-admins uses \"user\", and code from admins runs as the node's user (with the node's files hidden if the network requires authentication)")
	f.StringSliceVar(&c.Repositories, "repositories", nil, "`patterns` of allowed git repositories, such as https://git.example/team/* (default: all)")
	f.StringSliceVar(&c.NoRepositories, "no-repositories", nil, "`patterns` of denied git repositories, matched regardless of how the URL is written")
	f.StringSliceVar(&c.Labels, "label", nil, "node label as `KEY=VALUE`, such as gpu=a100; processors with --needs gpu=a100 run only on nodes with that label; comma-separated or repeated")
	f.StringSliceVar(&o.resources, "resource", nil, "offer N units of a named resource as `NAME=N`, such as gpu=4; processors request units with their own --resource; comma-separated or repeated")
	f.StringVar(&c.Python, "python", "", "Python `interpreter` used to create the processors' virtual environments (default: python3 in PATH)")
	f.StringVar(&c.Runtime, "runtime", "", "`directory` that nodes on this machine use to discover each other; with this flag, local trust needs no secret (default: in the user's runtime directory)")
	f.StringVar(&c.FeatureLevel, "feature-level", "", fmt.Sprintf("highest feature `level` (data format version) that the network can use, from %d to %d; set it to keep a rollback to an older release possible (default: %[2]d)", messages.MinLevel, messages.FeatureLevel))
	f.BoolVar(&c.Restored, "restored", false, "confirm that the data directory was deliberately restored from a copy, and accept the loss of any data that is missing from the copy")
	f.StringVar(&c.Traces, "traces", "", "`URL` of an OpenTelemetry collector's OTLP/HTTP receiver, such as http://127.0.0.1:4318 (default: $OTEL_EXPORTER_OTLP_ENDPOINT, or no tracing)")
	f.StringVar(&c.Pprof, "pprof", "", "loopback `address` on which to serve pprof profiles")
	f.StringVar(&o.logLevel, "log-level", "info", "log level: debug, info, warn or error")
	f.StringVar(&o.logFormat, "log-format", "text", "log format: text or json")
	f.String("config", "", "YAML `file` with these settings, such as port: 7460; flags and environment variables take precedence")
	f.BoolVar(&o.print, "print-config", false, "print all settings with their sources, and exit")
	f.BoolVar(&o.version, "version", false, "print the version and exit")
	f.BoolVar(&c.TestClock, "test-clock", false, "let clients move the clock forward; the node refuses peers and existing data")
	f.StringVar(&c.TestRelay, "test-relay", "", "with --test-clock, the Unix `socket` of a test process that runs Go functions")
	f.Lookup("test-clock").Hidden, f.Lookup("test-relay").Hidden = true, true
	f.Usage = func() { fmt.Fprintf(os.Stdout, help+"%[2]s", program(), flagUsages(f)) }
	if len(args) > 0 && args[0] == workerCommand {
		o.worker = new(workerOptions)
		f, args = o.worker.flags(f), args[1:]
	}
	f.SetOutput(io.Discard)

	o.settings = settings{f, map[string]string{}}
	if err := o.settings.parse(args, env); err != nil {
		return &o, err
	}
	if o.worker != nil {
		if err := o.worker.read(f, env); err != nil {
			return &o, err
		}
	} else if f.NArg() > 0 {
		return &o, fmt.Errorf("unexpected argument %q; the node takes flags only", f.Arg(0))
	}
	c.TrustTunnels = c.LocalTrust && o.settings.from[localTrustFlag] != ""
	if o.ui {
		c.UI = ui.Files()
	}
	if o.logFormat == "json" {
		c.Announce = newJSONLines(os.Stdout)
	}
	o.unknown = unknownVariables(f, os.Environ())
	for i, address := range c.Join { // the whole line that an invite was printed in will do, and so will a space behind a comma
		if words := strings.Fields(address); len(words) > 0 {
			c.Join[i] = words[len(words)-1]
		}
	}
	var err error
	if delay, _ := env(scrubDelayVariable); delay != "" {
		if c.ScrubDelay, err = time.ParseDuration(delay); err != nil {
			return &o, fmt.Errorf("%s: %w", scrubDelayVariable, err)
		}
	}
	if delay, _ := env(spreadDelayVariable); delay != "" {
		if c.SpreadDelay, err = time.ParseDuration(delay); err != nil {
			return &o, fmt.Errorf("%s: %w", spreadDelayVariable, err)
		}
	}
	if c.Resources, err = messages.ParseResources[uint32](strings.Join(o.resources, ",")); err != nil {
		return &o, fmt.Errorf("--resource: %w", err)
	}
	if o.log, err = logHandler(o.logLevel, o.logFormat); err == nil {
		c.Logger = slog.New(o.log)
	}
	return &o, err
}

// fromEnvironment sets each flag that has a FLOW_ variable; the command line
// comes after and wins.
func fromEnvironment(f *pflag.FlagSet, env func(string) (string, bool)) (err error) {
	f.VisitAll(func(flag *pflag.Flag) {
		name := variable(flag.Name)
		if value, ok := env(name); ok && value != "" && err == nil && !flag.Hidden {
			if e := f.Set(flag.Name, value); e != nil {
				err = fmt.Errorf("%s=%s: %s", name, value, whyInvalid(flag, e))
			}
		}
	})
	return err
}

// plain says in our words what is wrong with a flag.
func plain(f *pflag.FlagSet, err error) error {
	var unknown *pflag.NotExistError
	var invalid *pflag.InvalidValueError
	switch {
	case errors.As(err, &invalid):
		return fmt.Errorf("--%s %s: %s", invalid.GetFlag().Name, invalid.GetValue(), whyInvalid(invalid.GetFlag(), err))
	case errors.As(err, &unknown) && unknown.GetSpecifiedShortnames() == "":
		var names []string
		f.VisitAll(func(flag *pflag.Flag) { names = append(names, "--"+flag.Name) })
		wrong := "--" + unknown.GetSpecifiedName()
		if near := nearest.Name(wrong, names); near != "" {
			return fmt.Errorf("%s: no such flag; did you mean %s?", wrong, near)
		}
		return fmt.Errorf("%s: no such flag", wrong)
	}
	return err
}

// kindOf says which values a flag takes.
func kindOf(flag *pflag.Flag) string {
	switch flag.Value.Type() {
	case "int":
		return "must be a whole number"
	case "bool":
		return "must be true or false"
	case "size":
		return "must be " + amount.SizeForms
	case "duration":
		return "must be " + amount.Forms
	}
	return "must be a " + flag.Value.Type()
}

func logHandler(level, format string) (*eventlog.Handler, error) {
	var l slog.Level
	if err := l.UnmarshalText([]byte(level)); err != nil {
		return nil, fmt.Errorf("--log-level %s: must be debug, info, warn or error", level)
	}
	options := &slog.HandlerOptions{Level: l}
	switch format {
	case "text":
		return eventlog.New(slog.NewTextHandler(os.Stderr, options)), nil
	case "json":
		return eventlog.New(slog.NewJSONHandler(os.Stderr, options)), nil
	}
	return nil, fmt.Errorf("--log-format %s: must be text or json", format)
}
