package kinds

import (
	"strconv"

	"github.com/elasticcode/flow/messages"
)

var sourceFields = []Field{
	{Path: "source.from", Long: "from", Required: true, Only: OnAdd, Usage: "connection and its topic, queue or outbox table, as CONNECTION/NAME"},
	{Path: "source.to", Long: "to", Short: "t", Required: true, Only: OnAdd, Usage: "socket to call, or queue:NAME; for an outbox, the sockets that its rows may call, where * matches any text"},
	{Path: "source.format", Long: "format", Form: AsChoice, Choices: []string{messages.FormatJSON, messages.FormatText, messages.FormatMessage, messages.FormatFull},
		Usage: "what the function receives: the body as json or text, the message with its key and headers, or the full message with its properties and repeated headers (default json)"},
	{Path: "source.start", Long: "start", Usage: "where to start in a Kafka topic: earliest, latest, a time such as 2026-12-01T09:00:00Z, or group:NAME; an update moves the source there (default earliest)"},
	{Path: "source.paused", Long: "pause", Form: AsSwitch, Usage: "stop reading messages"},
	{Path: "source.description", Long: "description", Short: "d", Usage: "free-form description"},
}

var sourceColumns = standard(
	TextColumn("From", func(o *messages.Object) string { return o.GetSource().GetFrom() }),
	TextColumn("To", func(o *messages.Object) string { return o.GetSource().GetTo() }),
	status,
	TextColumn("Lag", func(o *messages.Object) string { return LagText(o.GetSource().GetReport()) }),
	number("Calls", func(o *messages.Object) int64 { return o.GetSource().GetReport().GetCounts().GetCalls() }),
	number("Dead Letters", func(o *messages.Object) int64 { return o.GetSource().GetReport().GetCounts().GetDeadLetters() }),
)

func LagText(r *messages.SourceReport) string {
	if r == nil || r.Lag == nil {
		return ""
	}
	return strconv.FormatInt(*r.Lag, 10)
}
