//go:build e2e

package features

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/messagesconnect"
)

// All schedules are due at the same second. Their leader is killed when backpressure has stopped it
// halfway. Each schedule must then have exactly one call.
func TestNamedSchedulesTickOnceAcrossAFailover(t *testing.T) {
	t.Parallel()
	count, waiting := 100_000, 10_000
	if testing.Short() {
		count, waiting = 2000, 700
	}
	l, ctx := newLab(t, 3), t.Context()
	_, err := l.Client.Create(ctx, &messages.Object{Name: "beat", Kind: messages.Kind_KIND_PROCESSOR,
		Spec: &messages.Object_Processor{Processor: &messages.Processor{BuiltinEcho: true, Concurrency: 2}}})
	l.Must(err)
	l.CLI("add", "queue", "-n", "ticks", "--max-length", fmt.Sprint(waiting))
	l.CLI("add", "socket", "-n", "tick", "-q", "ticks", "-pn", "beat", "-t", "echo")
	l.CLI("update", "socket", "tick", "--keep-calls", fmt.Sprint(2*count))
	l.CLI("proc", "pause", "-n", "beat")

	// While the network is paused, no tick is taken, however long it takes to set the schedules.
	l.CLI("network", "pause")
	due := l.forAllSchedulesAhead(count)
	l.Until("the ticks to be due", soon+time.Until(due), func() bool { return time.Now().After(due) })
	l.CLI("network", "resume")
	total := func(states ...string) int {
		page, _ := l.Client.ListCalls(ctx, &messages.ListCallsRequest{Socket: "tick", States: states, Rows: 1})
		return int(page.GetTotal())
	}
	l.Until("backpressure", soon, func() bool { return total() == waiting })
	l.CLI("proc", "resume", "-n", "beat")
	l.Until("more ticks", soon, func() bool { return total() > waiting })
	l.KillLeader(l.List(messages.Kind_KIND_SOCKET, "")[0].GetSocket().GetPartition())
	l.Until("all calls", 5*soon, func() bool { return total("finished") >= count })

	seen := map[string]bool{}
	for request := (&messages.ListCallsRequest{Socket: "tick", Rows: messages.MaxPageRows}); ; {
		page, err := l.Client.ListCalls(ctx, request)
		l.Must(err)
		for _, call := range page.Calls {
			tag := strings.Join(call.Tags, ",")
			if seen[tag] || call.Tick != due.UnixMicro() {
				t.Fatalf("%s has another call, for the tick of %s", tag, time.UnixMicro(call.Tick))
			}
			seen[tag] = true
		}
		if request.PageToken = page.NextPageToken; request.PageToken == "" {
			break
		}
	}
	if len(seen) != count {
		t.Errorf("%d of %d schedules have a call", len(seen), count)
	}

	for _, want := range []string{"created 31 calls for 31 ticks", "created 0 calls for 31 ticks"} {
		l.CLI("schedule", "set", "tick", "january", "--cron", "0 0 * 1 *", "--data", "[1]")
		l.WantText("the backfill", strings.TrimSpace(l.CLI("schedule", "backfill", "tick", "january", "--since", "2024-01-01", "--until", "2025-01-01")), want)
	}
}

// forAllSchedulesAhead sets all schedules to one time of the year, and returns it. It tries later times
// until all are set before that time.
func (l *lab) forAllSchedulesAhead(count int) time.Time {
	for lead := time.Duration(count)*time.Millisecond*3/2 + 2*time.Second; ; lead *= 2 {
		due := time.Now().Add(lead).UTC().Truncate(time.Second)
		l.forAllSchedules(count, due.Format("5 4 15 2 1 *"))
		if time.Now().Before(due) {
			return due
		}
	}
}

func (l *lab) forAllSchedules(count int, cron string) {
	group, ctx := errgroup.WithContext(l.T.Context())
	group.SetLimit(128)
	for i := range count {
		group.Go(func() error {
			_, err := client.Ask(ctx, l.Client, messagesconnect.ObjectsClient.SetSchedule,
				&messages.SetScheduleRequest{Socket: "tick", Name: fmt.Sprint("customer-", i), Cron: cron, Positional: []string{fmt.Sprint(i)}})
			return err
		})
	}
	l.Must(group.Wait())
}
