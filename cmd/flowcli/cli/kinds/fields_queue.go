package kinds

var queueFields = []Field{
	{Path: "queue.qtype", Long: "type", Short: "t", Form: AsChoice, Choices: []string{"topic", "direct", "fanout", "pubsub"}, Initial: "direct",
		Usage: "how messages are routed, as in a RabbitMQ exchange: \"direct\" (by exact routing key), \"topic\" (by pattern) or \"fanout\" (to every socket). Set each socket's key or pattern with --binding. \"pubsub\" is a topic to which code subscribes (default direct)"},
	{Path: "queue.durable", Long: "durable", Form: AsBoolean, Initial: "true", Usage: "accepted, but has no effect: calls are always durable"},
	{Path: "queue.reliable", Long: "reliable", Form: AsBoolean, Initial: "true", Usage: "accepted, but has no effect: the network always confirms that it has stored a call"},
	{Path: "queue.auto_delete", Long: "auto-delete", Form: AsBoolean, Usage: "delete the queue when its last socket is deleted (default false)"},
	{Path: "queue.max_length", Long: "max-length", Form: AsCount, Usage: "maximum number of pending calls for each socket on this queue; 0 means no limit (default 0)"},
	{Path: "queue.max_length_bytes", Long: "max-length-bytes", Form: AsSize, Usage: "maximum total size of the pending calls for each socket on this queue, such as 64MiB; 0 means no limit (default 0)"},
	{Path: "queue.message_ttl", Long: "message-ttl", Form: AsMillis, Usage: "expire calls that have not started within this time, in milliseconds or with a unit; applies only to new calls; 0 means never (default 0)"},
	{Path: "queue.expires", Long: "expires", Form: AsExpiry, Usage: "delete the queue after it has been unused (no sockets or plugs attached) for this long, in milliseconds or with a unit; 0 means never (default 0)"},
}
