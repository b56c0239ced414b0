package agent

import (
	"fmt"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/messages"
)

// olderReady notifies a slot that the older commit of a call is ready, or failed to build.
type olderReady struct {
	lease *lease
	code  *pinnedCode
	err   error
}

// isOlder reports whether a call needs a different commit than the slot's worker runs. That happens
// if the code was replaced after the call's workflow or durable call started, or if the call belongs
// to a canary.
func (s *slot) isOlder(l *lease) bool { return l.start.Code != nil && l.start.Commit != s.job.commit }

// untilOtherCode returns how many calls the worker may hold. A call for an older commit runs alone.
func (s *slot) untilOtherCode(depth int) int {
	for i, l := range s.queue[:min(depth, len(s.queue))] {
		if s.isOlder(l) {
			return max(i, 1)
		}
	}
	return depth
}

// prepareOlder builds the environment for the call at the head of the queue. It reports whether the
// environment is ready, which it is if the pool has a worker for it.
func (s *slot) prepareOlder(self *actor.PID, l *lease) (ready bool) {
	if s.fed > 0 || l.fetching {
		return false
	}
	p := proto.CloneOf(s.job.object)
	l.start.Code.PutInto(p)
	code := &pinnedCode{key: keyOf(s.job.processor, p), limits: s.job.limits, canary: l.start.Canary}
	if code.environment, ready = s.pinned.prepared(code.key); ready {
		s.pin(l, code)
		return true
	}
	l.fetching = true
	session := s.ctx
	s.pool.Do(func() {
		m := &olderReady{lease: l, code: code}
		code.environment, m.err = s.code.Prepare(withProcessor(session, code.key.processor), p, func(string) {})
		code.environment.Processor, code.environment.Resources = code.key.processor, resourceRequest(code.key, p)
		code.environment.Code = code.key.code()
		s.system.Tell(self, m)
	})
	return false
}

// pin gives a lease its prepared commit. The setting concurrency of that commit applies.
func (s *slot) pin(l *lease, code *pinnedCode) {
	code.environment = atLevel(code.environment, s.level)
	if sharing := s.job.sharingOf(code.key, &code.environment); sharing != nil {
		code.sharing = *sharing
		code.sharing.Code = fmt.Sprint("pinned ", code.key, sharing.Calls, sharing.MaxCalls, sharing.Processes)
	}
	l.pinned = code
}

// olderReady runs the call, or returns it for another node. If no node can prepare the commit, the
// attempt fails and the socket's retry policy applies. A durable call stalls instead.
func (s *slot) olderReady(c actor.Context, m *olderReady) {
	l := m.lease
	if !s.holds(l) {
		return
	}
	l.fetching = false
	if m.err == nil {
		s.pin(l, m.code)
		s.feed(c)
		return
	}
	cause := "commit " + l.start.Commit + ", cannot be prepared on node " + s.name() + ": " + m.err.Error()
	why := &messages.Failure{Type: failureCodeGone, Message: "the code that the workflow started with, " + cause + "; rerun the workflow to continue with the current code"}
	if l.start.Canary {
		why.Message = "the canary's code, " + cause
	}
	if l.start.Turn != nil {
		why = &messages.Failure{Type: failureMissingCode, Message: "the code that the call is pinned to, " + cause}
	}
	s.refuse(c, l, messages.Outcome_EXCEPTION, why)
	s.feed(c)
	s.grant(c)
	s.proceed(c)
}
