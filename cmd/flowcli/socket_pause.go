package main

import (
	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/messages"
)

// newSocket returns the commands that only sockets have. addGrammar adds the standard verbs.
func newSocket(c *cli) *cobra.Command {
	return verbOf("socket", "Manage sockets", "",
		newSocketPause(c, "pause", "Stop starting a socket's calls", true),
		newSocketPause(c, "resume", "Resume a paused socket", false))
}

func newSocketPause(c *cli, action, short string, paused bool) *cobra.Command {
	cmd := &cobra.Command{
		Use:   action + " [NAME]",
		Short: short,
		Long: short + `.

A paused socket accepts calls, but starts no call and no retry, even after a deployment.
Calls that have already started continue, including durable calls.`,
		Example:           "flowcli socket " + action + " shop.crawl",
		Args:              atMostOne,
		ValidArgsFunction: c.completeNames(messages.Kind_KIND_SOCKET),
	}
	nameFlags(cmd, "socket")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		name, err := named(cmd, args)
		if err != nil {
			return err
		}
		net, err := c.connect()
		if err != nil {
			return err
		}
		r, err := net.Update(cmd.Context(), &messages.UpdateRequest{Kind: messages.Kind_KIND_SOCKET, Name: name, Fields: []string{"socket.calls_paused"},
			Object: &messages.Object{Spec: &messages.Object_Socket{Socket: &messages.Socket{CallsPaused: paused}}}})
		if err != nil {
			return attempting(action, err)
		}
		if !c.structured() {
			c.notef("socket %s: %sd", name, action)
		}
		return c.changed(r)
	}
	return cmd
}
