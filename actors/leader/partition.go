package leader

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/actors"
	"github.com/elasticcode/flow/messages"
)

// Group is the log of a partition, on this node.
type Group interface {
	Propose(ctx context.Context, c messages.Command) (messages.Result, uint64, error)
	// Send is Propose that does not wait. answered hears of each command once, unless the replica closes
	// first, and must not block.
	Send(c messages.Command, answered func(result messages.Result, index uint64, err error))
	Closed() <-chan struct{}
	ReadIndex(ctx context.Context) (uint64, error)
	WaitApplied(ctx context.Context, index uint64) error
}

// State reads what this node's replica of a partition has applied. It is
// called from several goroutines.
type State interface {
	Sessions() []string // that have credits or leases
	Session(session string) messages.SessionState
	Slots(session string) []messages.SlotState
	// Void returns those of the given attempts for which the session has no lease.
	Void(session string, held []*messages.Held) []*messages.Held
	// Leased reports whether Leases would return the attempt. It reads only the attempt's slot.
	Leased(start *messages.Start) bool
	Leases(session string) []*messages.Start // that have not ended, without those that are aborted
	Aborts(session string) []*messages.Abort // that the slot has not confirmed
	NextTimer() (at int64, ok bool)          // microseconds: when the next Tick has something to do
	Schedules() []*messages.ScheduleState    // of sockets, paused ones too
	// Lookup returns a call, with its result if it has ended. It fails if the state cannot be read.
	Lookup(id messages.CallID) (call *messages.Call, known bool, err error)
	// Missing explains why Lookup knows no such call. It never returns nil.
	Missing(op string, id messages.CallID) error
	// Ended gives the calls of a batch that have ended and are not known.
	Ended(first messages.CallID, count int, known messages.Known) (ended []*messages.Call, there bool, err error)
	// EndedAmong returns those of some distinct calls that have ended. It reports false if one is not stored.
	EndedAmong(ids []messages.CallID) (ended []*messages.Call, stored bool)
}

// PartitionConfig is what a partition's actors work with.
type PartitionConfig struct {
	ID       messages.GroupID
	Group    Group
	State    State
	Calendar Calendar
	Planner  Planner // nil: named schedules do not tick
	// Tunneled reports whether a node has joined by URL. It may be nil.
	Tunneled func(messages.NodeID) bool
}

// Partition carries out what a partition decides, while this node's replica
// leads it. It observes the replica: Applied, Leading and Following.
type Partition struct {
	system  *actors.System
	config  PartitionConfig
	pid     *actor.PID
	leading atomic.Bool
	waiters waiters
	readers readers
	counts  counts
	tap     tap
	// expiring has the sessions for which ExpireSlots is being proposed. It outlives the actor's
	// restarts and terms, because the proposal does.
	expiring sync.Map
	ctx      context.Context // of its own proposals
	cancel   context.CancelFunc
	gone     chan struct{}
}

// NewPartition makes the actors of one replica. It does not lead yet.
func NewPartition(s *actors.System, config PartitionConfig) (*Partition, error) {
	ctx, cancel := context.WithCancel(context.Background())
	p := &Partition{system: s, config: config, ctx: ctx, cancel: cancel, gone: make(chan struct{})}
	p.waiters.byCall, p.waiters.byBatch = map[messages.CallID][]listener{}, map[messages.CallID][]*gathering{}
	pid, err := s.Spawn(actors.PartitionName(config.ID), func() actor.Actor { return &leader{Partition: p} }, actor.WithSupervisor(s.CursorStrategy))
	if err != nil {
		cancel()
		return nil, fmt.Errorf("cannot start serving partition %d: %w", config.ID, err)
	}
	p.pid = pid
	return p, nil
}

// Applied takes the effects of one log entry. It wakes the waiters itself, and
// leaves the rest to the actor.
func (p *Partition) Applied(_ uint64, results []messages.Result) {
	p.readers.applied(results)
	if !p.leading.Load() {
		return
	}
	n := 0
	for i := range results {
		n += len(results[i].Effects)
	}
	effects := make([]proto.Message, 0, n)
	for i := range results {
		effects = append(effects, results[i].Effects...)
	}
	var counted Counts
	hold := holdFor(effects)
	for _, e := range effects {
		switch e := e.(type) {
		case *messages.Ended:
			p.waiters.wake(e.Call, hold)
			counted.ended(e.Call)
			if p.system.Traced != nil && e.Call.Seq > 0 && len(e.Call.Joined) == 0 {
				p.system.Traced(e.Call)
			}
		case *messages.Start:
			counted.started(e)
		}
	}
	p.counts.add(&counted)
	if counted.Finished+counted.Failed+counted.Cancelled+counted.Expired > 0 {
		p.system.RecordCompletions(results)
	}
	p.tap.applied(effects)
	p.system.Tell(p.pid, &applied{effects})
}

// Leading begins to carry effects out, and derives those still pending.
func (p *Partition) Leading(uint64) {
	p.leading.Store(true)
	p.waiters.open()
	p.system.Tell(p.pid, &lead{})
}

// Following stops it, and sends all waiters to the new leader.
func (p *Partition) Following() {
	p.leading.Store(false)
	p.waiters.close(false)
	p.tap.close()
	p.system.Tell(p.pid, &follow{})
}

// NodeDown is a hint that gossip considers a node dead. It may be wrong, so it only shortens the
// silence after which the slots of the node's sessions up to that boot start to expire.
func (p *Partition) NodeDown(node messages.NodeID, boot uint64) {
	if p.leading.Load() {
		p.system.Tell(p.pid, &nodeGone{node, boot, true})
	}
}

// NodeGone reports that a node has restarted. Its sessions up to that boot end immediately.
func (p *Partition) NodeGone(node messages.NodeID, boot uint64) {
	if p.leading.Load() {
		p.system.Tell(p.pid, &nodeGone{node, boot, false})
	}
}

// Reconnected is a hint that messages to a node may have been lost until now:
// what it has not confirmed is sent again at once.
func (p *Partition) Reconnected(node messages.NodeID) {
	if p.leading.Load() {
		p.system.Tell(p.pid, &reconnected{node})
	}
}

// LookAgain says that the State tells of other timers and schedules than before, though no
// entry has changed them.
func (p *Partition) LookAgain() {
	if p.leading.Load() {
		p.system.Tell(p.pid, &lookAgain{})
	}
}

// Stop ends the partition's actors. Waiters are sent away, and none is taken any
// more, even if the replica goes on for a while.
func (p *Partition) Stop() {
	p.leading.Store(false)
	p.waiters.close(true)
	p.tap.close()
	p.cancel()
	p.system.Actors.Root.Stop(p.pid)
	<-p.gone
}

// propose puts a command into this partition's own log.
func (p *Partition) propose(ctx context.Context, m proto.Message) (*messages.Reply, uint64, error) {
	c, err := messages.NewCommand(m)
	if err != nil {
		return nil, 0, err
	}
	result, index, err := p.config.Group.Propose(ctx, c)
	return result.Reply, index, err
}
