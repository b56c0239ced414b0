package kinds

import (
	"cmp"
	"strings"

	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/messages"
)

var sinkFields = []Field{
	{Path: "sink.to", Long: "to", Short: "t", Required: true, Usage: "destination, without a password: /DIRECTORY, postgres://USER@HOST/DATABASE, redis://HOST, s3://BUCKET/PREFIX, s3://KEY@HOST/BUCKET, https://HOST/PATH, socket:NAME or connection:NAME/TOPIC"},
	{Path: "sink.sockets", Long: "sockets", Short: "s", Form: AsWords, Usage: "export the completed calls of these comma-separated sockets; in a socket name, * matches any text (default all)"},
	{Path: "sink.states", Long: "state", Form: AsWords, Usage: "export only the calls that complete in these comma-separated states: finished, failed, cancelled, expired (default all)"},
	{Path: "sink.secret", Long: "secret", Usage: `name of the secret that contains the destination's password, or the key for signing HTTP requests (see "flowcli add secret")`},
	{Path: "sink.with_blobs", Long: "with-blobs", Form: AsSwitch, Usage: "also export the blobs (files and other binary data) in arguments and results; only for directory and S3 destinations"},
	{Path: "sink.description", Long: "description", Short: "d", Usage: "free-form description"},
}

var sinkColumns = standard(
	TextColumn("To", func(o *messages.Object) string { return o.GetSink().GetTo() }),
	TextColumn("Sockets", SinkSockets),
	status,
	number("Behind", func(o *messages.Object) int64 { return o.GetSink().GetBehind() }),
	TextColumn("Since", func(o *messages.Object) string { return view.Clock(o.GetSink().GetSince()) }),
	number("Arrived", func(o *messages.Object) int64 { return o.GetSink().GetArrived() }),
	number("Missed", func(o *messages.Object) int64 { return o.GetSink().GetMissed() }),
)

func SinkSockets(o *messages.Object) string {
	sockets := cmp.Or(strings.Join(o.GetSink().GetSockets(), ", "), "all")
	if states := o.GetSink().GetStates(); len(states) > 0 {
		sockets += " (" + strings.Join(states, ", ") + ")"
	}
	return sockets
}
