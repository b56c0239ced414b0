package main

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/cmd/flowcli/bash"
	"github.com/elasticcode/flow/cmd/flowcli/command"
	"github.com/elasticcode/flow/messages"
)

// completionTime bounds how long a shell waits for names.
const completionTime = 500 * time.Millisecond

// maxCompletions bounds the names that a shell is given.
const maxCompletions = 1000

// maxCalls bounds the calls that a shell is given.
const maxCalls = 50

type completer = func(cmd *cobra.Command, args []string, begun string) ([]string, cobra.ShellCompDirective)

// completeNames offers the names of objects of a class.
func (c *cli) completeNames(kind messages.Kind) completer {
	return func(cmd *cobra.Command, args []string, begun string) ([]string, cobra.ShellCompDirective) {
		if len(args) > 0 || kind == messages.Kind_KIND_UNSPECIFIED {
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		names := c.namesOf(cmd.Context(), kind, begun)
		if begun == "" {
			names = slices.DeleteFunc(names, isFlag)
		}
		return names, cobra.ShellCompDirectiveNoFileComp
	}
}

// isFlag says that a name would be read as a flag where it stands by itself.
func isFlag(name string) bool { return strings.HasPrefix(name, "-") }

// namesOf asks the network; where it does not answer there is nothing to offer.
// Scripts of earlier releases put names on the command line as they are, and ask
// with it again: they get only names that mean nothing else to a shell.
func (c *cli) namesOf(ctx context.Context, kind messages.Kind, begun string) []string {
	ctx, cancel := context.WithTimeout(ctx, completionTime)
	defer cancel()
	net, err := c.connect()
	if err != nil {
		return nil
	}
	var list []string
	_, _ = everyObject(ctx, net, &messages.ListRequest{Kind: kind}, maxCompletions, func(o *messages.Object) {
		if strings.HasPrefix(o.Name, begun) && (c.quotes || bash.Plain(o.Name)) {
			list = append(list, o.Name)
		}
	})
	return list
}

// completeCalls offers the ids of the latest calls to all verbs that are about
// a call; only those that have not ended can be cancelled.
func (c *cli) completeCalls(of *cobra.Command) {
	for _, cmd := range of.Commands() {
		c.completeCalls(cmd)
		if flag := cmd.Flags().Lookup("id"); flag == nil || flag.Usage != "ID of the call" {
			continue
		}
		latest := func(cmd *cobra.Command, _ []string, begun string) ([]string, cobra.ShellCompDirective) {
			return c.latestCalls(cmd.Context(), begun, cmd.Name() == "cancel"), cobra.ShellCompDirectiveNoFileComp
		}
		c.register(cmd, "id", latest)
		cmd.ValidArgsFunction = latest
	}
}

// completeNameFlags offers for --name what is offered for the word that it can
// stand for.
func (c *cli) completeNameFlags(of *cobra.Command) {
	for _, cmd := range of.Commands() {
		c.completeNameFlags(cmd)
		if flag := cmd.Flags().Lookup("name"); flag == nil || !strings.HasPrefix(flag.Usage, command.NameUsage) || cmd.ValidArgsFunction == nil {
			continue
		}
		words := cmd.ValidArgsFunction
		c.register(cmd, "name", func(cmd *cobra.Command, _ []string, begun string) ([]string, cobra.ShellCompDirective) {
			return words(cmd, nil, begun)
		})
	}
}

// completeHeard offers what can be listened to.
func (c *cli) completeHeard(cmd *cobra.Command, _ []string, begun string) (names []string, _ cobra.ShellCompDirective) {
	for _, kind := range []messages.Kind{messages.Kind_KIND_SOCKET, messages.Kind_KIND_PROCESSOR, messages.Kind_KIND_QUEUE} {
		names = append(names, c.namesOf(cmd.Context(), kind, begun)...)
	}
	return names, cobra.ShellCompDirectiveNoFileComp
}

// latestCalls asks the network like namesOf.
func (c *cli) latestCalls(ctx context.Context, begun string, unfinished bool) (ids []string) {
	ctx, cancel := context.WithTimeout(ctx, completionTime)
	defer cancel()
	net, err := c.connect()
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

// completeFields offers values for the flags of a command: names for those
// that name an object, words for those that take one of a few.
func (c *cli) completeFields(cmd *cobra.Command) {
	if !c.completing {
		return
	}
	for flag, kind := range map[string]messages.Kind{
		"socket": messages.Kind_KIND_SOCKET, "processor": messages.Kind_KIND_PROCESSOR,
		"source": messages.Kind_KIND_SOCKET, "target": messages.Kind_KIND_SOCKET,
		"queue": messages.Kind_KIND_QUEUE, "hostname": messages.Kind_KIND_NODE, "prefer": messages.Kind_KIND_NODE, "scheduler": messages.Kind_KIND_SCHEDULER,
	} {
		if cmd.Flags().Lookup(flag) != nil {
			c.register(cmd, flag, func(cmd *cobra.Command, _ []string, begun string) ([]string, cobra.ShellCompDirective) {
				return c.namesOf(cmd.Context(), kind, begun), cobra.ShellCompDirectiveNoFileComp
			})
		}
	}
	for _, t := range things() {
		for _, f := range t.fields {
			for _, long := range append([]string{f.long}, f.aliases...) {
				if choice, ok := flagChoice(cmd.Flags().Lookup(long)); ok {
					c.register(cmd, long, cobra.FixedCompletions(choice, cobra.ShellCompDirectiveNoFileComp))
				}
			}
		}
	}
}

// register sets the completion of a flag. Other runs skip that, because cobra never frees what is registered.
func (c *cli) register(cmd *cobra.Command, flag string, complete completer) {
	if c.completing {
		_ = cmd.RegisterFlagCompletionFunc(flag, complete) // registered already: the same again
	}
}
