package main

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/messagesconnect"
)

// newUpdateNetwork returns the command that updates the network, or previews the effect of closing it. The
// name is optional.
func newUpdateNetwork(c *cli, t thing) *cobra.Command {
	cmd := newUpdateObject(c, t)
	cmd.Example += "\nflowcli update network --partitions 8\nflowcli update network --access closed --dry-run"
	dry := cmd.Flags().Bool("dry-run", false, "with --access closed, preview what would stop working once authentication is required")
	change := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if *dry && cmd.Flag("access").Value.String() != "closed" {
			return messages.Errorf(messages.Invalid, cmd.CommandPath(), "--dry-run", "this flag can be used only with --access closed").WithHint("add --access closed")
		}
		if *dry {
			return c.checkClosing(cmd.Context())
		}
		if _, err := named(cmd, args); err != nil && len(args) == 0 {
			o, err := c.theNetwork(cmd.Context(), c.connect)
			if err != nil {
				return err
			}
			args = []string{o.Name}
		}
		if err := change(cmd, args); err != nil || !cmd.Flags().Changed("partitions") {
			return err
		}
		return c.awaitPartitions(cmd)
	}
	return cmd
}

func (c *cli) checkClosing(ctx context.Context) error {
	net, err := c.connect()
	if err != nil {
		return err
	}
	found, err := client.Ask(ctx, net, messagesconnect.AccessClient.CheckClosing, &messages.CheckClosingRequest{})
	if err != nil {
		return err
	}
	if c.structured() {
		return c.write(messageDocument(found.ProtoReflect()))
	}
	var visitors, owners [][]string
	for _, v := range found.Visitors {
		visitors = append(visitors, []string{v.Address, v.User, v.Method, clock(v.Last)})
	}
	for _, name := range found.Owners {
		owners = append(owners, []string{name})
	}
	for _, part := range []struct {
		title, cure string
		header      []string
		rows        [][]string
	}{
		{c.say("Requests without a token since ", "Came without a token since ") + clock(found.Since), "create a token for each client: flowcli token add -u NAME", []string{"Address", "User", "Method", "Last"}, visitors},
		{"Variables that functions would not inherit", "pass them with flow-node --worker-env, or store them as secrets", []string{"Processor", "Variable"}, noteRows(found.Variables)},
		{c.say("Plaintext credentials", "Credentials in clear"), "closing the network encrypts these credentials, but existing backups still contain them; rotate them with their issuers", []string{"Processor", "What"}, noteRows(found.Clear)},
		{"Owners who would become users", "after closing the network, set a password for each: flowcli update user NAME -p PASSWORD", []string{"Name"}, owners},
	} {
		if len(part.rows) == 0 {
			fmt.Fprintf(c.out, "%s: none\n", part.title)
			continue
		}
		if err := c.titled(part.title, part.header, part.rows); err != nil {
			return err
		}
		c.notef("%s\n", part.cure)
	}
	if len(found.Silent) > 0 {
		c.notef("no response from %s, so requests to those nodes are not listed", strings.Join(found.Silent, ", "))
	}
	c.notef("nothing was changed")
	return nil
}

func noteRows(notes []*messages.ClosingNote) (rows [][]string) {
	for _, n := range notes {
		rows = append(rows, []string{n.Processor, n.What})
	}
	return rows
}
