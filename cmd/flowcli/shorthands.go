package main

import (
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/elasticcode/flow/cmd/flowcli/callinfo"
	"github.com/elasticcode/flow/cmd/flowcli/command"
	"github.com/elasticcode/flow/cmd/flowcli/display"
	"github.com/elasticcode/flow/cmd/flowcli/document"
	"github.com/elasticcode/flow/messages"
)

// This file has short names for the shared helpers that this package uses most.

func noArguments(cmd *cobra.Command, args []string) error { return command.NoArguments(cmd, args) }

func atMostOne(cmd *cobra.Command, args []string) error { return command.AtMostOne(cmd, args) }

func verbOf(use, short, long string, children ...*cobra.Command) *cobra.Command {
	return command.Group(use, short, long, children...)
}

func nameFlags(cmd *cobra.Command, what string) { command.NameFlags(cmd, what) }

func named(cmd *cobra.Command, args []string) (string, error) { return command.Named(cmd, args) }

func objectName(typed string) string { return command.ObjectName(typed) }

const generalOptions = command.GeneralOptions

const unlisted = command.Unlisted

func topicOf(f *pflag.Flag) string { return command.TopicOf(f) }

type wording = command.Wording

func clock(micros int64) string { return display.Clock(micros) }

func short(hash string) string { return display.ShortHash(hash) }

func orNull(text string) any { return document.OrNull(text) }

func stateOf(c *messages.CallInfo) string { return callinfo.State(c) }

func hasEnded(c *messages.CallInfo) bool { return callinfo.HasEnded(c) }

const theLast = callinfo.Last
