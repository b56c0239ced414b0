package demand

import (
	"fmt"

	"github.com/elasticcode/flow/messages"
)

// suggestedConcurrency is the first value to try. flowcli init writes the same.
const suggestedConcurrency = 100

// isStuck reports whether a processor without the setting concurrency has had queued calls for a while,
// and could have the setting.
func (p *state) isStuck() bool {
	spec := p.GetProcessor()
	_, builtin := messages.BuiltinOf(spec.Gitrepo)
	return spec.NodeConcurrency == 0 && spec.CanShareProcesses() && !builtin && !spec.BuiltinEcho && p.backlog.GetRunning() > 0 &&
		p.backlog.GetRunnable() > p.backlog.GetRunnableAlone() && p.backlog.GetOldestRunnable() >= adviceDelay.Microseconds()
}

// advice returns ProcessorDemand.Advice for a processor whose calls wait because of limit.
func (p *state) advice(limit string) string {
	spec := p.GetProcessor()
	switch {
	case limit == messages.LimitNodeConcurrency && p.usage != nil && spec.NodeConcurrency < messages.MaxNodeConcurrency:
		return howToSet(spec, min(2*spec.NodeConcurrency, messages.MaxNodeConcurrency))
	case !p.isStuck() || !p.usage.mostlyWaits():
		return ""
	case !spec.Auto && p.backlog.GetRunning() >= int64(spec.Concurrency):
		return howToSet(spec, suggestedConcurrency) + ", and run: flowcli update processor " + p.Name + " -w auto"
	}
	return howToSet(spec, suggestedConcurrency)
}

// howToSet says how to give a processor the setting concurrency.
func howToSet(p *messages.Processor, n int32) string {
	switch {
	case p.RunsExternally():
		return fmt.Sprintf("start its nodes with flow-node worker --concurrency %d", n)
	case p.App == messages.AppGo:
		return fmt.Sprintf("pass flow.ForAll(flow.Concurrency(%d)) to flow.Main", n)
	case p.App == messages.AppNodeJS:
		return fmt.Sprintf(`set "concurrency": %d in "elasticcode" in package.json`, n)
	case p.App == "": // the model does not know a module's language
		return fmt.Sprintf(`set concurrency = %d in [tool.elasticcode] (or in "elasticcode" in package.json)`, n)
	}
	return fmt.Sprintf("set concurrency = %d in [tool.elasticcode]", n)
}
