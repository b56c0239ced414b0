package flow

import (
	"bytes"
	"errors"
	"strconv"
	"sync"

	"github.com/elasticcode/flow/sdk/go/internal/wire"
)

// maxAhead limits the remembered states. Forgetting one only makes a method wait for a commit.
const maxAhead = 256

// aheadStates remembers what each actor's last method has left, which may not be committed yet.
type aheadStates struct {
	mu     sync.Mutex
	states map[actorKey]aheadState
}

type actorKey struct{ class, id string }

type aheadState struct {
	attempt, tag string
	state        raw
}

func (a *attempt) actorKey() actorKey { return actorKey{classOf(a.call.Function), a.context.ActorID} }

// ownTag returns the tag of the state that the attempt commits.
func (a *attempt) ownTag() string { return a.call.ID + "/" + strconv.Itoa(a.call.Attempt) }

// leaveTransaction returns an error if a method's predecessors may not have committed. The method is
// then repeated after they have. It also refuses the requests of an overdue attempt and of a live read.
func (a *attempt) leaveTransaction() error {
	if a.overdue.Load() {
		return errEnded
	}
	if a.context.Live {
		return errors.New("flow: a live read can use only its own actor, because other changes would not update its result; copy the data into this actor")
	}
	if a.context.After == "" {
		return nil
	}
	a.tooEarly.Store(true)
	return errors.New("flow: the method will run again when the actor's earlier methods have committed")
}

// start gives a method the state of its predecessor if it needs that, and reports whether it can run.
func (s *aheadStates) start(a *attempt) bool {
	if a.context.After == "" {
		return true
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	last := s.states[a.actorKey()]
	a.context.State, a.context.Tag = last.state, last.tag
	a.tooEarly.Store(last.attempt != a.context.After)
	return !a.tooEarly.Load()
}

// finish remembers what an attempt has left, and adds the tag that it started from to its response.
func (s *aheadStates) finish(a *attempt, r wire.Response) wire.Response {
	c := &a.context
	if !c.RunAhead && c.After == "" || r.Outcome == wire.Interrupted {
		return r
	}
	if a.tooEarly.Load() {
		return missed(1)
	}
	left, known := aheadState{a.ownTag(), c.Tag, c.State}, len(c.Maps) == 0
	if w := a.written; w != nil && (w.State != nil || w.DeleteState) {
		left.tag, left.state, known = left.attempt, w.State, known && !w.DeleteState && len(w.Maps) == 0
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if delete(s.states, a.actorKey()); s.states == nil || len(s.states) == maxAhead {
		s.states = map[actorKey]aheadState{}
	}
	if known && !bytes.Contains(left.state, []byte(blobTag)) {
		s.states[a.actorKey()] = left
	}
	if c.After != "" {
		open := []byte("{")
		if r.Changes != nil {
			open = append(r.Changes[:len(r.Changes)-1], ',')
		}
		r.Changes = append(strconv.AppendQuote(append(open, `"base":`...), c.Tag), '}')
	}
	return r
}
