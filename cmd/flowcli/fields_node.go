package main

var nodeFields = []field{
	{path: "enabled", long: "enabled", form: asBoolean, usage: "whether the node is allowed to run functions"},
	{path: "node.scheduler", long: "scheduler", usage: "scheduler (a named group of nodes) to put the node in; new nodes belong to the default scheduler"},
}
