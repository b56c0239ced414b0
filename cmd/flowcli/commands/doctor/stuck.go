package doctor

import (
	"fmt"

	"github.com/elasticcode/flow/messages"
)

// examineStuckCalls reports the handlers that ignore their cancellation, on nodes that cannot kill them.
func examineStuckCalls(nodes []*messages.NodeSlots) (findings []Finding) {
	for _, n := range nodes {
		for _, slot := range n.Slots {
			if len(slot.StuckCalls) == 0 {
				continue
			}
			first, others := slot.StuckCalls[0], ""
			if more := len(slot.StuckCalls) - 1; more > 0 {
				others = fmt.Sprintf(", and so do %d more", more)
			}
			findings = append(findings, Finding{"stuck calls", Warn,
				fmt.Sprintf("call %s of %s ignores its cancellation on node %s%s", first.Id, first.Socket, n.Node, others),
				"make the handler return when its context ends, and restart that program"})
		}
	}
	return findings
}
