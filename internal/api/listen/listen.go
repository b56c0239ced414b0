// Package listen tells clients what happens, from all partitions: those who listen to the same share
// what a node hears.
package listen

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"connectrpc.com/connect"

	"github.com/elasticcode/flow/internal/api/backend"
	"github.com/elasticcode/flow/internal/api/rpc"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/messages"
)

var channels = []string{"task", "log", "output", "lifecycle"}

// Service serves those who listen.
type Service struct {
	cluster  backend.Cluster
	reads    *backend.Reader
	listened broadcasts
}

// New makes the service, which api.New serves.
func New(cluster backend.Cluster, reads *backend.Reader) *Service {
	return &Service{cluster: cluster, reads: reads}
}

// Listen tells what happens, from all partitions, until the client goes.
func (s *Service) Listen(ctx context.Context, request *connect.Request[messages.ListenRequest], stream *connect.ServerStream[messages.Notice]) error {
	l, err := s.listener(ctx, request.Msg)
	if err != nil {
		return rpc.Annotate(ctx, err, "listen", request.Msg.Name)
	}
	groups, err := s.reads.Partitions(ctx)
	if err != nil {
		return rpc.Annotate(ctx, err, "listen", request.Msg.Name)
	}
	heard, backlog := s.listened.join(ctx, l, groups)
	defer s.listened.leave(heard, backlog)
	select {
	case <-heard.ready:
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	if err := stream.Send(&messages.Notice{State: "listening", Room: request.Msg.Name, Date: time.Now().UnixMicro()}); err != nil {
		return err
	}
	for {
		m, err := backlog.take(ctx)
		if err != nil {
			return err
		}
		if err := stream.Send(m); err != nil {
			return err
		}
	}
}

// listener hears what a client has asked for.
type listener struct {
	*Service
	request  *messages.ListenRequest
	run      messages.CallID
	audience *audience // that client, and others who have asked for the same
}

func (s *Service) listener(ctx context.Context, m *messages.ListenRequest) (*listener, error) {
	const op = "listen"
	l := &listener{Service: s, request: m}
	for _, c := range m.Channels {
		if !slices.Contains(channels, c) {
			return nil, messages.Errorf(messages.Invalid, op, m.Name, "unknown channel %q", c).WithHint("valid channels are task, log, output and lifecycle")
		}
	}
	if m.Tracking != "" {
		run, err := messages.ParseCallID(m.Tracking)
		if err != nil {
			return nil, err
		}
		l.run = run
	}
	if m.Since < 0 || m.Since > time.Now().Add(time.Minute).UnixMicro() {
		return nil, messages.Errorf(messages.Invalid, op, m.Name, "the field \"since\" must be a time in the past")
	}
	known, err := l.known(ctx)
	if err == nil && !known {
		err = messages.Errorf(messages.NotFound, op, m.Name, "no socket, processor or queue has this name").
			WithHint("specify a socket, a processor, a queue, QUEUE.PROCESSOR, or * for everything")
	}
	return l, err
}

// hear hears all there is to, until ctx ends. It closes ready when what is sent from then on is heard.
func (l *listener) hear(ctx context.Context, groups []messages.GroupID, ready chan<- struct{}) {
	var running sync.WaitGroup
	defer running.Wait()
	began := time.Now().UnixMicro()
	asked := make(chan struct{}, len(groups)) // each partition once
	for _, group := range groups {
		p := l.partition(group, began, sync.OnceFunc(func() { asked <- struct{}{} }))
		running.Go(func() { p.follow(ctx) })
	}
	running.Go(func() { l.followAdded(ctx, len(groups), began) })
	if l.hears("lifecycle") {
		told, changed := l.changes(ctx, 0, l.request.Since > 0) // before the client knows, so that it misses none
		running.Go(func() { l.lifecycle(ctx, told, changed) })
	}
	for range groups {
		select {
		case <-asked:
		case <-ctx.Done():
			return
		}
	}
	close(ready)
}

// followAdded follows the partitions that are added after the first known ones, until ctx ends.
func (l *listener) followAdded(ctx context.Context, known int, began int64) {
	var running sync.WaitGroup
	defer running.Wait()
	for {
		changed := l.reads.Changed()
		groups, _ := l.reads.Partitions(ctx) // on error, the next model change retries
		for ; known < len(groups); known++ {
			p := l.partition(groups[known], began, func() {})
			p.question.Since = cmp.Or(p.question.Since, began) // it may have calls already
			running.Go(func() { p.follow(ctx) })
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return
		}
	}
}

func (l *listener) hears(channel string) bool {
	return len(l.request.Channels) == 0 || slices.Contains(l.request.Channels, channel)
}

// lifecycle tells how the status of processors changes, behind an entry of the log.
func (l *listener) lifecycle(ctx context.Context, told uint64, changed <-chan struct{}) {
	for {
		select {
		case <-changed:
			told, changed = l.changes(ctx, told, true)
		case <-ctx.Done():
			return
		}
	}
}

// changes tells, if it is to, how processors have changed behind an entry of the
// log; and gives the entry up to which that is, and what is closed when there may
// be more.
func (l *listener) changes(ctx context.Context, after uint64, tell bool) (told uint64, changed <-chan struct{}) {
	told, changed = after, l.reads.Changed() // before the view, so that no change falls between
	_ = l.reads.View(ctx, func(view kv.View, applied uint64) error {
		if tell {
			l.tellChanges(view, after)
		}
		told = applied
		return nil
	})
	return told, changed
}

// tellChanges tells the changes behind an entry of the log, in its order.
func (l *listener) tellChanges(view kv.View, after uint64) {
	type change struct {
		*messages.StatusChange
		of *messages.Object
	}
	var changes []change
	for o := range all(view, messages.Kind_KIND_PROCESSOR) {
		if !l.everything() && o.Name != l.request.Name && o.Id != l.request.Name {
			continue
		}
		for _, m := range model.History(view, o.Id, after) {
			if m.Time >= l.request.Since {
				changes = append(changes, change{m, o})
			}
		}
	}
	slices.SortStableFunc(changes, func(a, b change) int { return cmp.Compare(a.Index, b.Index) })
	for _, m := range changes {
		l.audience.add(&messages.Notice{Channel: "lifecycle", State: m.Status, Date: m.Time, Room: m.of.Name, Module: m.of.GetProcessor().GetModule(), Message: m.Message})
	}
}
