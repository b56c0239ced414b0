//go:build e2e

package chaos

import (
	"fmt"
	"strings"
	"testing"

	"github.com/elasticcode/flow/messages"
)

const sharingApp = `import os, time
from elasticcode import Limit, durable, step, task

bank = Limit("bank", concurrency=2)

def _wait(path):
    open(path + ".started", "w").close()
    while not os.path.exists(path):
        time.sleep(0.02)

@task
def hold(path):
    _wait(path)

def _pay(path):
    """Returns the number of payments that run together with this one."""
    own = f"{path}.paying.{os.getpid()}"
    open(own, "w").close()
    together = sum(".paying." in name for name in os.listdir(os.path.dirname(path)))
    _wait(path)
    os.remove(own)
    return together

@durable
async def order(path):
    return await step("pay", lambda: _pay(path), shared_limit=bank)
`

func TestShardsShareSlotsAndLimitsOnSeveralNodes(t *testing.T) {
	w, repository := StartNetwork(t, 3, "--partitions", "3", "--cpus", "3")
	l := NewLab(t, w, repository)
	l.Until("the latest level", Soon, func() bool { return l.Level() == messages.FeatureLevel })
	l.CLI("spawn", "-g", l.NewRepository("shop.py", sharingApp), "-m", "shop", "-w", "6", "--shards", "3", "--partition", "1")
	l.CLI("update", "socket", "shop.hold", "--home")
	wantHomeToUseAllSlots(l, 6)
	wantOneLimitForAllShards(l)
}

func wantHomeToUseAllSlots(l *Lab, slots int) {
	var latches []Latch
	var ids []string
	nodes := map[string]bool{}
	for i := range slots + 1 {
		latch := NewLatch(l.T, l.Network)
		latches, ids = append(latches, latch), append(ids, l.Submit("shop.hold", latch.Argument()))
		if i < slots {
			latch.AwaitStart()
			nodes[l.Call(ids[i]).Node] = true
		}
	}
	if why, err := l.Client.Explain(l.T.Context(), ids[slots]); err != nil || why.Cause == "running" || len(nodes) < 2 {
		l.T.Errorf("%d calls run on the nodes %v, and one more is explained as %v (%v)", slots, nodes, why, err)
	}
	for _, latch := range latches {
		latch.Open()
	}
	for _, id := range ids {
		l.Ended(id, "finished")
	}
}

func wantOneLimitForAllShards(l *Lab) {
	const places, orders = 2, 18 // some of the orders wait outside home
	latch := NewLatch(l.T, l.Network)
	var ids []string
	for range orders {
		ids = append(ids, l.Submit("shop.order", latch.Argument()))
	}
	var usage *messages.LimitUsage
	l.Until("all steps to reach the limit", Soon, func() bool {
		page, err := l.Client.ListLimits(l.T.Context(), &messages.ListLimitsRequest{Processor: "shop", Name: "bank"})
		if err != nil {
			return false
		}
		usage = page.Limits[0].Usage
		return usage.Running == places && usage.Waiting == orders-places
	})
	l.Until("an explanation from home for a step in another shard", Soon, func() bool {
		for _, text := range usage.Waiters {
			if id, _ := messages.ParseCallID(text); id.Partition() != 1 {
				why, err := l.Client.Explain(l.T.Context(), text)
				if err == nil && strings.Contains(why.Text, fmt.Sprint("concurrency limit of ", places)) && len(why.Holders) == places {
					return true
				}
			}
		}
		return false
	})
	latch.Open()
	for _, id := range ids {
		if together := l.Ended(id, "finished").GetResult(); together != "1" && together != "2" {
			l.T.Errorf("%s payments ran together (limit %d)", together, places)
		}
	}
}
