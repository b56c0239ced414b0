package tasks

import (
	"context"
	"errors"
	"time"

	"github.com/elasticcode/flow/internal/api/admission"
	"github.com/elasticcode/flow/internal/api/backend"
	"github.com/elasticcode/flow/internal/api/target"
	"github.com/elasticcode/flow/messages"
)

// sending is one call on its way to its partition. Its large arguments go ahead
// of it.
type sending struct {
	enqueue *messages.Enqueue
	largeArguments
	texts *messages.Arguments // with all of them in their places; nil: the call is told apart by them, or known to be new
}

func newSending(cluster backend.Cluster, e *messages.Enqueue) *sending {
	s := &sending{enqueue: e}
	if e.Content != nil {
		return s
	}
	whole, level := shallow(e.Arguments), cluster.Level()
	s.largeArguments = newLargeArguments(cluster, messages.CallIDFrom(e.Id).Partition(), messages.MaxInline, e.Arguments)
	if level < messages.LevelBlake3 {
		e.Content = target.Fingerprint(e.Socket, whole)
		return s
	}
	e.Content, s.texts = target.Fingerprint(e.Socket, e.Arguments), whole
	return s
}

// asBefore says whether a call that was refused may be one that was accepted before the network
// came to LevelBlake3, and has it told apart as it was then: by the texts of its arguments.
func (s *sending) asBefore(refusal error) bool {
	if s.texts == nil || !errors.Is(refusal, messages.Conflict) {
		return false
	}
	s.enqueue.Content, s.texts = target.Fingerprint(s.enqueue.Socket, s.texts), nil
	return true
}

// largeArguments is what goes to a partition ahead of the command that has some arguments:
// the largest of them, so that no more than most bytes stay.
type largeArguments struct {
	cluster backend.Cluster
	group   messages.GroupID
	all     []messages.Large
	stowed  time.Time
}

// newLargeArguments leaves references in the places of what goes ahead.
func newLargeArguments(cluster backend.Cluster, group messages.GroupID, most int, args *messages.Arguments) largeArguments {
	return largeArguments{cluster: cluster, group: group, all: messages.TakeApart(cluster.Level(), args.Places(), most)}
}

func (a *largeArguments) large() bool { return len(a.all) > 0 }

// stow brings large arguments to the partition, unless they were brought lately:
// they are not kept there for ever, and a call may wait for room for long.
func (a *largeArguments) stow(ctx context.Context) error {
	if !a.large() || time.Since(a.stowed) < messages.ValueKept/2 {
		return nil
	}
	if err := a.cluster.Bring(ctx, a.group, true, a.all); err != nil {
		return err
	}
	a.stowed = time.Now()
	return nil
}

// shallow copies arguments, but for the texts.
func shallow(a *messages.Arguments) *messages.Arguments {
	copied := &messages.Arguments{Positional: append([][]byte(nil), a.GetPositional()...)}
	for _, n := range a.GetNamed() {
		copied.Named = append(copied.Named, &messages.NamedValue{Name: n.Name, Value: n.Value})
	}
	return copied
}

// forget drops the texts of a request that was accepted: the call may run for
// long, and its client wait for it.
func forget(ctx context.Context, m *messages.RunRequest) {
	m.Data, m.Positional, m.Named = nil, nil, nil
	admission.ReservationOf(ctx).Accept()
}
