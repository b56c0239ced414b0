package root

import (
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/elasticcode/flow/cmd/flowcli/argv"
	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/commands/cluster"
	"github.com/elasticcode/flow/cmd/flowcli/commands/object"
)

// unusedFlags are global flags that have nothing to do here.
type unusedFlags struct {
	configure           bool
	db, backend, broker string
	ini, password       string
}

// withoutEffect is in the usage of flags that change nothing.
const withoutEffect = "accepted, but has no effect"

// unusedGlobals takes the flags that other systems of this kind need, so that
// command lines written for them work.
func unusedGlobals(c *cli.CLI, root *cobra.Command, unused *unusedFlags) {
	flags := root.PersistentFlags()
	own := root.Flags()
	own.BoolVar(&unused.configure, "config", false, "not needed: nodes find each other")
	argv.Short(own, "config", "c")
	own.Lookup("config").Hidden = true
	for long, to := range map[string]*string{"db": &unused.db, "backend": &unused.backend, "broker": &unused.broker, "ini": &unused.ini, "password": &unused.password} {
		flags.StringVar(to, long, "", "not needed")
		flags.Lookup(long).Hidden = true
	}
	argv.Short(flags, "db", "d")
	argv.Short(flags, "ini", "i")
	argv.Short(flags, "password", "p")
	root.PersistentPreRun = func(cmd *cobra.Command, _ []string) {
		cmd.Flags().Visit(func(f *pflag.Flag) {
			if _, why, none := strings.Cut(f.Usage, withoutEffect); none {
				c.Notef("--%s is stored, but has no effect%s", f.Name, why)
			}
		})
		if u := unused; u.db+u.backend+u.broker+u.ini != "" {
			c.Notef("--db, --backend, --broker and --ini are ignored because flow needs no database, broker or configuration file")
		}
		if unused.password != "" {
			c.Notef("--password is ignored because flow has no broker; to authenticate, use flowcli login")
		}
	}
}

// notNeededVerbs are verbs that need nothing here, and say so.
func notNeededVerbs(c *cli.CLI) []*cobra.Command {
	return []*cobra.Command{
		cluster.NewDB(c),
		cluster.NewAgent(c),
		cluster.NewServed(c, "web", "Print the address of the web UI"),
		cluster.NewServed(c, "api", "Print the address of the API"),
		object.NewScheduler(c),
		object.NewWorker(c),
	}
}
