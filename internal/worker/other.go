//go:build !unix

package worker

import (
	"context"
	"time"

	"github.com/elasticcode/flow/messages"
)

// Process is a worker. Only Unix systems run workers.
type Process struct{}

func (l *Launcher) start(_ context.Context, env messages.Environment, _ *debugLink, _ func(...Event)) (*Process, error) {
	return nil, messages.Errorf(messages.Unavailable, "start worker", env.Module, "workers run on Linux only").
		WithHint("run nodes that execute functions on Linux; this node can join with --cpus 0")
}

func (p *Process) PID() int                                { return 0 }
func (p *Process) Dir() string                             { return "" }
func (p *Process) Used() (memory int64, cpu time.Duration) { return 0, 0 }
func (p *Process) Ended() <-chan struct{}                  { return nil }
func (p *Process) Send(...Work) error {
	return messages.Errorf(messages.Unavailable, "send call", "", "the worker has exited")
}
func (p *Process) Terminate(time.Duration)          {}
func (p *Process) Fence(time.Time)                  {}
func (p *Process) announceShutdown(time.Time)       {}
func (p *Process) Kill()                            {}
func (p *Process) leave()                           {}
func (p *Process) shutDown()                        {}
func (p *Process) Recall() int                      { return 0 }
func (p *Process) Resume()                          {}
func (p *Process) Appended(messages.CallID, uint32) {}
func (p *Process) Printed(*messages.PrintedQuery) *messages.PrintedAnswer {
	return &messages.PrintedAnswer{}
}

type loops struct{}

// InProcess exists only on Unix systems.
type InProcess struct{}

// Shared returns no processes.
func (*InProcess) Shared(string) []SharedProcess { return nil }

// Shares says that nothing runs side by side here.
func Shares(messages.Environment) bool { return false }

// Shared returns no processes.
func (l *Launcher) Shared(string) []SharedProcess { return nil }

// Join is never called.
func (l *Launcher) Join(env messages.Environment, events func(...Event)) (*Process, error) {
	return l.Start(context.Background(), env, events)
}
