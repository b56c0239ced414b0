package calls

import (
	"context"
	"fmt"
	"path/filepath"
	"sync/atomic"
	"time"

	"github.com/elasticcode/flow/cmd/bench/harness"
	"github.com/elasticcode/flow/cmd/bench/report"
	"github.com/elasticcode/flow/messages"
)

const (
	makers       = 32  // sockets that are made at once
	queueSockets = 100 // of one queue, whose partition is told all of them when one is made
)

// MoreSockets makes sockets of the echo processor, and measures calls that go to
// each in turn.
func MoreSockets(ctx context.Context, o harness.Options, dir string, r *report.Report) error {
	if !o.Wants("sockets") {
		return nil
	}
	w, err := harness.StartNetwork(ctx, o, filepath.Join(dir, "sockets"), 1)
	if err != nil {
		return err
	}
	defer w.Close()
	made := 0
	for _, n := range o.Sockets {
		begin := time.Now()
		if err := makeMore(ctx, w, made, n); err != nil {
			return fmt.Errorf("create %d sockets: %w", n, err)
		}
		if n > made {
			r.AddResource(1, fmt.Sprintf("sockets created per second, from %d to %d", made, n), float64(n-made)/time.Since(begin).Seconds(), "")
		}
		made = max(made, n)
		var next atomic.Int64
		to := func(int) string { return moreName(int(next.Add(1)) % n) }
		if err := measure(ctx, w, o, r, fmt.Sprintf("echo, over %d sockets", n), report.GrowthInFlight, to, len(harness.Payload)); err != nil {
			return err
		}
		if err := harness.AddMemory(w.Nodes[0], 1, fmt.Sprintf("memory with %d sockets", n), r); err != nil {
			return err
		}
	}
	return harness.MeasureRestarts(ctx, w, fmt.Sprintf("%d sockets", made), func(ctx context.Context, w *harness.Network) error { return listed(ctx, w, made, r) }, r)
}

// listed lists all sockets, page by page.
func listed(ctx context.Context, w *harness.Network, made int, r *report.Report) error {
	begin, found := time.Now(), 0
	for token := ""; ; {
		page, err := w.Clients[0].List(ctx, &messages.ListRequest{Kind: messages.Kind_KIND_SOCKET, Rows: messages.MaxPageRows, PageToken: token})
		if err != nil {
			return err
		}
		found += len(page.Objects)
		if token = page.NextPageToken; token == "" {
			break
		}
	}
	r.AddResource(1, fmt.Sprintf("%d sockets listed", found), time.Since(begin).Seconds(), "s")
	if found < made {
		return fmt.Errorf("%d sockets are listed, but %d were created", found, made)
	}
	return nil
}

func moreName(i int) string { return fmt.Sprintf("bench.more%d", i) }

func makeMore(ctx context.Context, w *harness.Network, from, to int) error {
	for q := (from + queueSockets - 1) / queueSockets; q*queueSockets < to; q++ {
		if _, err := w.Clients[0].Create(ctx, &messages.Object{Kind: messages.Kind_KIND_QUEUE, Name: fmt.Sprintf("bench.more%d", q), Enabled: true,
			Spec: &messages.Object_Queue{Queue: &messages.Queue{Qtype: "direct"}}}); err != nil {
			return err
		}
	}
	return harness.Parallel(makers, to-from, func(i int) error {
		_, err := w.Clients[0].Create(ctx, &messages.Object{Kind: messages.Kind_KIND_SOCKET, Name: moreName(from + i), Enabled: true,
			Spec: &messages.Object_Socket{Socket: &messages.Socket{Processor: harness.SocketEcho, Queue: fmt.Sprintf("bench.more%d", (from+i)/queueSockets), Function: "echo"}}})
		return err
	})
}

// measure runs a closed loop of single requests, after a warm-up. Each call has a unique payload of
// size bytes.
func measure(ctx context.Context, w *harness.Network, o harness.Options, r *report.Report, what string, inFlight int, to func(caller int) string, size int) error {
	return measureEcho(ctx, w, o, r, what, inFlight, to, func() (data, result string) {
		data = harness.UniquePayload(size)
		return data, data
	})
}

// measureEcho is like measure, but next returns each call's data and expected result.
func measureEcho(ctx context.Context, w *harness.Network, o harness.Options, r *report.Report, what string, inFlight int, to func(caller int) string, next func() (data, result string)) error {
	call := func(ctx context.Context, caller int) error {
		data, result := next()
		m := &messages.RunRequest{Socket: to(caller), Data: &data}
		info, err := w.Clients[caller%len(w.Clients)].Call(ctx, m)
		if err == nil && (info.GetState() != "finished" || info.GetResult() != result) {
			err = fmt.Errorf("call %s of %d bytes returned %s with %d bytes %v", info.GetId(), len(data), info.GetState(), len(info.GetResult()), info.GetError())
		}
		return err
	}
	next() // generate the corpus before the clock starts
	harness.ClosedLoop(ctx, inFlight, o.Each/5, 1, call)
	before, profiled := w.CPUTime(), w.Profiles.Take(ctx, what, o.Each)
	f := harness.ClosedLoop(ctx, inFlight, o.Each, 1, call)
	if err := profiled(); err != nil {
		return err
	}
	f.What, f.CPU = what, float64((w.CPUTime()-before).Microseconds())/float64(max(f.Done, 1))
	r.Add(len(w.Nodes), f)
	return ctx.Err()
}

// MoreProcessors measures the node's CPU time to add a processor with a socket and a first call. Each
// result is the mean of the 50 processors around a count.
func MoreProcessors(ctx context.Context, o harness.Options, dir string, r *report.Report) error {
	const (
		few, many, around = 50, 300, 25
		reported          = 70 * time.Millisecond // by then, the agent has sent its report
	)
	if !o.Requests("added processors") {
		return nil
	}
	w, err := harness.StartNetwork(ctx, o, filepath.Join(dir, "processors"), 1)
	if err != nil {
		return err
	}
	defer w.Close()
	used := []time.Duration{w.CPUTime()} // by the number of added processors
	for i := range many + around {
		if err := w.MakeSocket(ctx, moreName(i), "echo", &messages.Processor{BuiltinEcho: true, Concurrency: 1}); err != nil {
			return fmt.Errorf("add processor %d: %w", i+1, err)
		}
		if err := harness.Pause(ctx, reported); err != nil {
			return err
		}
		used = append(used, w.CPUTime())
	}
	cost := func(n int) float64 { return 1000 * (used[n+around] - used[n-around]).Seconds() / (2 * around) }
	for _, n := range []int{few, many} {
		r.AddResource(1, fmt.Sprintf("node CPU time to add processor %d", n), cost(n), "ms")
	}
	r.AddResource(1, fmt.Sprintf("node CPU time to add processor %d / %d", many, few), 100*cost(many)/cost(few), "%")
	return nil
}

// MorePartitions measures calls of as many processors as there are partitions.
func MorePartitions(ctx context.Context, o harness.Options, dir string, r *report.Report) error {
	if !o.Wants("partitions") {
		return nil
	}
	for _, n := range o.Partitions {
		if err := withPartitions(ctx, o, filepath.Join(dir, fmt.Sprint("partitions-", n)), n, r); err != nil {
			return fmt.Errorf("measure %d partitions: %w", n, err)
		}
	}
	return nil
}

func withPartitions(ctx context.Context, o harness.Options, dir string, n int, r *report.Report) error {
	o.Flags = append([]string{"--partitions", fmt.Sprint(n), "--cpus", fmt.Sprint(2*harness.Slots + n)}, o.Flags...)
	w, err := harness.StartNetwork(ctx, o, dir, 1)
	if err != nil {
		return err
	}
	defer w.Close()
	at := map[uint32]string{} // a socket of each partition
	for i := 0; len(at) < n; i++ {
		if i == harness.PlacementTries*n {
			return fmt.Errorf("%d processors were placed in only %d of %d partitions", i, len(at), n)
		}
		name := fmt.Sprint("bench.partition", i)
		if err := w.MakeSocket(ctx, name, "echo", &messages.Processor{BuiltinEcho: true, Concurrency: 1}); err != nil {
			return err
		}
		home, err := w.Partition(ctx, name)
		if err != nil {
			return err
		}
		at[home] = name
	}
	var names []string
	for _, name := range at {
		names = append(names, name)
	}
	to := func(caller int) string { return names[caller%n] }
	return measure(ctx, w, o, r, fmt.Sprintf("echo, over %d partitions", n), report.GrowthInFlight, to, len(harness.Payload))
}

// payloads are the sizes of arguments, and of results, to measure with. What is
// above 256 KiB goes by reference.
var payloads = []int{100, 1 << 10, 10 << 10, 100 << 10, 1 << 20}

func payloadName(size int) string { return fmt.Sprintf("echo, payload of %d bytes", size) }

func withPayloads(ctx context.Context, o harness.Options, w *harness.Network, r *report.Report) error {
	for _, size := range payloads {
		what := payloadName(size)
		if !o.Wants(what) {
			continue
		}
		if err := measure(ctx, w, o, r, what, 16, func(int) string { return harness.SocketEcho }, size); err != nil {
			return err
		}
	}
	if what := "echo, 1 MiB of floats"; o.Wants(what) {
		return measureEcho(ctx, w, o, r, what, 16, func(int) string { return harness.SocketEcho }, harness.UniqueFloats)
	}
	return nil
}

// Backlog measures calls one at a time while more and more wait for another
// processor in the same partition, and how long one more takes to be accepted.
func Backlog(ctx context.Context, o harness.Options, dir string, r *report.Report) error {
	if !o.Wants("backlog") {
		return nil
	}
	w, err := harness.StartNetwork(ctx, o, filepath.Join(dir, "backlog"), 1)
	if err != nil {
		return err
	}
	defer w.Close()
	held, err := w.NeighbourSocket(ctx)
	if err != nil {
		return err
	}
	if _, err := w.Clients[0].Control(ctx, held, "stop"); err != nil {
		return err
	}
	for _, n := range o.Backlogs {
		waiting, err := queued(ctx, w, held)
		if err != nil {
			return err
		}
		if err := deepen(ctx, w, held, n-int(waiting)); err != nil {
			return err
		}
		if err := measure(ctx, w, o, r, fmt.Sprintf("echo with a backlog of %d calls", n), 1, func(int) string { return harness.SocketEcho }, len(harness.Payload)); err != nil {
			return err
		}
		accepted := harness.ClosedLoop(ctx, 1, o.Each/5, 1, func(ctx context.Context, _ int) error {
			data := harness.UniquePayload(len(harness.Payload))
			_, err := w.Clients[0].Submit(ctx, &messages.RunRequest{Socket: held, Data: &data})
			return err
		})
		accepted.What = fmt.Sprintf("accepted behind a backlog of %d calls", n)
		r.Add(1, accepted)
	}
	return ctx.Err()
}

// deepen sends calls that will wait.
func deepen(ctx context.Context, w *harness.Network, socket string, calls int) error {
	return harness.Parallel(harness.Fillers, (calls+harness.BatchSize-1)/harness.BatchSize, func(i int) error {
		data := harness.UniqueBatch(min(harness.BatchSize, calls-i*harness.BatchSize))
		_, err := w.Clients[0].SubmitBatch(ctx, &messages.SubmitBatchRequest{Socket: socket, Data: data})
		return err
	})
}
