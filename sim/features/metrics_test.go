//go:build e2e

package features

import (
	"fmt"
	"math"
	"slices"
	"testing"

	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/sim/chaos"
)

const measuredModule = `import time

def work(n):
    time.sleep(n % 10 / 250)
    if n % 7 == 0:
        raise ValueError(n)
`

// The test kills the leader of the socket's partition while calls are running, and then the whole
// network. The metrics must agree with the call records after each of these.
func TestMetricsMatchTheCallRecordsAfterKills(t *testing.T) {
	chaos.Long(t)
	const socket, calls = "shop.work", 120
	l := newLab(t, 3)
	l.CLI("spawn", "-g", l.NewRepository("shop.py", measuredModule), "-m", "shop")
	group := l.List(messages.Kind_KIND_SOCKET, "")[0].GetSocket().Partition
	leader := func() string {
		info, err := l.Client.Network(t.Context())
		chaos.Succeeds(t, err)
		return info.Groups[slices.IndexFunc(info.Groups, func(g *messages.GroupInfo) bool { return g.Group == group })].Leader
	}

	var ids []string
	var first string
	for n := range calls {
		if n == calls/2 {
			l.Until("the partition to have a leader", soon, func() bool { first = leader(); return first != "" })
			l.Node(first).Kill()
		}
		ids = append(ids, l.Submit(socket, fmt.Sprint(n)))
	}
	var failed, retried int64
	var durations []float64
	for _, id := range ids {
		_, err := l.Client.Result(t.Context(), id, soon)
		chaos.Succeeds(t, err)
		call := l.Call(id)
		if call.State == "failed" {
			failed++
		}
		retried += int64(call.Lost + call.Crashes)
		durations = append(durations, float64(call.Finished-call.Started))
	}
	l.Until("another node to lead the partition", soon, func() bool { return !slices.Contains([]string{"", first}, leader()) })
	slices.Sort(durations)
	p95 := durations[calls*95/100-1]

	check := func(when string) {
		t.Helper()
		for _, sockets := range [][]string{{socket}, nil} {
			report, err := l.Client.Metrics(t.Context(), &messages.QueryMetricsRequest{Sockets: sockets})
			chaos.Succeeds(t, err)
			got := report.Series[0].Summary
			if got.Completed() != calls || got.Failed != failed || got.Retried != retried || got.QueueTime.GetCount() != calls || math.Abs(float64(got.Duration.GetP95())-p95) > p95/16 {
				t.Errorf("%s, series %v has %v; the records have %d calls, %d failures, %d retries and a p95 of %.0f µs", when, sockets, got, calls, failed, retried, p95)
			}
		}
	}
	check("after a change of leader")
	for _, n := range l.Network.Nodes {
		if n.Name != first {
			n.Kill()
		}
	}
	chaos.Succeeds(t, l.Network.Start())
	check("after killing all nodes")
}
