//go:build e2e

package chaos

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/elasticcode/flow/messages"
)

const twinApp = `from elasticcode import durable, task

@task(retries=0)
def price(n):
    if n % 10 == 0:
        raise ValueError(n)
    return 2 * n

@durable
async def order(n):
    return await price.submit(n)
`

// twinCalls is large enough that each shard has a call of each customer.
const twinCalls = 90

// The processor split has three shards, and whole has one. Both get the same calls. Five servers let one
// shard lose its quorum alone.
func TestShardsGiveTheSameContentsAsOnePartition(t *testing.T) {
	t.Setenv("FLOW_TEST_SPREAD_DELAY", "1s")
	w, repository := StartNetwork(t, 5, "--partitions", "3", "--cpus", "2")
	l := NewLab(t, w, repository)
	l.Until("the latest level", Soon, func() bool { return l.Level() == messages.FeatureLevel })
	for _, twin := range []string{"whole", "split"} {
		l.CLI("spawn", "-g", l.NewRepository(twin+".py", twinApp), "-m", twin, "-w", "3", "--partition", "1")
	}
	raiseShards(l, "split", 3)
	sendTwinCalls(l, "whole")
	sendTwinCalls(l, "split")
	wantTwins(l, twinCalls)

	whileAShardIsDown(l, func(lost uint32) {
		l.Run("whole.price", "0", "failed") // the rest of the network works
		for _, command := range [][]string{{"ls", "calls", "--socket", "split.price"}, twinSQL("split"), twinMetrics("split"), twinErasure("split"), {"backup", filepath.Join(t.TempDir(), "partial.flowbak")}} {
			out := TryCLI(t, w, strings.Join(w.Addresses(), ","), "", command...)
			t.Logf("flowcli %v exits with %d: %s", command, out.Code, out.Stderr)
			if namesIt := strings.Contains(out.Stderr, fmt.Sprint("partition ", lost)); out.Code != unavailable && !namesIt {
				t.Errorf("flowcli %v hides the lost shard:\n%s", command, out.Stdout)
			}
		}
	})
	l.Run("split.price", "0", "failed")
	wantTwins(l, twinCalls+1) // so the refused erasure has erased nothing

	l.CLI(twinErasure("whole")...)
	l.CLI(twinErasure("split")...)
	want := wantTwins(l, twinCalls/2+1)

	backup := filepath.Join(t.TempDir(), "flow.flowbak")
	l.CLI("backup", backup)
	w.Close()
	l.WantText("the restored contents", wantTwins(l.Restore(backup), twinCalls/2+1), want)
}

// sendTwinCalls runs twinCalls calls of price, for two customers. Every third is the child of a durable call.
func sendTwinCalls(l *Lab, twin string) {
	var ids []string
	for n := range twinCalls {
		function := []string{"order", "price", "price"}[n%3]
		call, err := l.Client.Submit(l.T.Context(), &messages.RunRequest{Socket: twin + "." + function, Data: new(fmt.Sprint(n)), Tags: []string{fmt.Sprint("customer=", twin, n%2)}})
		l.Must(err)
		ids = append(ids, call.Id)
	}
	for n, id := range ids {
		if n%10 == 0 {
			l.Ended(id, "failed")
		} else {
			l.Ended(id, "finished")
		}
	}
}

func twinSQL(twin string) []string {
	return []string{"-o", "csv", "sql", "select state, count(*), sum(result) from call where name like '" + twin + ".%' group by state order by state"}
}

func twinMetrics(twin string) []string {
	return []string{"-o", "jsonl", "metrics", twin + ".price"}
}

func twinErasure(twin string) []string {
	return []string{"erase", "--tag", "customer=" + twin + "1", "--reason", "TICKET-7", "--yes"}
}

// wantTwins checks that both processors have the same contents, with a number of calls of price. It returns them.
func wantTwins(l *Lab, calls int) string {
	l.T.Helper()
	split := allCalls(l, "split.price")
	if len(split) != calls || len(partitionsOf(split)) != 3 {
		l.T.Errorf("the list has %d calls in the partitions %v, want %d in three", len(split), partitionsOf(split), calls)
	}
	want := contentsOf(l, "whole")
	l.WantText("the contents of the shards", contentsOf(l, "split"), want)
	return want
}

// contentsOf returns what a list, SQL and the metrics say about a twin.
func contentsOf(l *Lab, twin string) string {
	var listed []string
	for _, call := range allCalls(l, twin+".price") {
		listed = append(listed, call.State+":"+call.GetResult())
	}
	slices.Sort(listed)
	var succeeded, failed int
	for line := range strings.Lines(l.CLI(twinMetrics(twin)...)) {
		var interval struct{ Succeeded, Failed int }
		l.Must(json.Unmarshal([]byte(line), &interval))
		succeeded, failed = succeeded+interval.Succeeded, failed+interval.Failed
	}
	if succeeded+failed < twinCalls {
		l.T.Errorf("the metrics of %s have %d calls, want at least %d", twin, succeeded+failed, twinCalls)
	}
	return fmt.Sprintf("list: %v\nSQL: %smetrics: %d succeeded, %d failed", listed, l.CLI(twinSQL(twin)...), succeeded, failed)
}

// whileAShardIsDown kills two servers, so that the model and partition 1 keep their quorums but another loses it.
func whileAShardIsDown(l *Lab, check func(lost uint32)) {
	var victims []*Node
	var lost []uint32
	l.Until("a partition on other servers than partition 1", Soon, func() bool {
		victims, lost = l.Network.PairWithQuorums(NetworkOf(l.T, l.Network.Nodes[0]).Groups, func(lost []uint32) bool { return lost[0] != 1 })
		return victims != nil
	})
	KillAll(victims)
	check(lost[0])
	l.Must(l.Network.Start())
	l.AwaitReady()
}

// allCalls lists a socket's calls, in pages that are too small for all of one shard.
func allCalls(l *Lab, socket string) (all []*messages.CallInfo) {
	l.T.Helper()
	for request := (&messages.ListCallsRequest{Socket: socket, Rows: 25}); ; {
		page, err := l.Client.ListCalls(l.T.Context(), request)
		l.Must(err)
		all = append(all, page.Calls...)
		request.PageToken = page.NextPageToken
		if request.PageToken == "" {
			return all
		}
	}
}

// partitionsOf counts calls by their partition.
func partitionsOf(calls []*messages.CallInfo) map[messages.GroupID]int {
	counts := map[messages.GroupID]int{}
	for _, call := range calls {
		id, _ := messages.ParseCallID(call.Id)
		counts[id.Partition()]++
	}
	return counts
}
