package main

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/cmd/flowcli/document"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/sinkurl"
)

var sinkFields = []field{
	{path: "sink.to", long: "to", short: "t", required: true, usage: "destination, without a password: /DIRECTORY, postgres://USER@HOST/DATABASE, redis://HOST, s3://BUCKET/PREFIX, s3://KEY@HOST/BUCKET, https://HOST/PATH, socket:NAME or connection:NAME/TOPIC"},
	{path: "sink.sockets", long: "sockets", short: "s", form: asWords, usage: "export the completed calls of these comma-separated sockets; in a socket name, * matches any text (default all)"},
	{path: "sink.states", long: "state", form: asWords, usage: "export only the calls that complete in these comma-separated states: finished, failed, cancelled, expired (default all)"},
	{path: "sink.secret", long: "secret", usage: `name of the secret that contains the destination's password, or the key for signing HTTP requests (see "flowcli add secret")`},
	{path: "sink.with_blobs", long: "with-blobs", form: asSwitch, usage: "also export the blobs (files and other binary data) in arguments and results; only for directory and S3 destinations"},
	{path: "sink.description", long: "description", short: "d", usage: "free-form description"},
}

var sinkColumns = standard(
	text("To", func(o *messages.Object) string { return o.GetSink().GetTo() }),
	text("Sockets", sinkSockets),
	status,
	number("Behind", func(o *messages.Object) int64 { return o.GetSink().GetBehind() }),
	text("Since", func(o *messages.Object) string { return clock(o.GetSink().GetSince()) }),
	number("Arrived", func(o *messages.Object) int64 { return o.GetSink().GetArrived() }),
	number("Missed", func(o *messages.Object) int64 { return o.GetSink().GetMissed() }),
)

func sinkSockets(o *messages.Object) string {
	sockets := firstOf(strings.Join(o.GetSink().GetSockets(), ", "), "all")
	if states := o.GetSink().GetStates(); len(states) > 0 {
		sockets += " (" + strings.Join(states, ", ") + ")"
	}
	return sockets
}

func newExplainSink(c *cli) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "sink [NAME]",
		Short: "Explain why completed calls have not been exported yet",
		Long: `Show how many completed calls of each socket are waiting to be exported to a sink, and
for how long. If the sink is not accepting them, the output also shows why.`,
		Example:           "flowcli explain sink people",
		Args:              atMostOne,
		ValidArgsFunction: c.completeNames(messages.Kind_KIND_SINK),
	}
	nameFlags(cmd, "sink")
	cmd.RunE = c.explainObject(messages.Kind_KIND_SINK, c.explainSink)
	return cmd
}

func (c *cli) explainSink(o *messages.Object) error {
	s := o.GetSink()
	if c.structured() {
		var sockets []document.Object
		for _, p := range s.Progress {
			sockets = append(sockets, messageDocument(p.ProtoReflect()))
		}
		return c.write(document.Object{{Name: "sink", Value: o.Name}, {Name: "status", Value: o.Status}, {Name: "text", Value: o.Message}, {Name: "sockets", Value: sockets}})
	}
	why := o.Message
	switch {
	case why != "":
	case len(s.Progress) == 0:
		why = c.say("no socket matches: ", "there is no socket for it: ") + sinkSockets(o)
	case s.Arrived == 0 && len(s.States) > 0:
		why = "no call has completed in the state " + strings.Join(s.States, " or ") + " since the sink was added"
	case s.Arrived == 0:
		why = c.say("no call has completed since the sink was added", "no call has ended since it was added")
	default:
		why = c.say("all calls that completed since the sink was added have been delivered", "all that has ended since it was added has arrived")
	}
	fmt.Fprintf(c.out, "%s: %s\n", o.Status, why)
	if s.Behind > 0 {
		fmt.Fprintf(c.out, c.say("Calls continue to run. For each socket, up to %d calls and %d GiB are held for the sink for %.0f hours. After that, the socket's retention applies.\n", "Calls run on. Up to %d calls and %d GiB of each socket are kept for it, for %.0f hours; beyond that the socket's retention decides.\n"),
			sinkurl.HeldCalls, sinkurl.HeldBytes>>30, sinkurl.HeldFor.Hours())
	}
	var rows [][]string
	for _, p := range s.Progress {
		if p.Behind+p.Arrived+p.Missed == 0 {
			continue // no call has completed
		}
		rows = append(rows, []string{p.Name, fmt.Sprint(p.Behind), clock(p.Since), fmt.Sprint(p.Arrived), clock(p.Last), fmt.Sprint(p.Missed), p.Error})
	}
	if len(rows) == 0 {
		return nil
	}
	return c.table([]string{"Socket", "Behind", "Since", "Arrived", "Last", "Missed", "Error"}, rows)
}
