package kinds

import "github.com/elasticcode/flow/messages"

var strategies = []string{"BALANCED", "EFFICIENT"}

var schedulerFields = []Field{
	{Path: "scheduler.strategy", Long: "strategy", Short: "s", Form: AsChoice, Choices: strategies,
		Usage: "how to place workers: BALANCED spreads them across nodes; EFFICIENT fills one node at a time (default BALANCED)"},
	{Path: "scheduler.restricted", Long: "restricted", Form: AsSwitch,
		Usage: "do not trust the scheduler's machines: its processors can call only their own sockets and those that you grant, and their code cannot declare schedules or webhooks"},
}

var schedulerColumns = standard(
	TextColumn("Strategy", func(o *messages.Object) string { return o.GetScheduler().GetStrategy() }),
	status,
)
