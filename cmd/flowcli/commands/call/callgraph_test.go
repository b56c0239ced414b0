package call

import (
	"strings"
	"testing"

	"github.com/elasticcode/flow/messages"
)

func TestTheGraphGroupsCallsThatWereOpenTogether(t *testing.T) {
	call := func(name string, received, finished int64, children ...*treeNode) *treeNode {
		return &treeNode{label: name, call: &messages.CallInfo{Received: received, Finished: finished}, children: children}
	}
	run := call("order", 1, 0, call("charge", 2, 3), call("reserve", 1, 2),
		call("pack", 3, 9, call("weigh", 4, 5)), call("mail", 3, 4), call("print", 5, 6),
		call("ship", 9, 0), call("track", 20, 21), &treeNode{label: "… 2 more"})
	const want = `order
├─ reserve
├─ charge
├─ in parallel
│  ├─ pack
│  │  └─ weigh
│  ├─ mail
│  └─ print
├─ in parallel
│  ├─ ship
│  └─ track
└─ … 2 more`
	if got := strings.Join(run.outline(), "\n"); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}
