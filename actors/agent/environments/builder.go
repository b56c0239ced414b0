package environments

import (
	"cmp"
	"context"
	"errors"
	"iter"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/elasticcode/flow/actors"
	"github.com/elasticcode/flow/actors/agent/transfer"
	"github.com/elasticcode/flow/actors/agent/workerpool"
	"github.com/elasticcode/flow/internal/worker/contract"
	"github.com/elasticcode/flow/messages"
)

// Source makes processors' code ready to run. It is called from up to
// maxBuilds goroutines at once, and answers quickly when the environment is
// there, whatever else it is building.
type Source interface {
	// Prepare needs the processor's resolved_commit. progress is told, in a
	// line, what goes on. The error ends with the last lines of a failed build.
	Prepare(ctx context.Context, p *messages.Processor, progress func(string)) (messages.Environment, error)
	// Retire removes what was not used for long, and is not in use.
	Retire(ctx context.Context, inUse []messages.Environment) error
}

const (
	// maxBuilds is how many environments a node prepares at once. Most are there
	// already, or made in a second; Environments itself bounds what takes long.
	maxBuilds = 16
	// A build that failed is tried again: what was amiss may be over, as a disk that was
	// full, a host that could not be reached, a process that the system ended.
	// The pause doubles from one failure to the next.
	firstRebuild = 5 * time.Second
	maxRebuild   = 5 * time.Minute
	// progressDelay is the period in which lines of progress cause only one message.
	progressDelay = 50 * time.Millisecond
)

// Environment is one that is prepared, or is about to be.
type Environment struct {
	Key         workerpool.CodeKey
	Processor   *messages.Processor
	own         bool                   // for a deployment of this node; otherwise in case one comes
	tried       bool                   // a worker must have started with it
	Warm        *workerpool.Prestarted // the worker of its trial; nil: there is none
	Manifest    *messages.Manifest     // of an app, from that worker
	Classes     *messages.Manifest     // of a module without a manifest, from any worker; it has only schemas
	unforked    string                 // why that worker was not forked
	startFailed bool                   // a worker could not start, and no build has succeeded or failed since
	building    bool
	Ready       bool
	Failed      int    // times; it counts as failed until a build works
	Message     string // why it failed the last time
	EngineDown  bool   // that failure was an outage of the container engine, so the build is retried soon
	Result      messages.Environment
	Progress    atomic.Pointer[string]
	cancel      context.CancelFunc
	notAgain    func() // disarms the next try; nil: none is due

	runnerWarnings []string // from its workers, in the order of arrival
}

// Config has the dependencies of a Builder.
type Config struct {
	System       *actors.System
	Agent        *actor.PID // receives the builder's messages
	Environments Source
	Workers      workerpool.Workers
	Templates    Templates // nil if no worker is ever forked
	// OnLoad is called when an external node starts to load its app. The function that it returns
	// receives the result.
	OnLoad func() (ended func(error))
	// Sharing returns how the worker that runs most of a processor's calls would share processes, and
	// whether those calls run on wide slots.
	Sharing func(id string, p *messages.Processor, env messages.Environment) (sharing *messages.Sharing, wide bool)
}

// Builder prepares environments, those of this node's deployments first. It
// belongs to the agent's actor.
type Builder struct {
	config   Config
	known    map[workerpool.CodeKey]*Environment
	queue    []*Environment // Invariant: known, not building, and due
	building int
}

// What a builder tells its agent.
type (
	// Prepared is the result of a build, for Finish.
	Prepared struct {
		builder     *Builder
		environment *Environment
		result      messages.Environment
		tried       *workerpool.Prestarted // the worker that has started with it; nil: none has
		unforked    string                 // why that worker was not forked
		err         error
	}
	// Rebuild makes a failed build due, for Again.
	Rebuild struct {
		builder     *Builder
		environment *Environment
	}
	// Progressed reports that a build has a new line of progress.
	Progressed struct{}
)

// NewBuilder returns a builder without environments.
func NewBuilder(config Config) *Builder {
	return &Builder{config: config, known: map[workerpool.CodeKey]*Environment{}}
}

// Get returns a wanted environment, or nil.
func (b *Builder) Get(key workerpool.CodeKey) *Environment { return b.known[key] }

// All returns the wanted environments, in no order.
func (b *Builder) All() iter.Seq[*Environment] { return maps.Values(b.known) }

// want asks for an environment.
func (b *Builder) want(o *messages.Object, own bool) *Environment {
	key := workerpool.KeyOf(o)
	e, ok := b.known[key]
	if !ok {
		e = &Environment{Key: key, Processor: o.GetProcessor()}
		b.known[key] = e
		b.queue = append(b.queue, e)
	}
	e.own = e.own || own
	return e
}

// WantServing asks for the code that serves. If its trial failed here but passed on another node, the
// build is retried from now on.
func (b *Builder) WantServing(o *messages.Object, own bool) *Environment {
	e := b.want(o, own)
	if e.tried && e.Failed > 0 && !e.building && e.notAgain == nil && !slices.Contains(b.queue, e) {
		e.tried = false
		e.notAgain = b.config.System.TellAfter(rebuildPause(e.Failed), b.config.Agent, &Rebuild{b, e})
	}
	return e
}

// WantTried asks for an environment with which a worker has been seen to start.
func (b *Builder) WantTried(o *messages.Object) *Environment {
	e := b.want(o, true)
	if !e.building && !e.Ready {
		e.tried = true
	}
	return e
}

// Look lets an environment with which no worker starts be prepared again: its
// Python may have been replaced since. If all is there, that changes nothing.
func (b *Builder) Look(key workerpool.CodeKey) {
	if e := b.known[key]; e != nil && e.Ready && !e.isExternal() && !e.building && !slices.Contains(b.queue, e) {
		e.startFailed = true
		b.queue = append(b.queue, e)
		b.Start()
	}
}

// Keep forgets all environments but these.
func (b *Builder) Keep(wanted map[workerpool.CodeKey]bool) {
	for key, e := range b.known {
		if !wanted[key] {
			delete(b.known, key)
			if e.cancel != nil {
				e.cancel()
			}
			if e.notAgain != nil {
				e.notAgain()
			}
		}
	}
	kept := b.queue[:0]
	for _, e := range b.queue {
		if wanted[e.Key] {
			kept = append(kept, e)
		}
	}
	b.queue = kept
}

// Start begins what may be built now. One for standby is built only while no
// other is.
func (b *Builder) Start() {
	for _, own := range []bool{true, false} {
		limit := maxBuilds
		if !own {
			limit = 1
		}
		for i := 0; i < len(b.queue) && b.building < limit; {
			if e := b.queue[i]; e.own == own {
				b.queue = append(b.queue[:i], b.queue[i+1:]...)
				b.build(e)
				continue
			}
			i++
		}
	}
}

func (b *Builder) build(e *Environment) {
	if e.cancel != nil {
		e.cancel() // the worker of an earlier trial
	}
	ctx, cancel := context.WithCancel(context.Background())
	e.cancel, e.building = cancel, true
	b.building++
	told := new(atomic.Bool) // a progress message is under way already
	progress := func(line string) {
		e.Progress.Store(&line)
		if told.CompareAndSwap(false, true) {
			b.config.System.After(progressDelay, func() {
				told.Store(false)
				b.config.System.Tell(b.config.Agent, &Progressed{})
			})
		}
	}
	tried := e.tried || e.Processor.HasManifest() // only a worker can list an app's tasks
	standby := !e.own
	preparing := withStartFailed(WithProcessor(ctx, e.Key.Processor), e.startFailed)
	b.config.System.Go(func() {
		result, err := b.config.Environments.Prepare(preparing, e.Processor, progress)
		result.Processor, result.Resources = e.Key.Processor, workerpool.ResourceRequest(e.Key, e.Processor)
		if result.Code = e.Key.Code(); err == nil {
			b.retain(ctx, result)
		}
		var worker *workerpool.Prestarted
		keep := false
		if err == nil && e.isExternal() {
			progress("loading the app")
			worker, keep, err = b.load(ctx, e, result)
		} else if err == nil && (tried || result.Concurrency > 0) { // with the setting, no slot shows that the code starts
			progress("starting a test worker")
			env := result
			if sharing, wide := b.config.Sharing(e.Key.Processor, e.Processor, env); wide {
				env.Sharing = sharing
			}
			if standby {
				env = WithoutDebugger(env)
			}
			if worker, err = workerpool.Try(ctx, b.config.Workers, env); err != nil && env.Container != nil {
				err = b.blameOutage(preparing, e, err)
			}
		}
		unforked := ""
		if worker != nil { // here, since an agent that ends never hears of it
			context.AfterFunc(ctx, worker.Drop)
			if unforked = b.unforked(result); !keep {
				b.config.System.After(workerpool.TrialStays, worker.Drop)
			}
		} else {
			cancel()
		}
		b.config.System.Tell(b.config.Agent, &Prepared{b, e, result, worker, unforked, err})
	})
}

// blameOutage returns the outage of the container engine if there is one, and otherwise a trial's own error.
func (b *Builder) blameOutage(ctx context.Context, e *Environment, trial error) error {
	if _, err := b.config.Environments.Prepare(ctx, e.Processor, func(string) {}); errors.Is(err, contract.ErrEngineDown) {
		return err
	}
	return trial
}

// Finish takes note of a build's end.
func (b *Builder) Finish(m *Prepared) {
	if m.builder != b {
		return // of an agent that has panicked since
	}
	e := m.environment
	b.building--
	e.building = false
	if m.err != nil && m.result.CheckoutChanged && !e.startFailed && b.known[e.Key] == e { // the trial failed
		e.startFailed = true
		b.queue = append(b.queue, e)
		return
	}
	wasDown := e.EngineDown
	e.startFailed, e.EngineDown = false, errors.Is(m.err, contract.ErrEngineDown)
	if m.err == nil {
		e.Ready, e.Failed, e.Result, e.Warm = true, 0, m.result, m.tried
		e.unforked = m.unforked
		if m.tried != nil && m.tried.Loaded.Parsed != nil {
			e.Manifest = m.tried.Loaded.Parsed
			e.Manifest.Revision = e.Processor.AppRevision()
			functions := slices.Concat(e.Manifest.Functions, e.Manifest.Undeclared.GetFunctions())
			for _, f := range functions {
				// A Go program has no table, so its manifest declares the concurrency.
				e.Result.Concurrency = cmp.Or(e.Result.Concurrency, int(f.NodeConcurrency))
				f.Edition, f.NodeConcurrency = e.Result.Edition, int32(e.Result.Concurrency)
			}
			if e.Result.Language == messages.Python {
				e.Result.Functions = transfer.WithLazyParameters(functions)
				e.Result.FixedHashes = e.Result.FixedHashes && slices.ContainsFunc(functions, isDurable)
			}
		}
		return
	}
	e.Ready = false
	e.Message = m.err.Error()
	if e.EngineDown {
		b.awaitEngine(e, wasDown)
		return
	}
	e.Failed++
	// Code that is to take another's place has failed when its build has: whoever
	// asked for that was told so, and is not to be surprised later.
	if b.known[e.Key] == e && !e.tried {
		e.notAgain = b.config.System.TellAfter(rebuildPause(e.Failed), b.config.Agent, &Rebuild{b, e})
	}
}

// awaitEngine retries a build at a constant interval, even a trial, because an outage says nothing about the code.
func (b *Builder) awaitEngine(e *Environment, logged bool) {
	e.Failed = max(e.Failed, 1)
	if b.known[e.Key] != e {
		return
	}
	if !logged {
		b.config.System.Log.Warn("waiting for the container engine", "processor", e.Key.Processor, "error", e.Message)
	}
	e.notAgain = b.config.System.TellAfter(firstRebuild, b.config.Agent, &Rebuild{b, e})
}

func isDurable(f *messages.Function) bool { return f.Kind.Durable() }

// rebuildPause is how long a build that has failed so many times in a row rests.
func rebuildPause(failed int) time.Duration {
	return min(firstRebuild<<min(failed-1, 16), maxRebuild)
}

// Again lets a build that failed be tried once more.
func (b *Builder) Again(m *Rebuild) {
	if e := m.environment; m.builder == b && b.known[e.Key] == e {
		e.notAgain = nil
		b.queue = append(b.queue, e)
	}
}

// Stop ends all builds.
func (b *Builder) Stop() { b.Keep(nil) }

// WithoutDebugger returns the environment of a worker that must leave the debugger's port to another.
func WithoutDebugger(env messages.Environment) messages.Environment {
	if env.Debug != nil {
		env.Debug = &messages.DebugSession{Socket: env.Debug.Socket}
	}
	return env
}
