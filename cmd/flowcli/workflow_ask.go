package main

import (
	"time"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/messages"
)

// awaitReply sends an answer as an ask, and prints the function's reply.
func (c *cli) awaitReply(cmd *cobra.Command, request *messages.AnswerRequest, limit time.Duration) error {
	net, err := c.connect()
	if err != nil {
		return err
	}
	sent, err := net.AskEvent(cmd.Context(), request)
	if err != nil {
		return err
	}
	reply, err := c.awaitWorkflow(cmd.Context(), net, sent.Id, limit)
	if err != nil {
		return err
	}
	return c.ended(reply)
}

// answerSocket sends an answer to the unfinished calls of the socket in --socket that have the tags.
func (c *cli) answerSocket(cmd *cobra.Command, request *messages.AnswerRequest, tags []string, all bool) error {
	socket := cmd.Flag("socket").Value.String()
	if socket == "" {
		return messages.Errorf(messages.Invalid, cmd.CommandPath(), "", "--tag and --all need --socket").WithHint("flowcli workflow answer -s SOCKET --tag KEY=VALUE EVENT")
	}
	for _, name := range []string{"wait", "timeout", "path"} {
		if cmd.Flag(name).Changed {
			return messages.Errorf(messages.Invalid, cmd.CommandPath(), "--"+name, "the flag applies to one call, so it cannot be combined with --tag or --all")
		}
	}
	net, err := c.connect()
	if err != nil {
		return err
	}
	err = net.AnswerSocket(cmd.Context(), &messages.AnswerSocketRequest{Socket: socket, Tags: tags, All: all, Event: request.Event, Data: request.Data,
		Refuse: request.Refuse, Reason: request.Reason, AnswerId: cmd.Flag("answer-id").Value.String()})
	if err == nil {
		c.notef("the answer to %s was accepted for the matching unfinished calls of %s", request.Event, socket)
	}
	return err
}
