package applycost

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"runtime/debug"
	"strconv"
	"testing"
	"time"

	"golang.org/x/sys/unix"
	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/state/actor"
	"github.com/elasticcode/flow/internal/state/partition/state/keyed"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/offer"
)

const (
	group       = 1
	processorID = "0193a1b2-c3d4-7abc-9def-0123456789ab"
	socketID    = "0193a1b2-c3d4-7abc-9def-0123456789ac"
	session     = "0193a1b2-c3d4-7abc-9def-0123456789ad/1"
	commit      = "c76593d2dbafc76593d2dbafc76593d2dbaf0123"

	callers, perEntry                = 256, 32
	defaultArgumentBytes, stateBytes = 2000, 200
)

type workload struct {
	name          string
	steps, window uint32 // the window is that of each of two slots
	actors, kept  int    // 0 keeps all calls
	delay         time.Duration
	batch         uint32
	argumentBytes int // 0 means defaultArgumentBytes
}

// BenchmarkApply reports the costs of a call's whole life. loop-us is the apply loop's CPU time.
func BenchmarkApply(b *testing.B) {
	defer debug.SetGCPercent(debug.SetGCPercent(200))
	for _, w := range []workload{
		{name: "three-steps", steps: 3, window: 240, kept: 2000},
		{name: "before-retention", steps: 3, window: 240},
		{name: "eight-credits", steps: 3, window: 4, kept: 2000},
		{name: "twenty-steps", steps: 20, window: 240, kept: 500},
		{name: "tasks", window: 240, kept: 2000},
		{name: "small-tasks", window: 240, kept: 2000, argumentBytes: 10},
		{name: "small-members", window: 240, kept: 2000, argumentBytes: 10, batch: 100},
		{name: "methods", actors: 500, window: 240, kept: 2000},
		{name: "many-actors", actors: 100_000, window: 240},
		{name: "delayed-reads", actors: 100_000, window: 240, delay: time.Millisecond},
	} {
		b.Run(w.name, w.measure)
	}
}

func (w workload) measure(b *testing.B) {
	d := newDriver(b, w)
	d.runUntil(w.kept + 2*callers)
	d.takeCosts()
	d.disk.delay = w.delay
	first, began := d.ended, cpuTime(unix.CLOCK_PROCESS_CPUTIME_ID)
	for n := 1; b.Loop(); n++ {
		d.runUntil(first + n)
	}
	calls, costs := float64(max(1, d.ended-first)), d.takeCosts()
	costs["process-us"] = float64((cpuTime(unix.CLOCK_PROCESS_CPUTIME_ID) - began).Microseconds())
	forgotten := max(1, float64(d.forgetIDs())/float64(1+w.steps))
	later := d.takeCosts()
	for unit, cost := range costs {
		b.ReportMetric(cost/calls+later[unit]/forgotten, unit+"/op")
	}
}

// driver plays the callers and the slots.
type driver struct {
	*replica
	workload
	rng         *rand.Rand
	letters     []byte
	pending     []*messages.Start // nil stands for a new call
	sent, ended int
}

func newDriver(b *testing.B, w workload) *driver {
	d := &driver{replica: openReplica(b), workload: w, rng: rand.New(rand.NewPCG(1, 2)), letters: make([]byte, 1<<20), pending: make([]*messages.Start, callers)}
	for i := range d.letters {
		d.letters[i] = byte('a' + d.rng.IntN(26))
	}
	config := &messages.ConfigureSocket{Socket: socketID, Name: "work.buy", Processor: processorID, Function: "buy", Retention: &messages.Retention{Calls: int64(w.kept)}}
	if w.steps > 0 {
		config.Kind = messages.FunctionKind_FUNCTION_DURABLE
	} else if w.actors > 0 {
		config.Kind, config.Function = messages.FunctionKind_FUNCTION_METHOD, "Customer.buy"
	} else if w.batch > 0 {
		config.Kind, config.Keys = messages.FunctionKind_FUNCTION_BATCH_MEMBER, &messages.KeyRules{Batch: w.batch, MaxWait: 100}
	}
	d.apply(&messages.SetFeatureLevel{Level: messages.FeatureLevel},
		&messages.ConfigureProcessor{Processor: processorID, Name: "work", Commit: commit, Status: "running", Code: &messages.Code{Commit: commit, Module: "work"}}, config)
	for _, slot := range []string{"0", "1"} {
		d.apply(&messages.Grant{Session: session, Slot: slot, Processor: processorID, Commit: commit, Window: w.window, Node: "n0"})
	}
	for first := 0; first < w.actors; first += 500 {
		d.entry(0, func(tx kv.Tx, _ uint64) {
			k, _ := socket.Load(tx, socketID, new(socket.Configs))
			for i := range 500 {
				actor.State{Tag: "first", JSON: d.object(stateBytes)}.Save(tx, keyed.ID{Scope: k.Class, Name: strconv.Itoa(first + i)})
			}
		})
	}
	must(0, d.disk.Flush())
	return d
}

func (d *driver) object(size int) []byte {
	return fmt.Appendf(nil, `{"Note":"%s"}`, d.letters[d.rng.IntN(len(d.letters)-size):][:size])
}

func (d *driver) newCall() *messages.Enqueue {
	d.sent++
	id := messages.NewCallID(fmt.Sprintf("%08x-%04x-7000-8000-%012x", d.now/1000>>16, d.now/1000&0xffff, d.sent), group, 0)
	args := [][]byte{d.object(cmp.Or(d.argumentBytes, defaultArgumentBytes))}
	if d.actors > 0 {
		args = [][]byte{fmt.Appendf(nil, `"%d"`, d.rng.IntN(d.actors)), args[0]}
	}
	return &messages.Enqueue{Id: id.Bytes(), Socket: socketID, Content: id.Bytes(), Owner: "ada", Arguments: &messages.Arguments{Positional: args}}
}

func (d *driver) outcome(s *messages.Start) *messages.Complete {
	c := &messages.Complete{Session: s.Session, Slot: s.Slot, Call: s.Call, Attempt: s.Attempt, Outcome: messages.Outcome_OK, Result: []byte("2000"), Started: d.now - 90, Ended: d.now - 50}
	if s.Kind.Method() {
		c.Changes = &messages.Changes{State: d.object(stateBytes)}
	} else if s.Kind.IsBatch() {
		for range s.Arguments.Positional {
			c.Members = append(c.Members, &messages.MemberOutcome{Outcome: c.Outcome, Result: c.Result})
		}
		c.Result = nil
	} else if s.Kind.Durable() {
		c.Changes = &messages.Changes{Runtime: "go", Version: 3}
		if n := s.Turn.Turn.Number; n <= d.steps {
			c.Outcome, c.Result, c.Changes.Line, c.Changes.Waits = messages.Outcome_SUSPENDED, nil, "main.go:22", []*messages.JournalRef{{Number: n}}
			c.Changes.Requests = []*messages.Request{{Kind: messages.RequestKind_REQUEST_STEP, Number: n, Target: "add", Digest: d.letters[:16], Ordinal: n - 1, Awaited: true, Line: "main.go:22"}}
		}
	}
	return c
}

func (d *driver) nextEntry() (entry []proto.Message) {
	d.now += 2000
	var batches [2]messages.CompleteBatch
	n := min(perEntry, len(d.pending))
	for _, s := range d.pending[:n] {
		if s == nil {
			entry = append(entry, d.newCall())
			continue
		}
		batch, c := &batches[s.Slot[0]-'0'], d.outcome(s)
		if batch.Completes = append(batch.Completes, c); s.Kind.IsStep() {
			c.Claim = d.now - 10
			batch.Completes = append(batch.Completes, d.outcome(offer.Turn(s, c)))
		}
	}
	d.pending = d.pending[n:]
	for i := range batches {
		if len(batches[i].Completes) > 0 {
			entry = append(entry, &batches[i])
		}
	}
	if d.now%16000 == 0 {
		entry = append(entry, &messages.Tick{})
	}
	return entry
}

func (d *driver) runUntil(ended int) {
	for d.ended < ended {
		for _, effect := range d.apply(d.nextEntry()...) {
			switch e := effect.(type) {
			case *messages.Start:
				if !e.Claimed {
					d.pending = append(d.pending, e)
				}
			case *messages.Ended:
				if e.Call.State != messages.CallState_FINISHED {
					panic(e.Call.String())
				}
				if !e.Call.Kind.IsStep() && !e.Call.Kind.IsBatch() {
					d.ended, d.pending = d.ended+1, append(d.pending, nil)
				}
			}
		}
	}
}

// forgetIDs lets a day pass, and returns the number of IDs that were remembered.
func (d *driver) forgetIDs() uint64 {
	remembered := func() (n uint64) {
		must(0, d.group.View(func(view kv.View, _ uint64) error { n = apply.LoadPartition(view).Remembered; return nil }))
		return n
	}
	before := remembered()
	for d.now += 25 * time.Hour.Microseconds(); remembered() > 0; {
		d.apply(&messages.Tick{})
	}
	return before
}
