package leader

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/elasticcode/flow/actors"
	"github.com/elasticcode/flow/internal/fault/plant"
	"github.com/elasticcode/flow/messages"
)

const (
	// tokenLifetime is how long a keep-alive can echo an acknowledgement's token and still count. A
	// node that can send but not receive is therefore silent.
	tokenLifetime = 2 * time.Second
	// longTokenLifetime replaces it for a session with LongTimeout, whose messages may wait in long queues.
	longTokenLifetime = 10 * time.Second
	// verifyEvery is the minimum time between two checks of leadership for acknowledgements.
	verifyEvery = 500 * time.Millisecond
)

// acknowledgements is the state of one term's acknowledgements of keep-alives.
type acknowledgements struct {
	// A token is base plus the nanoseconds since epoch. base is random, so that the tokens of other
	// leaders do not count.
	base  int64
	epoch time.Time

	waiting   map[string]*messages.KeepAlive // the latest of each session that needs a verified acknowledgement
	verifying bool
	began     time.Time // when the last verification began
	alarm     actors.AlarmClock
}

// Messages about acknowledgements that the leader sends itself.
type (
	acksDue       struct{}
	batchVerified struct {
		batch map[string]*messages.KeepAlive
		err   error
	}
)

func (a *acknowledgements) token() int64 { return a.base + int64(time.Since(a.epoch)) }

// issued returns when this leader issued a token.
func (a *acknowledgements) issued(token int64) time.Time {
	return a.epoch.Add(time.Duration(token - a.base))
}

// recent reports whether this leader issued a token within a lifetime.
func (a *acknowledgements) recent(token int64, lifetime time.Duration) bool {
	now := a.token()
	return token >= max(a.base, now-int64(lifetime)) && token <= now
}

// acknowledge responds to a keep-alive and reports whether it counts. Only a verified leader can
// declare attempts void or extend fences, so those responses wait for a check with a quorum. An
// idle network needs no such checks.
func (l *leader) acknowledge(c actor.Context, m *messages.KeepAlive, state messages.SessionState) (counts bool) {
	switch {
	case !l.acks.recent(m.Echo, tokenLifetime) && !(l.acks.recent(m.Echo, longTokenLifetime) && l.hasLongTimeout(m.Session)):
		l.sendAck(c, m, &messages.KeepAliveAck{})
		return false
	case len(m.Held) == 0 && !m.Fenced:
		l.sendAck(c, m, &messages.KeepAliveAck{Counted: true, Expiries: state.Expiries})
		return true
	}
	if l.acks.waiting == nil {
		l.acks.waiting = map[string]*messages.KeepAlive{}
	}
	l.acks.waiting[m.Session] = m
	l.verifyBatch(c)
	return true
}

func (l *leader) sendAck(c actor.Context, m *messages.KeepAlive, ack *messages.KeepAliveAck) {
	ack.Session, ack.Group, ack.Sent, ack.Token = m.Session, m.Group, m.Sent, l.acks.token()
	c.Send(actor.NewPID(m.Agent, actors.AgentName), ack)
}

// verifyBatch checks leadership once for all waiting keep-alives.
func (l *leader) verifyBatch(c actor.Context) {
	a := &l.acks
	if a.verifying || len(a.waiting) == 0 {
		return
	}
	if next := a.began.Add(verifyEvery); time.Now().Before(next) {
		a.alarm.Arm(l.system, c.Self(), next, &acksDue{})
		return
	}
	self, m := c.Self(), &batchVerified{batch: a.waiting}
	a.waiting, a.verifying, a.began = nil, true, time.Now()
	l.system.Go(func() {
		ctx, cancel := context.WithTimeout(l.ctx, SessionTimeout)
		defer cancel()
		if !plant.On(plant.AckUnverified) {
			m.err = l.verify(ctx)
		}
		l.system.Tell(self, m)
	})
}

// batchVerified acknowledges keep-alives that arrived before a successful check of leadership. Any
// later leader starts counting silence after they were sent.
func (l *leader) batchVerified(c actor.Context, m *batchVerified) {
	l.acks.verifying = false
	defer l.verifyBatch(c)
	if m.err != nil {
		return
	}
	for _, session := range slices.Sorted(maps.Keys(m.batch)) {
		state, keepAlive := l.config.State.Session(session), m.batch[session]
		if state.Open {
			l.sendAck(c, keepAlive, &messages.KeepAliveAck{Counted: true, Expiries: state.Expiries, Verified: true, Order: state.Order,
				Void: l.config.State.Void(session, keepAlive.Held)})
		}
	}
}
