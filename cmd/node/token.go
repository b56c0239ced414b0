package main

import (
	"context"
	"fmt"
	"os"
	"strings"

	"github.com/spf13/pflag"

	"github.com/elasticcode/flow/internal/node"
)

const tokenHelp = `flow-node token prints an admin's token for a closed network. It is for the first
login where the node trusts nobody on its machine, and for when all passwords are lost.

  flow-node token --data DIR | flowcli login --with-token

Whoever can read the data directory can do this, while its node runs. The token that
this command gave to the same user before is revoked.

Flags:
`

// printToken is the command "node token".
func printToken(args []string, env func(string) (string, bool)) int {
	f := pflag.NewFlagSet("node token", pflag.ContinueOnError)
	f.SortFlags = false
	data := f.String("data", "", "data `directory` of a node that runs")
	user := f.String("user", "", "`name` of the admin, who is added if there is none (default: your name on this machine)")
	api := f.String("api", "", "`host:port` of the node's API (default: it is looked for on this machine)")
	if code, done := parseCommand("token", tokenHelp, f, args, env, 0); done {
		return code
	}
	first, _, _ := strings.Cut(*api, ",") // FLOW_API may name several
	made, err := node.AdminToken(context.Background(), *data, first, *user)
	if err != nil {
		fmt.Fprintf(os.Stderr, "node token: %v\n", err)
		return 1
	}
	fmt.Println(made.Token)
	return 0
}
