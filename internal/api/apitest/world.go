package apitest

import (
	"fmt"
	"sync"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/fault/raised"
	"github.com/elasticcode/flow/internal/node/query/changelog"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/internal/state/outbox"
	"github.com/elasticcode/flow/internal/state/partition"
	"github.com/elasticcode/flow/internal/state/partition/values"
	"github.com/elasticcode/flow/internal/state/shard"
	"github.com/elasticcode/flow/internal/testsupport/conditions"
	"github.com/elasticcode/flow/messages"
)

// world is a network in memory: the real state machines over maps, one replica
// each, and workers that are Go functions. It is api.Cluster, api.Model,
// api.Source and api.Network.
type world struct {
	T *testing.T

	conditions []conditions.Condition
	hasSpread  bool                         // a socket has been spread over shards
	points     *raised.Points               // of the condition Raised
	grants     map[string][]*messages.Grant // by the ID of a processor, for its later shards

	Mu         sync.Mutex
	Groups     map[messages.GroupID]*group
	now        int64 // microseconds
	changed    chan struct{}
	Waiting    map[messages.CallID][]chan *messages.Call
	Undecided  bool // nothing that the meta group sends arrives
	MovesHeld  bool // actors move only when the test sends a tick
	Leaderless bool // no group answers
	Stalled    bool // proposals get no response, but reads do
	SlowWait   bool // the next Await gets no response
	BlobsLost  bool // Bring finds no copy of any blob
	Proposed   []proto.Message
	lost       sync.Map // whether the API knows of each lost partition
	Reads      int      // of model views
	Polls      chan *messages.PollResponse
	Deaf       *Deaf
	Workers    sync.WaitGroup
	lagging    *kv.Map       // if set, the model that View reads
	over       bool          // no worker begins a call any more
	release    chan struct{} // closed: calls of hold end

	// OnQuery is called with Mu held before a partition answers a query. It returns the view to read, or an error.
	OnQuery func(*messages.QueryRequest, kv.View) (kv.View, error)
	// BeforePropose is called without Mu before a group applies a command of the API.
	BeforePropose func()

	LetGo func()

	Live      func(after *messages.LogPlace) *messages.PrintedAnswer
	Prints    string                                    // each call, by its end
	Fails     string                                    // name of a function that fails, besides fails
	Answers   func(*messages.Start) []byte              // gives the workflow that a function answers with, encoded; nil: it gives a result
	Finish    func(*messages.Start, *messages.Complete) // can change how an attempt ends; it is called without Mu
	Busy      []*messages.SlotInfo
	Graces    []time.Duration // that the node was told for its running calls
	Inspected int
	Commit    string
	Functions []*messages.Function
}

type group struct {
	state   *kv.Map
	index   uint64
	log     conditions.Log
	changes changelog.Log
	apply   func(tx kv.Tx, index uint64, now int64, c messages.Command) (messages.Result, error)
}

const (
	NodeID  = "7f0c9a52-4f0e-4a57-9a8e-6e2d8f2b1c3d"
	session = NodeID + "/1"
)

var Network = &messages.Found{NetworkId: "0b8f3c1e-52d4-4c8e-9d5a-3f1f6c1a2b4d", Name: "flow", Partitions: 2,
	Founder: &messages.NodeInfo{Id: NodeID, Name: "alpha", Boot: 1, Cpus: 4, ApiAddress: "127.0.0.1:8480", Version: "test"}}

func newWorld(t *testing.T, partitions, level uint32) *world {
	w := &world{T: t, Groups: map[messages.GroupID]*group{}, now: time.Now().UnixMicro(), changed: make(chan struct{}), Polls: make(chan *messages.PollResponse),
		Waiting: map[messages.CallID][]chan *messages.Call{}, release: make(chan struct{}), grants: map[string][]*messages.Grant{},
		Commit: "5d0c1f0e6a7b8c9d0e1f2a3b4c5d6e7f8a9b0c1d", Functions: sample(), Prints: "a line\n"}
	w.LetGo = sync.OnceFunc(func() { close(w.release) })
	w.Groups[messages.Meta] = &group{state: kv.NewMap(), apply: model.Machine{Supports: messages.FeatureLevel}.Apply}
	w.startConditions()
	found := w.network(partitions)
	for id := messages.GroupID(1); id <= messages.GroupID(found.Partitions); id++ {
		w.Groups[id] = &group{state: kv.NewMap(), apply: (&partition.Machine{Group: id, Supports: messages.FeatureLevel}).Apply}
	}
	w.Must(messages.Meta, found)
	w.Must(messages.Meta, &messages.NodeUp{Node: Network.Founder})
	w.raiseLevel(level)
	t.Cleanup(func() {
		w.Mu.Lock()
		w.over = true // requests that the server gave up may still come through
		w.Mu.Unlock()
		w.LetGo()
		w.Workers.Wait()
	})
	return w
}

// Must applies a command that cannot be refused.
func (w *world) Must(to messages.GroupID, m proto.Message) *messages.Reply {
	w.T.Helper()
	reply, _ := w.Change(to, m)
	if reply.Error != nil {
		w.T.Fatalf("%T: %v", m, reply.Error.Err())
	}
	return reply
}

// Change puts a command through a group's machine, and carries out what follows.
func (w *world) Change(to messages.GroupID, m proto.Message) (*messages.Reply, uint64) {
	w.Mu.Lock()
	defer w.Mu.Unlock()
	return w.change(to, w.withShards(m))
}

// change is like Change, but the caller holds Mu.
func (w *world) change(to messages.GroupID, m proto.Message) (*messages.Reply, uint64) {
	before := w.Groups[messages.Meta].index
	if w.under(conditions.Unrelated) {
		w.Groups[messages.Meta].index++
	}
	reply, index := w.step(to, m)
	w.deliver()
	if w.Groups[messages.Meta].index != before {
		w.noteSpread()
		close(w.changed)
		w.changed = make(chan struct{})
	}
	return reply, index
}

func (w *world) step(to messages.GroupID, m proto.Message) (*messages.Reply, uint64) {
	c, err := messages.NewCommand(m)
	if err != nil {
		panic(err)
	}
	g := w.Groups[to]
	tx := kv.NewOverlay(g.state)
	g.index++
	w.now = max(w.now+1000, time.Now().UnixMicro()) // never behind the clock of whoever asks
	result, err := g.apply(tx, g.index, w.now, c)
	if err != nil {
		panic(fmt.Sprintf("group %d: %T: %v", to, m, err))
	}
	g.state.Commit(tx)
	g.record(w.now, m, c)
	g.changes.Applied(g.index, []messages.Result{result})
	for _, effect := range result.Effects {
		switch e := effect.(type) {
		case *messages.Start:
			if !w.over {
				w.Workers.Go(func() { w.work(to, e) })
			}
		case *messages.Ended:
			id := messages.CallIDFrom(e.Call.Id)
			for _, c := range w.Waiting[id] {
				c <- e.Call
			}
			delete(w.Waiting, id)
		}
	}
	if result.Reply == nil {
		result.Reply = &messages.Reply{}
	}
	return result.Reply, g.index
}

// deliver carries what waits in the outboxes, until nothing does.
func (w *world) deliver() {
	for again := !w.Undecided; again; {
		again = false
		for from := messages.Meta; int(from) < len(w.Groups); from++ {
			var pending []outbox.Message
			for m := range outbox.Pending(w.Groups[from].state) {
				pending = append(pending, m)
			}
			for _, m := range pending {
				again = true
				for _, r := range values.Sent(w.Groups[from].state, m.To, m.Seq, m.Seq) {
					if r.Blob {
						w.sealBlobs(m.To, r)
						continue
					}
					for i, chunk := range values.Chunks(w.Groups[from].state, r.Hash[:], 0, r.Chunks()) {
						w.step(m.To, &messages.PutChunk{Hash: r.Hash[:], Size: r.Size, Index: uint32(i), Data: chunk})
					}
				}
				w.step(m.To, &messages.Deliver{From: uint32(from), Seq: m.Seq, Type: uint32(m.Command.Type), Command: m.Command.Body})
				w.step(from, &messages.Delivered{To: uint32(m.To), Seq: m.Seq})
			}
			if w.hasActorsToMove(from) {
				again = true
				w.step(from, &messages.Tick{})
			}
		}
	}
}

// work runs a call: a worker's part.
func (w *world) work(from messages.GroupID, s *messages.Start) {
	done := &messages.Complete{Session: s.Session, Slot: s.Slot, Call: s.Call, Attempt: s.Attempt, Outcome: messages.Outcome_OK}
	var first []byte
	if len(s.Arguments.GetPositional()) > 0 {
		first = s.Arguments.Positional[0]
	} else if len(s.Arguments.GetNamed()) > 0 {
		first = s.Arguments.Named[0].Value
	}
	switch s.Function {
	case "hold":
		<-w.release
		done.Result = []byte(`"held"`)
	case "fails", w.Fails:
		done.Outcome = messages.Outcome_EXCEPTION
		done.Failure = &messages.Failure{Type: "ValueError", Message: "no", Traceback: "Traceback …"}
	default:
		done.Result, done.Log = first, []byte(w.Prints)
		if w.Answers != nil {
			done.Workflow = w.Answers(s)
		}
	}
	if w.Finish != nil {
		w.Finish(s, done)
	}
	if w.under(conditions.Large) {
		w.storeResult(from, done)
	}
	w.Change(from, done)
}

// Grant opens n slots for a processor, in each of its shards.
func (w *world) Grant(processor string, n int) {
	w.T.Helper()
	w.Mu.Lock()
	p, ok := model.Get(w.Groups[messages.Meta].state, messages.Kind_KIND_PROCESSOR, processor)
	var grants []*messages.Grant
	for i := range n {
		grants = append(grants, &messages.Grant{Session: session, Slot: fmt.Sprintf("%s/%d", p.GetName(), i),
			Processor: p.GetId(), Commit: p.GetProcessor().GetResolvedCommit(), Window: 1, Node: "alpha"})
	}
	w.grants[p.GetId()] = append(w.grants[p.GetId()], grants...)
	w.Mu.Unlock()
	if !ok {
		w.T.Fatalf("there is no processor %s", processor)
	}
	for _, partition := range shard.Open(p.GetProcessor()) {
		for _, grant := range grants {
			w.Must(partition, grant)
		}
	}
}
