package main

import "github.com/elasticcode/flow/messages"

var plugFields = []field{
	{path: "plug.source", long: "source", short: "s", usage: "socket (function address) whose output is forwarded", required: true},
	{path: "plug.target", long: "target", short: "t", usage: "socket (function address) that receives the forwarded values", required: true},
	{path: "plug.queue", long: "queue", short: "q", usage: "queue that the plug belongs to (default the target socket's queue)"},
	{path: "plug.argument", long: "argument", usage: "argument of the target function that receives the forwarded values (default the first argument)"},
	{path: "plug.type", long: "type", form: asChoice, choices: messages.PlugTypes, initial: messages.ResultPlug,
		usage: "what to forward: RESULT for return values, ERROR for permanent failures, or ITEM for values that a generator yields (default " + messages.ResultPlug + ")"},
	{path: "plug.description", long: "description", usage: "free-form description"},
}

var plugColumns = standard(
	text("Type", func(o *messages.Object) string { return o.GetPlug().GetType() }),
	reference("Source", messages.Kind_KIND_SOCKET, func(o *messages.Object) string { return o.GetPlug().GetSource() }),
	reference("Target", messages.Kind_KIND_SOCKET, func(o *messages.Object) string { return o.GetPlug().GetTarget() }),
	text("Argument", func(o *messages.Object) string { return o.GetPlug().GetArgument() }),
	reference("Queue", messages.Kind_KIND_QUEUE, func(o *messages.Object) string { return o.GetPlug().GetQueue() }),
	status,
)
