package kinds

import "github.com/elasticcode/flow/messages"

var plugFields = []Field{
	{Path: "plug.source", Long: "source", Short: "s", Usage: "socket (function address) whose output is forwarded", Required: true},
	{Path: "plug.target", Long: "target", Short: "t", Usage: "socket (function address) that receives the forwarded values", Required: true},
	{Path: "plug.queue", Long: "queue", Short: "q", Usage: "queue that the plug belongs to (default the target socket's queue)"},
	{Path: "plug.argument", Long: "argument", Usage: "argument of the target function that receives the forwarded values (default the first argument)"},
	{Path: "plug.type", Long: "type", Form: AsChoice, Choices: messages.PlugTypes, Initial: messages.ResultPlug,
		Usage: "what to forward: RESULT for return values, ERROR for permanent failures, or ITEM for values that a generator yields (default " + messages.ResultPlug + ")"},
	{Path: "plug.description", Long: "description", Usage: "free-form description"},
}

var plugColumns = standard(
	TextColumn("Type", func(o *messages.Object) string { return o.GetPlug().GetType() }),
	reference("Source", messages.Kind_KIND_SOCKET, func(o *messages.Object) string { return o.GetPlug().GetSource() }),
	reference("Target", messages.Kind_KIND_SOCKET, func(o *messages.Object) string { return o.GetPlug().GetTarget() }),
	TextColumn("Argument", func(o *messages.Object) string { return o.GetPlug().GetArgument() }),
	reference("Queue", messages.Kind_KIND_QUEUE, func(o *messages.Object) string { return o.GetPlug().GetQueue() }),
	status,
)
