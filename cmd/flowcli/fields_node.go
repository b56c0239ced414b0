package main

var nodeFields = []field{
	{path: "enabled", long: "enabled", form: asBoolean, usage: "whether the node runs processors"},
	{path: "node.scheduler", long: "scheduler", usage: "scheduler that the node belongs to; new nodes belong to the default scheduler"},
}
