package kinds

import (
	"strings"

	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/messages"
)

var quotaFields = []Field{
	{Path: "quota.processors", Long: "processors", Form: AsWords, Required: true, Usage: "comma-separated names of the processors that share the quota, where * matches any text"},
	{Path: "quota.cpus", Long: "cpus", Form: AsDecimal, Usage: "total number of CPUs that the quota's processors (deployed modules) can request; 0 means no limit. Each one requests --concurrency multiplied by --call-cpus"},
	{Path: "quota.resources", Long: "resource", Form: AsResources, Usage: "comma-separated limits on named resources, such as gpu=2 (gpu=0 forbids GPUs); can be repeated. Replaces the quota's existing resource limits. Pass '' to remove them all"},
}

var quotaColumns = standard(
	TextColumn("Processors", func(o *messages.Object) string { return strings.Join(o.GetQuota().GetProcessors(), ",") }),
	TextColumn("CPUs", func(o *messages.Object) string {
		if cpus := o.GetQuota().GetCpus(); cpus > 0 {
			return view.DecimalText(cpus)
		}
		return ""
	}),
	TextColumn("Resources", func(o *messages.Object) string { return messages.FormatResources(o.GetQuota().GetResources()) }),
)
