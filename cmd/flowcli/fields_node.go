package main

var nodeFields = []field{
	{path: "enabled", long: "enabled", form: asBoolean, usage: "false: it runs no processors"},
	{path: "node.scheduler", long: "scheduler", usage: "scheduler whose processors it runs; new nodes belong to default"},
}
