package fleet

import (
	"iter"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/outbox"
	"github.com/elasticcode/flow/internal/state/partition"
	"github.com/elasticcode/flow/messages"
)

// epoch is the log's time at the start of a run, in microseconds.
const epoch = 1_760_000_000_000_000

// group is a Raft group without Raft: a state machine, its state and the cost of its commands.
type group struct {
	id      messages.GroupID
	machine interface {
		Apply(tx kv.Tx, index uint64, now int64, c messages.Command) (messages.Result, error)
	}
	state *kv.Map
	index uint64
	cost  Cost
}

// countingTx counts the keys that a state machine reads and writes.
type countingTx struct {
	kv.Tx
	cost *Cost
}

func (t countingTx) Get(key []byte) ([]byte, bool) { t.cost.Reads++; return t.Tx.Get(key) }
func (t countingTx) Set(key, value []byte)         { t.cost.Writes++; t.Tx.Set(key, value) }
func (t countingTx) Delete(key []byte)             { t.cost.Writes++; t.Tx.Delete(key) }

func (t countingTx) Scan(from, to []byte) iter.Seq2[[]byte, []byte] {
	return func(yield func(key, value []byte) bool) {
		t.Tx.Scan(from, to)(func(key, value []byte) bool { t.cost.Reads++; return yield(key, value) })
	}
}

func (f *fleet) logTime() int64 { return epoch + f.now.Microseconds() }

func (f *fleet) cpuTime() time.Duration {
	if f.config.CPUTime == nil {
		return 0
	}
	return f.config.CPUTime()
}

// try applies a command and carries out its effects. It returns the command's rejection, or nil.
func (f *fleet) try(g *group, m proto.Message) error {
	command, err := messages.NewCommand(m)
	if err != nil {
		return err
	}
	g.index++
	began := f.cpuTime()
	result, err := g.machine.Apply(countingTx{g.state, &g.cost}, g.index, f.logTime(), command)
	took := f.cpuTime() - began
	g.cost.Entries, g.cost.CPU, g.cost.Longest = g.cost.Entries+1, g.cost.CPU+took, max(g.cost.Longest, took)
	if err != nil {
		return err
	}
	for _, effect := range result.Effects {
		switch e := effect.(type) {
		case *messages.Start:
			f.attemptStarted(g, e)
		case *messages.Ended:
			f.callEnded(e.Call)
		}
	}
	return result.Reply.GetError().Err()
}

// propose applies a command that must be accepted.
func (f *fleet) propose(g *group, m proto.Message) {
	if err := f.try(g, m); err != nil {
		f.fail("%s rejected %T: %v", g.id.Name(), m, err)
	}
}

// deliver passes the model's outbox to the partitions.
func (f *fleet) deliver() {
	for _, g := range f.partitions {
		for f.failure == nil {
			pending := slices.Collect(outbox.PendingTo(f.meta.state, g.id))
			if len(pending) == 0 {
				break
			}
			delivery, last := outbox.Pack(messages.Meta, pending)
			f.propose(g, delivery)
			f.propose(f.meta, &messages.Delivered{To: uint32(g.id), Seq: last})
		}
	}
}

func (f *fleet) tickPartitions() {
	for _, g := range f.partitions {
		if at, ok := partition.NextTimer(g.state); ok && at <= f.logTime() {
			f.propose(g, &messages.Tick{})
		}
	}
}
