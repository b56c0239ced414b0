package twin

import (
	"cmp"
	"context"
	"math/rand/v2"
	"sync"
	"time"

	"google.golang.org/protobuf/encoding/protojson"

	"github.com/elasticcode/flow/internal/state/commitlevel"
	"github.com/elasticcode/flow/internal/worker"
	"github.com/elasticcode/flow/internal/worker/protocol"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/sim/standin"
)

// Source knows the flow's functions in every module, whatever the repository.
type Source struct{ Flow *Flow }

// Commit is what every reference stands for.
const Commit = "5100000000000000000000000000000000000051"

func (s Source) Inspect(_ context.Context, p *messages.Processor) (string, []*messages.Function, error) {
	commit := cmp.Or(p.GetCommit(), Commit)
	if _, isApp := standin.FindApp(p.GetModule()); isApp {
		return commit, nil, nil // only its workers know its functions
	}
	if p.GetModule() == standin.Module {
		functions := statefulFlow().signatures()
		if s.Flow.Indexes {
			declareIndexes(functions, commit)
		}
		if s.Flow.Limits || s.Flow.Costs {
			declareLimit(functions[0], s.Flow.Costs)
		}
		return commit, functions, nil
	}
	return commit, s.Flow.signatures(), nil
}

// Build takes this long.
const buildTime = 100 * time.Millisecond

func (s Source) Prepare(ctx context.Context, p *messages.Processor, _ func(string)) (messages.Environment, error) {
	select {
	case <-time.After(buildTime):
	case <-ctx.Done():
		return messages.Environment{}, ctx.Err()
	}
	return messages.Environment{Interpreter: "/simulated", Dir: "/simulated", Module: p.GetModule(), Commit: p.GetResolvedCommit(), Concurrency: s.Flow.Concurrency,
		Strict: commitlevel.IsStrict(p)}, nil
}

// Workers runs the flow's functions without a process, at the other end of the
// pipe that a worker process has.
type Workers struct {
	Flow *Flow
	Note func(line string) // told when a call begins, and how it was done
	Vice func() uint64     // how workers go wrong now, packed
	// Until is when the faults end. It has a monotonic reading, so a wrong clock does not affect it.
	Until time.Time
}

// Start starts a worker; nothing can go wrong with that.
func (n Workers) Start(_ context.Context, env messages.Environment, events func(...worker.Event)) (*Worker, error) {
	requests, answers := newBuffer(), newBuffer()
	w := &Worker{Pipe: protocol.NewPipe(requests), requests: requests, killed: make(chan struct{})}
	c := &child{flow: n.Flow, commit: env.Commit, note: n.Note, vice: n.Vice, until: n.Until, begins: w.Begins, requests: requests, answers: answers, killed: w.killed, told: make(chan struct{})}
	if env.Module == standin.Module {
		c.flow, c.runner, c.reportsCosts = statefulFlow(), newRunner(), n.Flow.Costs
	} else if app, ok := standin.FindApp(env.Module); ok {
		c.runner = newRunner()
		c.load(app)
	}
	if messages.IsVersion(env.Commit) {
		c.manifest, _ = protojson.Marshal(&messages.Manifest{Functions: c.flow.signatures()}) // the names are valid text
	}
	w.child, c.openInput = c, w.OpenInput
	gone := make(chan struct{})
	go func() {
		defer close(gone)
		defer answers.close()
		c.run()
	}()
	go func() {
		reason := "was stopped"
		loaded, err := w.Run(answers, events)
		if err != nil {
			reason = "was terminated: it sent invalid data instead of a valid response: " + err.Error()
		}
		w.Kill()
		<-gone
		events(worker.Exited{Reason: reason, Loaded: loaded, Unfinished: w.Unfinished()})
	}()
	return w, nil
}

func newRunner() *standin.Runner {
	return standin.NewRunner(rand.New(rand.NewPCG(rand.Uint64(), rand.Uint64())))
}

// Worker is the node's side of one.
type Worker struct {
	*protocol.Pipe
	child    *child
	requests *buffer
	once     sync.Once
	killed   chan struct{}

	mu    sync.Mutex
	fence *time.Timer
}

// Terminate tells the worker to end, and ends it after the grace.
func (w *Worker) Terminate(grace time.Duration) {
	w.child.terminate()
	time.AfterFunc(grace, w.Kill)
}

// Fence kills the worker at the deadline, unless it is replaced or removed first.
func (w *Worker) Fence(deadline time.Time) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.fence != nil {
		w.fence.Stop()
	}
	if !deadline.IsZero() {
		w.fence = time.AfterFunc(time.Until(deadline), w.Kill)
	}
}

// Kill ends the worker wherever it is.
func (w *Worker) Kill() {
	w.once.Do(func() {
		close(w.killed)
		w.Killed()
		w.requests.close()
	})
}

func (w *Worker) PID() int    { return 0 }
func (w *Worker) Dir() string { return "" }

// Printed gives nothing: the function does not print.
func (w *Worker) Printed(*messages.PrintedQuery) *messages.PrintedAnswer {
	return &messages.PrintedAnswer{}
}
