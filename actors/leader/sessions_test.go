package leader

import (
	"testing"
	"time"

	"github.com/elasticcode/flow/actors"
	"github.com/elasticcode/flow/messages"
)

func TestStalledLeaderWaitsOnceMoreForKeepAlives(t *testing.T) {
	name, start := messages.SessionID{Node: "a", Boot: 1}.String(), time.Unix(1000, 0)
	late := SessionTimeout + time.Minute
	type check struct {
		at  time.Duration
		due bool
	}
	for _, test := range []struct {
		name   string
		gone   *nodeGone // reported just before the first check
		checks []check
	}{
		{"on time", nil, []check{{SessionTimeout - 1, false}, {SessionTimeout + stalledAfter, true}}},
		{"stalled", nil, []check{{late, false}, {late + SessionTimeout - 1, false}, {late + SessionTimeout, true}}},
		{"stalled twice", nil, []check{{late, false}, {2 * late, true}}},
		{"reported dead", &nodeGone{"a", 1, true}, []check{{SessionTimeout - 1, true}}},
		{"reported dead too soon", &nodeGone{"a", 1, true}, []check{{downTimeout - 1, false}, {downTimeout, true}}},
		{"restarted", &nodeGone{"a", 1, false}, []check{{late, true}}},
	} {
		s := newSessions()
		s.watch(name, start)
		s.alive(name, start)
		if test.gone != nil {
			s.gone(test.gone, start.Add(test.checks[0].at))
		}
		for _, c := range test.checks {
			if got := len(s.due(start.Add(c.at))) == 1; got != c.due {
				t.Errorf("%s: due after %v is %v, want %v", test.name, c.at, got, c.due)
			}
		}
	}
	s := newSessions()
	s.watch(name, start)
	if s.gone(&nodeGone{"a", 1, true}, start); len(s.due(start)) != 1 {
		t.Error("a dead node that has never reached this leader is not due immediately")
	}
}

func TestOnlyTheLeadersOwnLiveSessionHasTheLongTimeout(t *testing.T) {
	l := &leader{Partition: &Partition{system: &actors.System{Node: "a"}}, sessions: newSessions()}
	for _, test := range []struct {
		session     messages.SessionID
		heard, want bool
	}{
		{messages.SessionID{Node: "a", Boot: 2}, true, true},
		{messages.SessionID{Node: "a", Boot: 1}, false, false}, // of the process before a restart
		{messages.SessionID{Node: "b", Boot: 1}, true, false},
	} {
		name := test.session.String()
		if l.sessions.watch(name, time.Time{}); test.heard {
			l.sessions.alive(name, time.Time{})
		}
		if got := l.hasLongTimeout(name); got != test.want {
			t.Errorf("session %s: got %v, want %v", name, got, test.want)
		}
	}
	if l.hasLongTimeout(messages.SessionID{Node: "a", Boot: 3}.String()) {
		t.Error("a session that is not watched has the long timeout")
	}
}
