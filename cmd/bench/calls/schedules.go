package calls

import (
	"context"
	"fmt"
	"path/filepath"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/cmd/bench/harness"
	"github.com/elasticcode/flow/cmd/bench/report"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/messagesconnect"
)

const (
	schedulesName = "named schedules"
	senders       = 128
)

// NamedSchedules measures the ticks of many schedules that are due at the same time, as a ratio to as
// many delayed calls.
func NamedSchedules(ctx context.Context, o harness.Options, dir string, r *report.Report) error {
	if !o.Wants(schedulesName) {
		return nil
	}
	w, err := harness.StartNetwork(ctx, o, filepath.Join(dir, "schedules"), 1)
	if err != nil {
		return err
	}
	defer w.Close()
	c, bodies := w.Clients[0], harness.UniqueBatch(harness.BatchSize)
	delayed, err := timeDueCalls(ctx, w, "bench.delayed", o.Members, func(ctx context.Context, socket string, i int, due time.Time) error {
		_, err := c.Submit(ctx, &messages.RunRequest{Socket: socket, Data: &bodies[i%harness.BatchSize], NotBefore: due.UnixMicro()})
		return err
	})
	if err != nil {
		return fmt.Errorf("delayed calls: %w", err)
	}
	ticks, err := timeDueCalls(ctx, w, "bench.ticks", o.Members, func(ctx context.Context, socket string, i int, due time.Time) error {
		_, err := client.Ask(ctx, c, messagesconnect.ObjectsClient.SetSchedule,
			&messages.SetScheduleRequest{Socket: socket, Name: fmt.Sprint("customer-", i), Cron: due.Format("5 4 15 2 1 *"), Data: &bodies[i%harness.BatchSize]})
		return err
	})
	if err != nil {
		return fmt.Errorf("%s: %w", schedulesName, err)
	}
	r.AddResource(1, fmt.Sprintf("%d delayed calls", o.Members), delayed.Seconds(), "s")
	r.AddResource(1, fmt.Sprintf("ticks of %d %s", o.Members, schedulesName), 100*ticks.Seconds()/delayed.Seconds(), "% of the delayed calls' time")
	return nil
}

// timeDueCalls arranges for calls of a new socket to be due at one time. It returns how long after that
// time the last one has finished.
func timeDueCalls(ctx context.Context, w *harness.Network, socket string, count int, arrange func(context.Context, string, int, time.Time) error) (time.Duration, error) {
	if err := w.MakeSocket(ctx, socket, "echo", &messages.Processor{BuiltinEcho: true, Concurrency: harness.Slots}); err != nil {
		return 0, err
	}
	due := time.Now().Add(3*time.Second + time.Duration(count)*2*time.Millisecond).UTC().Truncate(time.Second)
	group, sending := errgroup.WithContext(ctx)
	group.SetLimit(senders)
	for i := range count {
		group.Go(func() error { return arrange(sending, socket, i, due) })
	}
	if err := group.Wait(); err != nil {
		return 0, err
	}
	if late := time.Since(due); late > 0 {
		return 0, fmt.Errorf("the machine is too busy: the requests ended %s after the calls were due", late)
	}
	for wait := time.Until(due); ; wait = 20 * time.Millisecond {
		if err := harness.Pause(ctx, wait); err != nil {
			return 0, err
		}
		finished, err := harness.StoredCalls{Socket: socket, State: "finished"}.Count(ctx, w)
		if err != nil || finished > int64(count) { // MakeSocket made one more
			return time.Since(due), err
		}
	}
}
