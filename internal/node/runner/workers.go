package runner

import (
	"context"
	"log/slog"
	"slices"
	"sync/atomic"
	"time"

	"github.com/elasticcode/flow/actors/agent"
	"github.com/elasticcode/flow/internal/worker"
	"github.com/elasticcode/flow/internal/worker/contract"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/setting"
)

// process is a worker as package worker has it.
type process = contract.Worker

// startWorker starts a worker as package worker does.
type startWorker func(ctx context.Context, env messages.Environment, events func(...worker.Event)) (process, error)

// Workers gives the actors what a launcher starts. It adds secrets, masks them in events, and parses manifests.
type Workers struct {
	start  startWorker
	logger *slog.Logger
	Alive  *atomic.Int64 // processes that were started and have not ended
	// Variables gives the values of a processor's secrets, by the variables that functions find them in.
	Variables func(ctx context.Context, secrets []string) (map[string]string, error)
	// AnnounceShutdown tells functions when the node will interrupt them.
	AnnounceShutdown func(deadline time.Time)
	// Token gives what a processor's functions show to the API, until end is called. nil: they need nothing.
	Token func(processor, shared string) (token string, end func())
	// templates is nil in a simulation.
	templates *worker.Launcher
	// ownProgram is set on an external node with a Go program.
	ownProgram bool
	// inProcess is set if the node is a library.
	inProcess *worker.InProcess
	// named has the node's variables that --worker-env lists by their full names, as VARIABLE=VALUE.
	named []string

	pools *equipments
}

// Shared implements agent.SharingWorkers.
func (w Workers) Shared(processor string) []agent.SharedProcess {
	switch {
	case w.templates != nil:
		return w.templates.Shared(processor)
	case w.inProcess != nil:
		return w.inProcess.Shared(processor)
	}
	return nil
}

// equip gives a worker that is about to start its secrets and its token. end takes the token back.
func (w Workers) equip(ctx context.Context, env *messages.Environment) (end func(), err error) {
	w.addNamed(env)
	if w.Variables == nil || w.inProcess != nil { // handlers in this process have its variables
		return func() {}, nil
	}
	if env.Variables, err = w.Variables(ctx, env.Secrets); err != nil {
		return nil, err
	}
	if env.Files, err = w.Variables(ctx, env.SecretFiles); err != nil || w.Token == nil {
		return func() {}, err
	}
	shared := ""
	if env.Sharing != nil && w.ownProgram {
		shared = env.Commit // its one process can outlast a change of the settings
	} else if w.forks(*env) {
		shared = env.Code // the import may have read the token
	} else if env.Sharing != nil {
		shared = env.Sharing.Code
	}
	env.Variables["FLOW_TOKEN"], end = w.Token(env.Processor, shared)
	env.Closed = true
	return end, nil
}

// addNamed gives a worker the variables that --worker-env names. The processor's own values win.
func (w Workers) addNamed(env *messages.Environment) {
	if env.EarlySecrets && env.Container == nil {
		env.Env = slices.Concat(w.named, env.Env)
	}
}

func newWorkers(start startWorker) Workers {
	return Workers{start: start, logger: slog.New(slog.DiscardHandler), Alive: new(atomic.Int64), AnnounceShutdown: func(time.Time) {},
		pools: &equipments{byCode: map[string]*equipment{}}}
}

func (w Workers) Start(ctx context.Context, env messages.Environment, events func(...agent.Event)) (agent.Worker, error) {
	masked, end, err := w.equipShared(ctx, &env)
	if err != nil {
		return nil, err
	}
	env.LogMarks = true
	processes := int64(1)
	if env.Sharing != nil && env.Sharing.Processes > 0 { // the agent counts those
		processes = 0
	}
	module, described := env.Module, &env
	if env.SkipManifest {
		described = nil // so that thousands of lanes do not each keep a copy
	}
	w.Alive.Add(processes)
	p, err := w.start(ctx, env, func(some ...worker.Event) {
		all := make([]agent.Event, 0, len(some))
		for _, e := range some {
			e = masked.event(e)
			if shared, ok := e.(worker.SharedOutput); ok {
				w.logger.Info("output of concurrent calls", "module", module, "output", string(shared.Text))
				continue
			}
			if stray, ok := e.(worker.Stray); ok {
				w.logger.Warn("uncaught error outside of a running call", "module", module, "call", stray.Call, "error", stray.Error)
				continue
			}
			if warning, ok := e.(worker.Warning); ok {
				w.logger.Warn("warning about a function's code", "module", module, "warning", warning.Text)
			}
			if _, ok := e.(worker.Ready); ok && described == nil {
				all = append(all, agent.Ready{})
				continue
			}
			if ready, ok := e.(worker.Ready); ok && described.DescribeClasses {
				all = append(all, agent.Ready{Parsed: readClasses(ready.Manifest)})
				continue
			}
			if ready, ok := e.(worker.Ready); ok && described.App == "" && described.Manifest != "" {
				manifest, err := readModuleManifest(described, ready.Manifest, masked)
				all = append(all, readyEvent(described, manifest, err))
				continue
			}
			if ready, ok := e.(worker.Ready); ok && ready.Manifest != "" {
				manifest, err := w.readFirstFrame(ready.Manifest, masked)
				all = append(all, readyEvent(described, manifest, err))
				continue
			}
			all = append(all, e)
			if _, ended := e.(worker.Exited); ended {
				w.Alive.Add(-processes)
				end()
			}
		}
		if len(all) > 0 {
			events(all...)
		}
	})
	if err != nil {
		w.Alive.Add(-processes)
		end()
		return nil, err
	}
	return workerProcess{p, masked}, nil
}

// readyEvent returns the event for a worker's manifest.
func readyEvent(env *messages.Environment, m *messages.Manifest, err error) agent.Ready {
	if err == nil && !env.Strict && setting.UsesTopics(m.Functions) { // the model would ignore them
		err = messages.Errorf(messages.Invalid, "deploy", "", "topics need feature level %d, but this code was deployed below that level", messages.Level080).
			WithHint("run `flowcli upgrade finish`, and then deploy a new commit")
	}
	if err != nil {
		return agent.Ready{Err: err}
	}
	return agent.Ready{Parsed: m}
}

// readFirstFrame returns the manifest that an app's worker has reported.
func (w Workers) readFirstFrame(text string, masked *mask) (_ *messages.Manifest, err error) {
	if w.ownProgram {
		if text, err = worker.CheckSDK(text); err != nil {
			return nil, err
		}
	}
	return readManifest(text, masked)
}

type workerProcess struct {
	process
	masked *mask
}

func (p workerProcess) Printed(q *messages.PrintedQuery) *messages.PrintedAnswer {
	return p.masked.printed(p.process.Printed(q))
}
