package kinds

var nodeFields = []Field{
	{Path: "enabled", Long: "enabled", Form: AsBoolean, Usage: "whether the node is allowed to run functions"},
	{Path: "node.scheduler", Long: "scheduler", Usage: "scheduler (a named group of nodes) to put the node in; new nodes belong to the default scheduler"},
}
