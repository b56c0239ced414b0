package main

var queueFields = []field{
	{path: "queue.qtype", long: "type", short: "t", form: asChoice, choices: []string{"topic", "direct", "fanout"}, initial: "direct",
		usage: "how messages are routed, as in a RabbitMQ exchange: \"direct\" (by exact routing key), \"topic\" (by pattern) or \"fanout\" (to every socket). Set each socket's key or pattern with --binding (default direct)"},
	{path: "queue.durable", long: "durable", form: asBoolean, initial: "true", usage: "accepted, but has no effect: calls are always durable"},
	{path: "queue.reliable", long: "reliable", form: asBoolean, initial: "true", usage: "accepted, but has no effect: the network always confirms that it has stored a call"},
	{path: "queue.auto_delete", long: "auto-delete", form: asBoolean, usage: "delete the queue when its last socket is deleted (default false)"},
	{path: "queue.max_length", long: "max-length", form: asCount, usage: "maximum number of pending calls for each socket on this queue; 0 means no limit (default 0)"},
	{path: "queue.max_length_bytes", long: "max-length-bytes", form: asSize, usage: "maximum total size of the pending calls for each socket on this queue, such as 64MiB; 0 means no limit (default 0)"},
	{path: "queue.message_ttl", long: "message-ttl", form: asMillis, usage: "expire calls that have not started within this time, in milliseconds or with a unit; applies only to new calls; 0 means never (default 0)"},
	{path: "queue.expires", long: "expires", form: asExpiry, usage: "delete the queue after it has been unused (no sockets or plugs attached) for this long, in milliseconds or with a unit; 0 means never (default 0)"},
}
