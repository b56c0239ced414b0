package leader

import (
	"context"
	"errors"
	"testing"

	"github.com/elasticcode/flow/internal/conc/batch"
	"github.com/elasticcode/flow/messages"
)

var errDamaged = errors.New("damaged")

// damagedState cannot read any result, but can still read the IDs.
type damagedState struct{ State }

func (damagedState) Lookup(messages.CallID) (*messages.Call, bool, error) {
	return nil, false, errDamaged
}

func (damagedState) Ended(messages.CallID, int, messages.Known) ([]*messages.Call, bool, error) {
	return nil, false, errDamaged
}

func (damagedState) Missing(string, messages.CallID) error { return messages.NotFound }

type leadingGroup struct{ Group }

func (leadingGroup) ReadIndex(context.Context) (uint64, error) { return 0, nil }
func (leadingGroup) WaitApplied(context.Context, uint64) error { return nil }

func TestUnreadableCallIsNotReportedAsMissing(t *testing.T) {
	p := &Partition{config: PartitionConfig{Group: leadingGroup{}, State: damagedState{}}}
	p.waiters.byCall, p.waiters.byBatch = map[messages.CallID][]listener{}, map[messages.CallID][]*gathering{}
	p.waiters.open()
	var id messages.CallID
	if _, err := p.Await(t.Context(), id); !errors.Is(err, errDamaged) {
		t.Errorf("Await returned %v", err)
	}
	if _, err := p.AwaitSome(t.Context(), &messages.AwaitSomeRequest{First: id.Bytes(), Count: 2}); !errors.Is(err, errDamaged) {
		t.Errorf("AwaitSome returned %v", err)
	}

	var err error
	var accepted *messages.CallResponse
	g := &together{tell: func(_ int, r *messages.CallResponse, e error) { accepted, err = r, e }, all: make([]awaited, 1), done: make(chan struct{}), answers: batch.To(1)}
	g.all[0].of = g
	p.answered("run", &g.all[0], &messages.Enqueued{State: messages.CallState_FINISHED, Duplicate: true}, 1, nil)
	if !errors.Is(err, errDamaged) || accepted != nil {
		t.Errorf("a repeated call returned %v and %v", accepted, err)
	}
}

// laggingReplica has a batch only once it has caught up with the log.
type laggingReplica struct {
	leadingGroup
	damagedState
	caughtUp bool
}

func (r *laggingReplica) WaitApplied(context.Context, uint64) error {
	r.caughtUp = true
	return nil
}

func (r *laggingReplica) Ended(messages.CallID, int, messages.Known) ([]*messages.Call, bool, error) {
	return []*messages.Call{{}}, r.caughtUp, nil
}

func TestReplicaCatchesUpBeforeItReportsABatchAsMissing(t *testing.T) {
	replica := new(laggingReplica)
	p := &Partition{config: PartitionConfig{Group: replica, State: replica}}
	p.waiters.byBatch = map[messages.CallID][]*gathering{}
	p.waiters.open()
	if ended, err := p.AwaitSome(t.Context(), &messages.AwaitSomeRequest{First: messages.CallID{}.Bytes(), Count: 2}); len(ended) != 1 || err != nil {
		t.Errorf("got %v and %v", ended, err)
	}
}
