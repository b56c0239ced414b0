package cli

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/cmd/flowcli/bash"
	"github.com/elasticcode/flow/cmd/flowcli/cli/flagvalue"
	"github.com/elasticcode/flow/cmd/flowcli/cli/kinds"
	"github.com/elasticcode/flow/messages"
)

// completionTime bounds how long a shell waits for names.
const completionTime = 500 * time.Millisecond

// maxCompletions bounds the names that a shell is given.
const maxCompletions = 1000

// maxCalls bounds the calls that a shell is given.
const maxCalls = 50

// CompleteNames offers the names of objects of a class.
func (c *CLI) CompleteNames(kind messages.Kind) cobra.CompletionFunc {
	return func(cmd *cobra.Command, args []string, begun string) ([]string, cobra.ShellCompDirective) {
		if len(args) > 0 || kind == messages.Kind_KIND_UNSPECIFIED {
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		names := c.ObjectNames(cmd.Context(), kind, begun)
		if begun == "" {
			names = slices.DeleteFunc(names, IsFlag)
		}
		return names, cobra.ShellCompDirectiveNoFileComp
	}
}

// IsFlag says that a name would be read as a flag where it stands by itself.
func IsFlag(name string) bool { return strings.HasPrefix(name, "-") }

// ObjectNames asks the network; where it does not answer there is nothing to offer.
// Scripts of earlier releases put names on the command line as they are, and ask
// with it again: they get only names that mean nothing else to a shell.
func (c *CLI) ObjectNames(ctx context.Context, kind messages.Kind, begun string) []string {
	ctx, cancel := context.WithTimeout(ctx, completionTime)
	defer cancel()
	net, err := c.Connect()
	if err != nil {
		return nil
	}
	var list []string
	_, _ = ForEachObject(ctx, net, &messages.ListRequest{Kind: kind}, maxCompletions, func(o *messages.Object) {
		if strings.HasPrefix(o.Name, begun) && (c.Quotes || bash.Plain(o.Name)) {
			list = append(list, o.Name)
		}
	})
	return list
}

// LatestCalls asks the network like ObjectNames.
func (c *CLI) LatestCalls(ctx context.Context, begun string, unfinished bool) (ids []string) {
	ctx, cancel := context.WithTimeout(ctx, completionTime)
	defer cancel()
	net, err := c.Connect()
	if err != nil {
		return nil
	}
	latest, err := net.ListCalls(ctx, &messages.ListCallsRequest{Rows: maxCalls, Unfinished: unfinished})
	if err != nil {
		return nil
	}
	for _, call := range latest.Calls {
		if strings.HasPrefix(call.Id, begun) {
			ids = append(ids, call.Id)
		}
	}
	return ids
}

// CompleteFields offers values for the flags of a command: names for those
// that name an object, words for those that take one of a few.
func (c *CLI) CompleteFields(cmd *cobra.Command) {
	if !c.Completing {
		return
	}
	for flag, kind := range map[string]messages.Kind{
		"socket": messages.Kind_KIND_SOCKET, "processor": messages.Kind_KIND_PROCESSOR,
		"source": messages.Kind_KIND_SOCKET, "target": messages.Kind_KIND_SOCKET,
		"queue": messages.Kind_KIND_QUEUE, "hostname": messages.Kind_KIND_NODE, "prefer": messages.Kind_KIND_NODE, "scheduler": messages.Kind_KIND_SCHEDULER,
	} {
		if cmd.Flags().Lookup(flag) != nil {
			c.CompleteFlag(cmd, flag, func(cmd *cobra.Command, _ []string, begun string) ([]string, cobra.ShellCompDirective) {
				return c.ObjectNames(cmd.Context(), kind, begun), cobra.ShellCompDirectiveNoFileComp
			})
		}
	}
	for _, t := range kinds.All() {
		for _, f := range t.Fields {
			for _, long := range append([]string{f.Long}, f.Aliases...) {
				if choice, ok := flagvalue.Choices(cmd.Flags().Lookup(long)); ok {
					c.CompleteFlag(cmd, long, cobra.FixedCompletions(choice, cobra.ShellCompDirectiveNoFileComp))
				}
			}
		}
	}
}

// CompleteFlag sets the completion of a flag. Other runs skip that, because cobra never frees what is registered.
func (c *CLI) CompleteFlag(cmd *cobra.Command, flag string, complete cobra.CompletionFunc) {
	if c.Completing {
		_ = cmd.RegisterFlagCompletionFunc(flag, complete) // registered already: the same again
	}
}
