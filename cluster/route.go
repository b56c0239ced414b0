package cluster

import (
	"context"
	"errors"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/cluster/peer"
	"github.com/elasticcode/flow/internal/shardquery"
	"github.com/elasticcode/flow/messages"
)

// Pauses between tries, while a group has no leader that this node can find.
const (
	minPause = 5 * time.Millisecond
	maxPause = 100 * time.Millisecond
	// A leadership that is handed over, or whose leader's process has died, has a successor within some
	// hundred milliseconds: until then nobody waits for longer than a part of that.
	soonPause = 20 * time.Millisecond
	soon      = 300 * time.Millisecond
	// maxHops is how often a hint is followed without a pause: two nodes may
	// each take the other for the leader.
	maxHops = 3
)

// task is one thing to be done by a group's leader.
type task struct {
	op    string
	group messages.GroupID
	again bool          // doing it twice does no harm
	any   bool          // any replica can do it
	limit time.Duration // for one try

	// unlimitedHere exempts a try at this node from the limit, which saves a timer. See Waiters for why that is safe.
	unlimitedHere bool
}

func (t task) subject() string { return t.group.Name() }

// route tries a task at one node after another until one has done it, it must
// not be tried again, or the context ends.
func (r *Router) route(ctx context.Context, t task, try func(ctx context.Context, to messages.NodeID) error) error {
	var last error
	t.limit = max(t.limit, r.config.MinTimeout)
	search := search{r: r, group: t.group}
	hops, pause, waited := 0, minPause, time.Duration(0)
	for {
		to, ok := search.next()
		if !ok {
			last = messages.Errorf(messages.Unavailable, t.op, t.subject(), "cannot route the request: this node does not know which nodes store the data; check that the other nodes are up, and try again")
		} else if last = r.tryFor(ctx, t, to, try); last == nil {
			if !t.any {
				r.leaders.set(t.group, to)
			}
			return nil
		}
		if ctx.Err() != nil {
			return r.ended(ctx, t, last)
		}
		if ok && !mayRetry(last, t.again) {
			return final(last, t)
		}
		r.leaders.forget(t.group, to)
		search.hint = leaderIn(last)
		if search.hint != "" && search.hint != to && hops < maxHops {
			hops++
			continue
		}
		hops = 0
		if why, remedy := r.config.Unserved(t.group); r.unserved.long(t.group, why) && (!t.any || search.hasAskedAll()) {
			return t.unserved(why, remedy)
		}
		select {
		case <-time.After(pause):
		case <-ctx.Done():
			return r.ended(ctx, t, last)
		}
		waited += pause
		if pause = min(2*pause, maxPause); waited < soon {
			pause = min(pause, soonPause)
		}
	}
}

// search looks for a group's leader.
type search struct {
	r     *Router
	group messages.GroupID
	hint  messages.NodeID // where the last one asked pointed
	tries int
	asked int // replicas asked in turn
}

// next is the node to try: where the last one pointed, where this node's
// replica sees its leader, where a task was done last time, or else each
// replica in turn. What is remembered may have died: every other time the
// replicas are asked.
func (s *search) next() (messages.NodeID, bool) {
	if to := s.hint; to != "" {
		s.hint = ""
		return to, true
	}
	s.tries++
	if s.tries%2 == 1 {
		if leader, ok := s.r.knownLeader(s.group); ok {
			return leader, true
		}
	}
	replicas := s.r.config.Placement(s.group)
	if len(replicas) == 0 {
		return "", false
	}
	to := replicas[s.asked%len(replicas)]
	s.asked++
	return to, true
}

// hasAskedAll reports whether each replica has had its turn.
func (s *search) hasAskedAll() bool { return s.asked >= len(s.r.config.Placement(s.group)) }

func (r *Router) knownLeader(group messages.GroupID) (messages.NodeID, bool) {
	if g, ok := r.config.Local.Group(group); ok {
		if leader, known := g.Leader(); known {
			return leader, true
		}
	}
	return r.leaders.get(group)
}

func (r *Router) tryFor(ctx context.Context, t task, to messages.NodeID, try func(context.Context, messages.NodeID) error) error {
	if t.unlimitedHere && to == r.config.Self {
		return try(ctx, to)
	}
	limited, cancel := context.WithTimeout(ctx, t.limit)
	defer cancel()
	err := try(limited, to)
	if err != nil && limited.Err() != nil && ctx.Err() == nil {
		return messages.Errorf(messages.Unavailable, t.op, t.subject(), "node %s did not respond within %v", to, t.limit)
	}
	return err
}

// mayRetry says whether a task that failed may be tried at another node.
func mayRetry(err error, again bool) bool {
	return errors.Is(err, peer.ErrNotSent) || errors.Is(err, messages.NotLeader) || again && passing(err)
}

// passing says whether an error tells of nodes, not of what was asked.
func passing(err error) bool {
	if shardquery.IsOutdated(err) {
		return false
	}
	return errors.Is(err, messages.NotLeader) || errors.Is(err, messages.Unavailable) || errors.Is(err, messages.Deadline) ||
		errors.Is(err, context.DeadlineExceeded) || errors.Is(err, context.Canceled)
}

// final is the error of a task that must not be tried again.
func final(err error, t task) error {
	if t.again || !passing(err) {
		return err
	}
	return messages.Errorf(messages.Unavailable, t.op, t.subject(), "the outcome is unknown: %v", err).WithHint("check whether the change was applied before you retry")
}

// ended is the error of a task whose context ended first.
func (r *Router) ended(ctx context.Context, t task, last error) error {
	if errors.Is(ctx.Err(), context.Canceled) {
		return ctx.Err()
	}
	if why, remedy := r.config.Unserved(t.group); why != "" {
		return t.unserved(why, remedy)
	}
	reason, hint := "the request timed out", "the request may still take effect; it is safe to retry with the same key or ID"
	failed := last != nil && !errors.Is(last, ctx.Err())
	if failed {
		reason += "; last error: " + last.Error()
	}
	if _, led := r.Leader(t.group); failed || !led {
		hint = "`flowcli network` shows groups without a leader; " + hint
	}
	return messages.Errorf(messages.Deadline, t.op, t.subject(), "%s", reason).WithHint("%s", hint)
}

func leaderIn(err error) messages.NodeID {
	var e *messages.Error
	if errors.As(err, &e) && errors.Is(err, messages.NotLeader) {
		return e.Leader
	}
	return ""
}

// repeatable says whether a command does no harm when it reaches the log
// twice. What is not described as such is not sent again.
func repeatable(m proto.Message) bool {
	t, ok := messages.TypeOf(m)
	return ok && t.Repeatable()
}

// leaders remembers who led the groups that have no replica here.
type leaders struct {
	mu sync.Mutex
	of map[messages.GroupID]messages.NodeID
}

func (l *leaders) get(g messages.GroupID) (messages.NodeID, bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	node, ok := l.of[g]
	return node, ok
}

func (l *leaders) set(g messages.GroupID, node messages.NodeID) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.of == nil {
		l.of = map[messages.GroupID]messages.NodeID{}
	}
	l.of[g] = node
}

// forget drops a node that turned out not to lead.
func (l *leaders) forget(g messages.GroupID, node messages.NodeID) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.of[g] == node {
		delete(l.of, g)
	}
}
