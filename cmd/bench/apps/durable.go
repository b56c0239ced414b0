package apps

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"strconv"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/elasticcode/flow/cmd/bench/harness"
	"github.com/elasticcode/flow/cmd/bench/report"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/sim/chaos"
)

const (
	statefulCode = "cmd/bench/testdata/durable"

	socketSame       = "stateful.same"
	socketOrdered    = "stateful.ordered"
	socketCounter    = "stateful.Counter.add"
	socketAhead      = "stateful.Counter.add_ahead"
	socketThreeSteps = "stateful.three_steps"
	socketNap        = "stateful.nap"

	actorIDs        = 10_000
	durableInFlight = 256
	statefulKept    = 100_000
	pollEvery       = 50 * time.Millisecond
)

// startStateful starts one node that serves the module in statefulCode.
func startStateful(ctx context.Context, o harness.Options, dir string) (w *harness.Network, err error) {
	if w, err = harness.StartNetwork(ctx, o, dir, 1); err != nil {
		return nil, err
	}
	if err := deployStateful(ctx, w, dir); err != nil {
		w.Close()
		return nil, fmt.Errorf("deploy %s: %w", statefulCode, err)
	}
	return w, nil
}

func deployStateful(ctx context.Context, w *harness.Network, dir string) error {
	repository, err := chaos.MakeRepository(ctx, statefulCode, filepath.Join(dir, "stateful"))
	if err != nil {
		return err
	}
	objects := []*messages.Object{{Kind: messages.Kind_KIND_PROCESSOR, Name: "stateful", Enabled: true, RequestedStatus: "running",
		Spec: &messages.Object_Processor{Processor: &messages.Processor{Gitrepo: repository, Module: "stateful", Concurrency: harness.Slots}}}}
	for _, s := range [][2]string{{socketSame, "same"}, {socketOrdered, "same"}, {socketCounter, "Counter.add"}, {socketThreeSteps, "three_steps"}, {socketNap, "nap"}, {socketManySteps, "many_steps"}} {
		// Few ended calls are retained, so that an idle actor is measured without the call that created it.
		socket := &messages.Socket{Processor: "stateful", Queue: "bench", Function: s[1], Ordered: s[0] == socketOrdered, KeepCalls: statefulKept}
		objects = append(objects, &messages.Object{Kind: messages.Kind_KIND_SOCKET, Name: s[0], Enabled: true, Spec: &messages.Object_Socket{Socket: socket}})
	}
	for _, object := range objects {
		if _, err := w.Clients[0].Create(ctx, object); err != nil {
			return err
		}
	}
	return finishes(ctx, w, &messages.RunRequest{Socket: socketThreeSteps}, 0)
}

// finishes runs a call with a number as its argument, and returns an error unless it finishes.
func finishes(ctx context.Context, w *harness.Network, m *messages.RunRequest, argument int) error {
	data := strconv.Itoa(argument)
	m.Data = &data
	call, err := w.Clients[0].Call(ctx, m)
	if err == nil && call.GetState() != "finished" {
		err = fmt.Errorf("call %s is %s: %v", call.GetId(), call.GetState(), call.GetError())
	}
	return err
}

// DurableLoads measures actors and durable functions, each directly after its baseline.
func DurableLoads(ctx context.Context, o harness.Options, dir string, r *report.Report) error {
	if !o.Wants("actors and durable") {
		return nil
	}
	w, err := startStateful(ctx, o, filepath.Join(dir, "durable"))
	if err != nil {
		return err
	}
	defer w.Close()
	// deployStateful omits this socket, because earlier builds reject it.
	ahead := &messages.Socket{Processor: "stateful", Queue: "bench", Function: "Counter.add", RunAhead: true, KeepCalls: statefulKept}
	if _, err := w.Clients[0].Create(ctx, &messages.Object{Kind: messages.Kind_KIND_SOCKET, Name: socketAhead, Enabled: true, Spec: &messages.Object_Socket{Socket: ahead}}); err != nil {
		return err
	}
	type load struct {
		what, socket, workflow string
		ids                    int
	}
	pipeline := fmt.Sprintf(`{"pipeline": [%[1]q, %[1]q, %[1]q]}`, socketSame)
	for _, pair := range [][2]load{
		{{"plain calls", socketSame, "", actorIDs}, {fmt.Sprintf("actor calls over %d IDs", actorIDs), socketCounter, "", actorIDs}},
		{{"ordered calls", socketOrdered, "", 1}, {"actor calls to one ID", socketCounter, "", 1}},
		{{"calls to one actor without run_ahead", socketCounter, "", 1}, {"calls to one actor with run_ahead", socketAhead, "", 1}},
		{{"pipelines of three steps", "", pipeline, 1}, {"durable functions of three calls", socketThreeSteps, "", 1}},
	} {
		var rates [2]float64
		for i, l := range pair {
			call := func(ctx context.Context, _ int) error {
				return finishes(ctx, w, &messages.RunRequest{Socket: l.socket, Workflow: l.workflow}, rand.IntN(l.ids))
			}
			harness.ClosedLoop(ctx, durableInFlight, o.Each/5, 1, call) // warm up
			node, workers, profiled := w.CPUTime(), w.WorkersCPU(), w.Profiles.Take(ctx, l.what, o.Each)
			f := harness.ClosedLoop(ctx, durableInFlight, o.Each, 1, call)
			if err := profiled(); err != nil {
				return err
			}
			f.CPU = float64((w.CPUTime() - node).Microseconds()) / float64(max(f.Done, 1))
			f.Workers = float64((w.WorkersCPU() - workers).Microseconds()) / float64(max(f.Done, 1))
			f.What, rates[i] = l.what, f.PerSec
			r.Add(1, f)
		}
		r.AddRatio(pair[1].what+" / "+pair[0].what, rates[1], rates[0])
	}
	return nil
}

// population is something that a node stores without running it.
type population struct {
	what  string
	count int
	fill  func(ctx context.Context, w *harness.Network, count int) error
}

// AtRest compares the cost of idle actors and suspended calls with that of queued calls. Each
// population gets a new node, and all are measured in the same way.
func AtRest(ctx context.Context, o harness.Options, dir string, r *report.Report) error {
	if !o.Wants("at rest") || o.Actors+o.Sleepers == 0 {
		return nil
	}
	var baseline []report.Resource
	for i, p := range []population{
		{"queued calls", o.Buffered, fillQueued}, {"suspended calls", o.Sleepers, fillSuspended}, {"idle actors", o.Actors, fillActors},
	} {
		if p.count == 0 {
			continue
		}
		first := len(r.Resources)
		if err := measureAtRest(ctx, o, filepath.Join(dir, fmt.Sprintf("at-rest-%d", i)), p, r); err != nil {
			return fmt.Errorf("%d %s: %w", p.count, p.what, err)
		}
		if i == 0 {
			baseline = r.Resources[first:]
			continue
		}
		for j, base := range baseline {
			r.AddRatio(r.Resources[first+j].What+" / queued calls", r.Resources[first+j].Value, base.Value)
		}
	}
	return nil
}

func measureAtRest(ctx context.Context, o harness.Options, dir string, p population, r *report.Report) error {
	w, err := startStateful(ctx, o, dir)
	if err != nil {
		return err
	}
	defer w.Close()
	has := fmt.Sprintf("%d %s", p.count, p.what)
	report.Progress("creating %s", has)
	node, workers, profiled := w.CPUTime(), w.WorkersCPU(), w.Profiles.Take(ctx, p.what, o.Each)
	if err := errors.Join(p.fill(ctx, w, p.count), profiled()); err != nil {
		return err
	}
	each := func(d time.Duration) int64 { return d.Microseconds() / int64(p.count) }
	report.Progress("each took %d us of node CPU and %d us of worker CPU", each(w.CPUTime()-node), each(w.WorkersCPU()-workers))
	if err := settle(ctx, w); err != nil {
		return err
	}
	first := len(r.Resources)
	if err := harness.MeasureIdle(ctx, o, w, r); err != nil {
		return err
	}
	for i := first; i < len(r.Resources); i++ {
		r.Resources[i].What += ", " + has
	}
	before, err := unfinished(ctx, w)
	if err != nil {
		return err
	}
	return harness.MeasureRestarts(ctx, w, has, func(ctx context.Context, w *harness.Network) error {
		after, err := unfinished(ctx, w)
		if err == nil && after != before {
			err = fmt.Errorf("%d calls are unfinished, want %d", after, before)
		}
		return err
	}, r)
}

// settle waits until the nodes have finished the background work that a fill leaves, such as
// compactions. If they stay busy for ten minutes, it returns, and the idle CPU shows the fault.
func settle(ctx context.Context, w *harness.Network) error {
	const interval, limit = 5 * time.Second, 10 * time.Minute
	began, first := time.Now(), w.CPUTime()
	for busy := true; busy && time.Since(began) < limit; {
		before := w.CPUTime()
		if err := harness.Pause(ctx, interval); err != nil {
			return err
		}
		busy = w.CPUTime()-before > interval/50
	}
	report.Progress("settled after %.0f s, with %.1f s of CPU time", time.Since(began).Seconds(), (w.CPUTime() - first).Seconds())
	return nil
}

func unfinished(ctx context.Context, w *harness.Network) (int64, error) {
	list, err := w.Clients[0].ListCalls(ctx, &messages.ListCallsRequest{Unfinished: true, Rows: 1})
	return list.GetTotal(), err
}

// submitNumbers submits the numbers below count in batches, from several callers. Each caller
// passes the ID of its batch's last call to wait, and then submits its next batch.
func submitNumbers(ctx context.Context, w *harness.Network, socket string, count int, wait func(ctx context.Context, last string) error) error {
	const callers, progressEvery = 4, 1 << 18
	all, ctx := errgroup.WithContext(ctx)
	all.SetLimit(callers)
	for from := 0; from < count && ctx.Err() == nil; from += harness.BatchSize {
		if from > 0 && from%progressEvery == 0 {
			report.Progress("submitted %d calls", from)
		}
		all.Go(func() error {
			request := &messages.SubmitBatchRequest{Socket: socket}
			for n := from; n < min(count, from+harness.BatchSize); n++ {
				request.Data = append(request.Data, strconv.Itoa(n))
			}
			batch, err := w.Clients[0].SubmitBatch(ctx, request)
			if err != nil {
				return err
			}
			first, err := messages.ParseCallID(batch.First)
			if err != nil {
				return err
			}
			return wait(ctx, first.At(first.Index()+int(batch.Count)-1).String())
		})
	}
	return all.Wait()
}

func fillQueued(ctx context.Context, w *harness.Network, count int) error {
	if _, err := w.Clients[0].Control(ctx, "stateful", "pause"); err != nil {
		return err
	}
	return submitNumbers(ctx, w, socketSame, count, func(context.Context, string) error { return nil })
}

func fillActors(ctx context.Context, w *harness.Network, count int) error {
	err := submitNumbers(ctx, w, socketCounter, count, func(ctx context.Context, last string) error {
		call, err := w.Clients[0].Result(ctx, last, time.Hour)
		if err == nil && call.GetResult() != "1" {
			err = fmt.Errorf("call %s returned %q with %v, want 1", last, call.GetResult(), call.GetError())
		}
		return err
	})
	if err != nil {
		return err
	}
	return awaitCount(ctx, "actors have state", count, func() (int64, error) {
		list, err := w.Clients[0].ListActors(ctx, &messages.ListActorsRequest{Class: "stateful.Counter", Rows: 1})
		return list.GetTotal(), err
	})
}

// awaitCount waits until counted returns want. The last call of a batch can overtake the others.
func awaitCount(ctx context.Context, what string, want int, counted func() (int64, error)) error {
	for deadline := time.Now().Add(harness.StartLimit); ; {
		n, err := counted()
		switch {
		case err != nil || n == int64(want):
			return err
		case time.Now().After(deadline):
			return fmt.Errorf("%d %s, want %d", n, what, want)
		}
		if err := harness.Pause(ctx, pollEvery); err != nil {
			return err
		}
	}
}

func fillSuspended(ctx context.Context, w *harness.Network, count int) error {
	return submitNumbers(ctx, w, socketNap, count, func(ctx context.Context, last string) error {
		for {
			call, err := w.Clients[0].GetCall(ctx, last, false)
			switch {
			case err != nil:
				return err
			case call.Stalled != "" || call.Finished != 0:
				return fmt.Errorf("call %s did not suspend: %s %v", last, call.Stalled, call.Error)
			case call.Held == messages.Hold_HOLD_SUSPENDED.Word():
				return nil
			}
			if err := harness.Pause(ctx, pollEvery); err != nil {
				return err
			}
		}
	})
}
