package actors

import (
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/conc/pool"
	"github.com/elasticcode/flow/messages"
)

// Link carries messages to other nodes. It may lose them; those that arrive
// keep their order. It must not block: a full queue is a loss.
type Link interface {
	Send(to messages.NodeID, body []byte) error
}

// System is the actors of one node. Its address is the node's id, so that an
// actor is found on any node by (node, name).
type System struct {
	Node   messages.NodeID
	link   Link
	Log    *slog.Logger
	Actors *actor.ActorSystem
	strategies
	Generation atomic.Uint64  // numbers the incarnations of workers
	crashes    atomic.Uint64  // of workers
	work       sync.WaitGroup // goroutines that actors started
	mailboxes  *pool.Pool

	asked sync.Map // the node that each running Ask went to, by the name of its future

	completions completions
	// MetricsSockets is the maximum number of sockets that SocketTotals reports separately. It is set
	// before there are partitions.
	MetricsSockets int

	// Traced hears of each call that ends on a partition which this node leads, with its record, of which it
	// keeps nothing, and must not block. nil: nobody does. It is set before there are partitions.
	Traced func(*messages.Call)
	// Span returns a call's position in its trace, with the sampling decision. It is set with Traced.
	Span func(*messages.Call) messages.Span

	mu      sync.Mutex
	alarms  map[*alarm]struct{}
	stopped bool
}

// Crashes is how many workers have ended by themselves, or could not be started,
// since the node started.
func (s *System) Crashes() uint64 { return s.crashes.Load() }

// CountCrash adds one to Crashes.
func (s *System) CountCrash() { s.crashes.Add(1) }

// NewSystem makes the actor system of a node. Call Stop when its agent and
// partitions have been stopped.
func NewSystem(node messages.NodeID, link Link, log *slog.Logger) *System {
	s := &System{Node: node, link: link, Log: log.With("node_id", node), alarms: map[*alarm]struct{}{}, mailboxes: pool.New(0)}
	s.strategies = newStrategies(s)
	fewerMaps()
	s.Actors = actor.NewActorSystem(
		// The library logs whole messages, arguments and all; what matters is logged here.
		actor.WithLoggerFactory(func(*actor.ActorSystem) *slog.Logger { return slog.New(slog.DiscardHandler) }),
		// Its throttle keeps a goroutine for this long after a dead letter.
		actor.WithDeadLetterThrottleInterval(time.Millisecond),
	)
	registry := s.Actors.ProcessRegistry
	registry.Address = string(node)
	// Names of futures are numbered. They must not be used again after a
	// restart, or a late answer would reach a stranger.
	registry.SequenceID = uint64(time.Now().UnixNano())
	registry.RegisterAddressResolver(func(pid *actor.PID) (actor.Process, bool) {
		return &remote{system: s, node: messages.NodeID(pid.Address)}, true
	})
	s.Actors.EventStream.Subscribe(func(e any) {
		if d, ok := e.(*actor.DeadLetterEvent); ok {
			s.Log.Debug("message to an actor that does not exist", "actor", d.PID.GetId(), "type", typeName(d.Message))
		}
	})
	return s
}

// Send gives a message to an actor on any node. It may be lost.
func (s *System) Send(node messages.NodeID, name string, m proto.Message) {
	s.Actors.Root.Send(actor.NewPID(string(node), name), m)
}

// Ask sends a message to an actor on any node and waits for its answer. An
// actor that panics, or is not there, answers with an error.
func (s *System) Ask(node messages.NodeID, name string, m proto.Message, timeout time.Duration) (proto.Message, error) {
	future := actor.NewFuture(s.Actors, timeout)
	s.asked.Store(future.PID().Id, node)
	defer s.asked.Delete(future.PID().Id)
	s.Actors.Root.RequestWithCustomSender(actor.NewPID(string(node), name), m, future.PID())
	answer, err := future.Result()
	switch {
	case err == actor.ErrTimeout:
		return nil, messages.Errorf(messages.Deadline, "ask actor", name, "no response from node %s within %v", node, timeout)
	case err == actor.ErrDeadLetter:
		return nil, messages.Errorf(messages.NotFound, "ask actor", name, "no such actor on node %s", node)
	case err != nil:
		return nil, err
	}
	if info, ok := answer.(*messages.ErrorInfo); ok {
		return nil, info.Err()
	}
	m, ok := answer.(proto.Message)
	if !ok {
		return nil, messages.Errorf(messages.Invalid, "ask actor", name, "internal error: unexpected response of type %T", answer)
	}
	return m, nil
}

// Awaits reports whether a running Ask waits under the given name for a response from a node.
func (s *System) Awaits(name string, from messages.NodeID) bool {
	node, _ := s.asked.Load(name)
	return node == from
}

// Stop waits for the goroutines that actors started, and disarms all timers.
func (s *System) Stop() {
	s.mu.Lock()
	s.stopped = true
	for a := range s.alarms {
		a.timer.Stop()
	}
	clear(s.alarms)
	s.mu.Unlock()
	s.work.Wait()
	s.Actors.Shutdown()
	s.mailboxes.Stop()
}

// Spawn starts an actor that no other supervises: it is started again
// whenever it fails.
func (s *System) Spawn(name string, produce actor.Producer, options ...actor.PropsOption) (*actor.PID, error) {
	options = append(options, actor.WithGuardian(s.RootStrategy), s.Answering(), s.OnPool())
	return s.Actors.Root.SpawnNamed(actor.PropsFromProducer(produce, options...), name)
}

// Tell gives a local message to a local actor, from any goroutine.
func (s *System) Tell(pid *actor.PID, m any) { s.Actors.Root.Send(pid, m) }

// alarm is a timer that Stop disarms.
type alarm struct{ timer *time.Timer }

// After runs f later, unless the system is stopped by then. The answer disarms it.
func (s *System) After(d time.Duration, f func()) (cancel func()) {
	a := new(alarm)
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.stopped {
		return func() {}
	}
	s.alarms[a] = struct{}{}
	a.timer = time.AfterFunc(d, func() {
		if s.disarm(a) && s.begin() {
			defer s.work.Done()
			f()
		}
	})
	return func() { s.disarm(a) }
}

// disarm says whether the alarm was armed until now.
func (s *System) disarm(a *alarm) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	_, armed := s.alarms[a]
	delete(s.alarms, a)
	a.timer.Stop()
	return armed
}

// TellAfter gives a message to a local actor later.
func (s *System) TellAfter(d time.Duration, pid *actor.PID, m any) (cancel func()) {
	return s.After(d, func() { s.Tell(pid, m) })
}

// begin says whether there is still something to be done, which Stop then waits for.
func (s *System) begin() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.stopped {
		s.work.Add(1)
	}
	return !s.stopped
}

// Go does f in a goroutine that Stop waits for. After Stop it does nothing.
func (s *System) Go(f func()) {
	if s.begin() {
		go func() {
			defer s.work.Done()
			f()
		}()
	}
}
