package yardstick

import (
	"context"
	"fmt"
	"log/slog"
	"path/filepath"
	"time"

	"github.com/elasticcode/flow/cmd/bench/harness"
	"github.com/elasticcode/flow/cmd/bench/report"
	"github.com/elasticcode/flow/internal/worker"
	"github.com/elasticcode/flow/messages"
)

// barePipe sends calls to one Python worker, without log, lease or network.
func barePipe(ctx context.Context, o harness.Options, dir string, r *report.Report) error {
	launcher, err := worker.New(worker.Config{Watchdog: []string{filepath.Join(o.Bin, "node"), worker.WatchdogCommand}, Dir: filepath.Join(dir, "workers"),
		Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		return err
	}
	defer launcher.Close()
	for _, inFlight := range harness.InFlights[:2] {
		f, err := pipeLoad(ctx, launcher, inFlight, o.Each)
		if err != nil {
			return err
		}
		f.What = "pipe: one Python worker, bare"
		r.Add(0, f)
	}
	return nil
}

// environment is the examples as they lie in this repository.
func environment() (messages.Environment, error) {
	python, err := harness.PythonPath()
	if err != nil {
		return messages.Environment{}, err
	}
	dir, err := filepath.Abs(harness.Examples)
	return messages.Environment{Interpreter: python, Dir: dir, Module: harness.Module, Paths: []string{dir}}, err
}

// pipeLoad keeps a worker of its own busy.
func pipeLoad(ctx context.Context, launcher *worker.Launcher, inFlight int, d time.Duration) (report.Figure, error) {
	env, err := environment()
	if err != nil {
		return report.Figure{}, err
	}
	done := make(chan struct{})
	defer close(done)
	events := make(chan worker.Event, 2*inFlight+16)
	process, err := launcher.Start(ctx, env, func(some ...worker.Event) {
		for _, e := range some {
			select {
			case events <- e:
			case <-done: // the worker is being ended
			}
		}
	})
	if err != nil {
		return report.Figure{}, err
	}
	defer process.Kill()
	p := pipe{process: process}
	for {
		select {
		case <-ctx.Done():
			return report.Figure{}, ctx.Err()
		case e := <-events:
			if err := p.hear(e, inFlight, d); err != nil {
				return report.Figure{}, err
			}
			if p.loop != nil && len(p.since) == 0 {
				return p.loop.Figure(inFlight, 1), nil
			}
		}
	}
}

// pipe is a closed loop over a worker, which answers in order.
type pipe struct {
	process *worker.Process
	loop    *harness.Loop // nil until the worker is ready
	since   []time.Time   // when what is in flight was sent, oldest first
}

func (p *pipe) hear(e worker.Event, inFlight int, d time.Duration) error {
	switch e := e.(type) {
	case worker.Exited:
		return fmt.Errorf("worker exited: %s %s", e.Reason, e.Tail)
	case worker.Ready:
		p.loop = harness.NewLoop(d)
		for range inFlight {
			if err := p.send(); err != nil {
				return err
			}
		}
	case *worker.Done:
		p.loop.Record(p.since[0], went(e))
		p.since = append(p.since[:0], p.since[1:]...)
		if !p.loop.Over() {
			return p.send()
		}
	}
	return nil
}

func (p *pipe) send() error {
	p.since = append(p.since, time.Now())
	return p.process.Send(worker.Work{Call: messages.NewCallID("bench", 1, 0), Attempt: 1, Function: harness.Function, Socket: harness.SocketPython,
		Arguments: &messages.Arguments{Positional: [][]byte{[]byte(harness.Payload)}}})
}

// went is the error of a call that the worker did not end well.
func went(e *worker.Done) error {
	if e.Outcome == messages.Outcome_OK {
		return nil
	}
	return fmt.Errorf("worker responded with %s: %s", e.Outcome, e.Failure.GetMessage())
}
