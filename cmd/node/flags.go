package main

import (
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"strings"

	"github.com/spf13/pflag"

	"github.com/elasticcode/flow/internal/node"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/amount"
	"github.com/elasticcode/flow/messages/nearest"
	"github.com/elasticcode/flow/ui"
)

type options struct {
	config    node.Config
	logLevel  string
	logFormat string
	version   bool
	ui        bool
	settings  settings
	print     bool
	unknown   []string // what is wrong with variables of the environment that set nothing
}

// help has %[1]s where the name of this program stands.
const help = `%[1]s is one machine of a network that runs functions from git repositories as durable tasks.

Without flags it founds a network on this machine, or joins the one it finds here.

Examples:
  %[1]s                                               a network of one; start a second and a third and they join
  %[1]s --data /var/lib/flow --port 7460              a network of its own, kept in /var/lib/flow
  %[1]s --data d2 --port 7470 --join 127.0.0.1:7462   a member of that network
  %[1]s --join a:7462,b:7462,c:7462 --expect 3        one of three that start together

SIGTERM or Ctrl-C stops it: it takes no more calls, lets those that run go on for
--stop-grace and gives the others back, hands its leaderships over, and ends. What
is not done runs on the other nodes, or here after the next start.

A node that "flowcli delete node" removed from its network says so and ends, with
exit code 1. To join anew, erase its data directory, or give it another one.

To upgrade a network, restart its nodes one after the other as the new version ("flowcli
upgrade check" says how far it is). A day after the last has changed, the network's feature
level rises, and nodes of the old version are refused from then on. To be able to go back for
longer, start them with --feature-level and the level that the network is at.

"%[1]s restore" makes a data directory of a backup, and "%[1]s recover" one of what is left
when most nodes are lost for good; "%[1]s restore --help" and "%[1]s recover --help" say more.
"%[1]s token" prints an admin's token to whoever can read a data directory.

Each flag may also be given in the environment, --log-store as FLOW_LOG_STORE and so on, or in a
file: --config /etc/flow/node.yaml.

Flags:
`

func parse(args []string, env func(string) (string, bool)) (*options, error) {
	var o options
	c := &o.config
	f := pflag.NewFlagSet("node", pflag.ContinueOnError)
	f.SortFlags = false
	f.StringVar(&c.Data, "data", "", "data `directory` (default: one below the user's data directory)")
	f.IntVar(&c.Port, "port", 0, "base `port`: API, +1 peers, +2 gossip (default: the first free of 7460, 7470, …)")
	f.StringVar(&c.Bind, "bind", "127.0.0.1", "`address` to listen on; a node that is invited by another machine takes the one that leads there")
	f.StringVar(&c.Advertise, "advertise", "", "`address` that others reach this node by (default: --bind, or an address of this machine if that is 0.0.0.0)")
	f.StringSliceVar(&c.Join, "join", nil, "gossip addresses of members, `host:port,…` (their base port + 2), or what \"flowcli node invite\" printed")
	f.IntVar(&c.Expect, "expect", 0, "with --join: found a network once `N` nodes are there and none has one")
	f.IntVar(&c.Partitions, "partitions", 0, "how many partitions the network has, if this node founds it, 1 to 64; they stay as many (default 2)")
	f.IntVar(&c.CPUs, "cpus", 0, "slots to offer (default: as many as the machine has CPUs)")
	f.Var((*size)(&c.Memory), "memory", "memory to offer to processors that have --memory, like 16GiB (default: what the machine or its container has)")
	f.StringVar(&c.Name, "name", "", "`name` of the node (default: what it was called before; a new one: the host's, numbered)")
	f.StringVar(&c.Key, "key", "", "gossip encryption `key`: 16, 24 or 32 bytes in base64")
	f.StringVar(&c.LogStore, "log-store", "wal", "log store of the partitions: bolt or wal")
	f.Var((*size)(&c.Snapshot), "snapshot-bytes", "`bytes` of a group's log after which it takes a snapshot, and that it keeps behind one (default: 64 MiB)")
	f.Var((*length)(&c.Grace), "stop-grace", "how `long` running calls may go on when the node is told to stop; the rest runs again elsewhere (default 5s)")
	f.StringSliceVar(&c.Hosts, "host", nil, "more `names` that lead to this node: browsers may use its UI and its API under them")
	f.StringSliceVar(&c.Pages, "pages", nil, "`sites` whose web pages may call functions over HTTP, like https://shop.example (default: none but the node's own)")
	f.BoolVar(&o.ui, "ui", true, "serve the web UI at /ui/")
	f.BoolVar(&c.Insecure, "insecure", false, "allow a --bind that is not loopback on an open network, and on a closed one plain HTTP from there")
	f.StringVar(&c.Access, "access", "", "open: everybody who reaches the network may do everything; closed: what they have the `rights` for (default: as the network is; a new one is closed, with --insecure open)")
	f.StringVar(&c.Secret, "network-secret", "", "`file` with the secret that all nodes of a closed network share (default: made or received when needed, and kept in the data directory)")
	f.StringVar(&c.TLSCert, "tls-cert", "", "`file` with a certificate of your own for the API, in PEM; it is read again when it changes (default: one that a closed network makes)")
	f.StringVar(&c.TLSKey, "tls-key", "", "`file` with the key of --tls-cert (default: that file holds both)")
	f.BoolVar(&c.LocalTrust, "local-trust", true, "on a closed network: the user that the node runs as needs no token on this machine")
	f.StringSliceVar(&c.WorkerEnv, "worker-env", nil, "environment `variables` of the node that functions get, * for any text (default: all; on a closed network only those that every program needs)")
	f.Var((*size)(&c.WorkerMemory), "worker-memory", "`bytes` of memory that the system lets each worker take, with all that it starts, like 2GiB; it ends one that wants more. It takes cgroups of the node's own (default: no limit)")
	f.IntVar(&c.WorkerProcesses, "worker-processes", 0, "`N` processes and threads that the system lets each worker have, like 200: no more can start. It takes cgroups of the node's own (default: no limit)")
	f.StringVar(&c.Isolation, "isolation", "", "user: functions and builds run as `users` of their own and see none of the node's files, which takes root; space: they run as the node's, without its files, and only what admins brought runs; none: they run as the node does (default: user for code that is not from an admin; all other runs as the node's user, on a closed network without its files)")
	f.StringSliceVar(&c.Repositories, "repositories", nil, "`patterns` of git repositories that code may come from, such as https://git.example/team/* (default: all)")
	f.StringSliceVar(&c.NoRepositories, "no-repositories", nil, "`patterns` of git repositories that code may not come from, however their address is written")
	f.StringSliceVar(&c.Labels, "label", nil, "`KEY=VALUE` that the node has, like gpu=a100: processors added with --needs gpu=a100 run only on such nodes; several by commas, or the flag again")
	f.StringVar(&c.Python, "python", "", "Python `interpreter` for environments (default: python3 in PATH)")
	f.StringVar(&c.Runtime, "runtime", "", "`directory` where this machine's nodes find each other (default: in the user's runtime directory)")
	f.StringVar(&c.FeatureLevel, "feature-level", "", fmt.Sprintf("highest feature `level` to support, 0 to %d: the network stays there, so that its nodes can go back to an older version (default: %[1]d)", messages.FeatureLevel))
	f.BoolVar(&c.Restored, "restored", false, "the data directory was restored from a copy on purpose: go on from it, and give up what it lacks")
	f.StringVar(&c.Traces, "traces", "", "`URL` of an OpenTelemetry collector's OTLP/HTTP receiver, such as http://127.0.0.1:4318 (default: $OTEL_EXPORTER_OTLP_ENDPOINT, or no tracing)")
	f.StringVar(&c.Pprof, "pprof", "", "loopback `address` to serve profiles on")
	f.StringVar(&o.logLevel, "log-level", "warn", "debug, info, warn or error")
	f.StringVar(&o.logFormat, "log-format", "text", "text or json")
	f.String("config", "", "`file` with these settings as YAML, such as port: 7460; the command line and the environment go before it")
	f.BoolVar(&o.print, "print-config", false, "print all settings, and where each comes from, and exit")
	f.BoolVar(&o.version, "version", false, "print the version and exit")
	f.Usage = func() { fmt.Fprintf(os.Stdout, help+"%[2]s", program(), f.FlagUsages()) }
	f.SetOutput(io.Discard)

	o.settings = settings{f, map[string]string{}}
	if err := o.settings.parse(args, env); err != nil {
		return &o, err
	}
	if f.NArg() > 0 {
		return &o, fmt.Errorf("%q: node takes flags only", f.Arg(0))
	}
	if o.ui {
		c.UI = ui.Files()
	}
	if o.logFormat == "json" {
		c.Announce = newLines(os.Stdout)
	}
	o.unknown = unknown(f, os.Environ())
	for i, address := range c.Join { // the whole line that an invite was printed in will do, and so will a space behind a comma
		if words := strings.Fields(address); len(words) > 0 {
			c.Join[i] = words[len(words)-1]
		}
	}
	var err error
	c.Logger, err = logger(o.logLevel, o.logFormat)
	return &o, err
}

// fromEnvironment sets each flag that has a FLOW_ variable; the command line
// comes after and wins.
func fromEnvironment(f *pflag.FlagSet, env func(string) (string, bool)) (err error) {
	f.VisitAll(func(flag *pflag.Flag) {
		name := variable(flag.Name)
		if value, ok := env(name); ok && value != "" && err == nil {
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

func logger(level, format string) (*slog.Logger, error) {
	var l slog.Level
	if err := l.UnmarshalText([]byte(level)); err != nil {
		return nil, fmt.Errorf("--log-level %s: must be debug, info, warn or error", level)
	}
	options := &slog.HandlerOptions{Level: l}
	switch format {
	case "text":
		return slog.New(slog.NewTextHandler(os.Stderr, options)), nil
	case "json":
		return slog.New(slog.NewJSONHandler(os.Stderr, options)), nil
	}
	return nil, fmt.Errorf("--log-format %s: must be text or json", format)
}
