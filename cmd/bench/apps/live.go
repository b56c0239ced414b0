package apps

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"syscall"
	"time"

	"github.com/coder/websocket"

	"github.com/elasticcode/flow/cmd/bench/harness"
	"github.com/elasticcode/flow/cmd/bench/report"
	"github.com/elasticcode/flow/sim/chaos"
)

const (
	sharingPages = 10_000
	watchedRooms = 10_000
	roomsOfPage  = 100
	privatePages = 1_000
	visitors     = 100
	liveChanges  = 20
	movePause    = 200 * time.Millisecond // so long that no presence value is skipped
	spareFiles   = 2_000
	liveLimit    = 20 * time.Minute // for one measurement
)

// A liveMeasure gets a new server, so that no other one affects its memory.
type liveMeasure struct {
	name, unit string
	measure    func(context.Context, harness.Options, *pushSystem) (float64, error)
	// baseline runs on a node. If it is nil, the baseline is the same measurement of centrifuge.
	baseline func(context.Context, harness.Options, *pushSystem) (float64, error)
	against  string
}

var liveMeasures = []liveMeasure{
	{"memory of a WebSocket", "KiB", memoryOfPage, nil, "centrifuge"},
	{"CPU of a delivery", "µs", cpuOfDelivery, nil, "centrifuge"},
	{"CPU of a presence value", "µs", cpuOfPresence, nil, "centrifuge"},
	{"idle CPU, a page for each actor", "ms a second", idleCPU(1), nil, "centrifuge"},
	{"idle CPU, a page for 100 actors", "ms a second", idleCPU(roomsOfPage), nil, "centrifuge"},
	{"runs of a shared view", "for each change", runsFor(sharingPages), runsFor(1), "one subscriber"},
	{"p99 beside private views", "ms", writerBeside(privatePages), writerBeside(0), "no views"},
}

// LiveActors compares subscriptions and presence with centrifuge. It runs only on request.
func LiveActors(ctx context.Context, o harness.Options, dir string, r *report.Report) error {
	for i, m := range liveMeasures {
		if !o.Requests("live actors: " + m.name) {
			continue
		}
		startBaseline, baseline := startLiveNode, m.baseline
		if baseline == nil {
			startBaseline, baseline = startCentrifuge, m.measure
		}
		own, err := measureOn(ctx, o, filepath.Join(dir, fmt.Sprint("live-", i)), startLiveNode, m.measure)
		if err != nil {
			return fmt.Errorf("measure %s: %w", m.name, err)
		}
		other, err := measureOn(ctx, o, filepath.Join(dir, fmt.Sprint("live-base-", i)), startBaseline, baseline)
		if err != nil {
			return fmt.Errorf("measure %s with %s: %w", m.name, m.against, err)
		}
		r.AddResource(1, m.name, own, m.unit)
		r.AddRatio(m.name+" / "+m.against, own, other)
	}
	return nil
}

func measureOn(ctx context.Context, o harness.Options, dir string, start func(context.Context, harness.Options, string) (*pushSystem, error),
	measure func(context.Context, harness.Options, *pushSystem) (float64, error)) (float64, error) {
	ctx, cancel := context.WithTimeout(ctx, liveLimit)
	defer cancel()
	s, err := start(ctx, o, dir)
	if err != nil {
		return 0, err
	}
	defer s.close()
	return measure(ctx, o, s)
}

// withinLimits reduces a number of pages to -pages, and to what one process can open.
func withinLimits(o harness.Options, pages int) int {
	var limit syscall.Rlimit
	if pages = min(pages, o.Pages); syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit) != nil || limit.Cur >= uint64(pages+spareFiles) {
		return pages
	}
	return max(1, min(pages, int(limit.Cur)-spareFiles))
}

func memoryOfPage(ctx context.Context, o harness.Options, s *pushSystem) (float64, error) {
	before, err := harness.ResidentMemory(s.pid)
	if err != nil {
		return 0, err
	}
	a, err := s.gather(ctx, withinLimits(o, o.Pages), sharedView, inRoom("lobby"))
	if err != nil {
		return 0, err
	}
	paused := harness.Pause(ctx, o.Each)
	after, err := harness.ResidentMemory(s.pid)
	return (after - before) * 1024 / float64(len(a.pages)), errors.Join(paused, err, a.leave())
}

// cpuDuring returns the CPU time of the server, without that of its workers.
func (s *pushSystem) cpuDuring(load func() error) (time.Duration, error) {
	profiled := s.profile()
	before, errBefore := harness.CPUTime(s.pid)
	err := load()
	after, errAfter := harness.CPUTime(s.pid)
	return after - before, errors.Join(errBefore, err, errAfter, profiled())
}

// broadcast changes a room repeatedly, each time after all its pages have the previous result.
func (s *pushSystem) broadcast(ctx context.Context, pages int) (_ *audience, cpu time.Duration, _ error) {
	if err := s.change(ctx, "lobby"); err != nil { // the view of an actor without state also runs for new subscribers
		return nil, 0, err
	}
	a, err := s.gather(ctx, pages, sharedView, inRoom("lobby"))
	if err != nil {
		return nil, 0, err
	}
	cpu, err = s.cpuDuring(func() (err error) {
		for i := 1; i <= liveChanges && err == nil; i++ {
			if err = s.change(ctx, "lobby"); err == nil {
				err = chaos.Until(ctx, "the deliveries", func() bool { return a.deliveries.Load() >= int64(i*len(a.pages)) })
			}
		}
		return err
	})
	return a, cpu, errors.Join(err, a.leave())
}

func cpuOfDelivery(ctx context.Context, o harness.Options, s *pushSystem) (float64, error) {
	a, cpu, err := s.broadcast(ctx, withinLimits(o, sharingPages))
	if err != nil {
		return 0, err
	}
	return float64(cpu.Microseconds()) / float64(a.deliveries.Load()), nil
}

func runsFor(pages int) func(context.Context, harness.Options, *pushSystem) (float64, error) {
	return func(ctx context.Context, o harness.Options, s *pushSystem) (runs float64, _ error) {
		a, _, err := s.broadcast(ctx, withinLimits(o, pages))
		if err != nil {
			return 0, err
		}
		for range a.runs.Range {
			runs++
		}
		return runs / liveChanges, nil
	}
}

// cpuOfPresence returns the time to bring one value to one visitor.
func cpuOfPresence(ctx context.Context, _ harness.Options, s *pushSystem) (float64, error) {
	a, err := s.gather(ctx, visitors, presence, inRoom("lobby"))
	if err != nil {
		return 0, err
	}
	cpu, err := s.cpuDuring(func() (err error) {
		for x := 0; x < liveChanges && err == nil; x++ {
			for _, page := range a.pages {
				err = errors.Join(err, page.Write(ctx, websocket.MessageText, []byte(s.move("lobby", x))))
			}
			err = errors.Join(err, harness.Pause(ctx, movePause))
		}
		return err
	})
	return float64(cpu.Microseconds()) / (liveChanges * visitors * visitors), errors.Join(err, a.leave())
}

// idleCPU watches rooms that do not change. Each page has the given number of them.
func idleCPU(each int) func(context.Context, harness.Options, *pushSystem) (float64, error) {
	return func(ctx context.Context, o harness.Options, s *pushSystem) (float64, error) {
		idle := 10 * o.Each // by default, two of centrifuge's intervals between pings
		a, err := s.gather(ctx, max(1, withinLimits(o, watchedRooms)/each), sharedView, func(page int) (rooms []string) {
			for i := range each {
				rooms = append(rooms, fmt.Sprint("room", page*each+i))
			}
			return rooms
		})
		if err != nil {
			return 0, err
		}
		cpu, err := s.cpuDuring(func() error { return harness.Pause(ctx, idle) })
		return cpu.Seconds() * 1000 / idle.Seconds(), errors.Join(err, a.leave())
	}
}

func writerBeside(pages int) func(context.Context, harness.Options, *pushSystem) (float64, error) {
	return func(ctx context.Context, o harness.Options, s *pushSystem) (float64, error) {
		change := func(ctx context.Context, _ int) error { return s.change(ctx, "lobby") }
		if err := change(ctx, 0); err != nil { // it waits for a worker
			return 0, err
		}
		a, err := s.gather(ctx, withinLimits(o, pages), privateView, inRoom("lobby"))
		if err != nil {
			return 0, err
		}
		profiled := s.profile()
		f := harness.ClosedLoop(ctx, 1, o.Each, 1, change)
		if f.Failed > 0 {
			err = errors.New(f.Error)
		}
		return f.P99, errors.Join(err, profiled(), a.leave())
	}
}
