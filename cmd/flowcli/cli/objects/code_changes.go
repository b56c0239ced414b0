package objects

import (
	"context"
	"strings"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/cli/rpc"
	"github.com/elasticcode/flow/messages"
)

// WarnAboutCodeChanges prints the warnings about a processor's latest change of code. It ignores
// errors, because the deployment has succeeded.
func WarnAboutCodeChanges(ctx context.Context, c *cli.CLI, net *client.Client, processor string) {
	found, _ := rpc.GetObject(ctx, net, &messages.GetRequest{Kind: messages.Kind_KIND_PROCESSOR, Name: processor, CodeChanges: true})
	for _, change := range found.GetCodeChanges() {
		c.Notef("warning: %s: %s", change.Subject, strings.TrimSuffix(change.Message+"; "+change.Remedy, "; "))
	}
}
