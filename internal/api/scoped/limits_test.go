package scoped

import (
	"fmt"
	"testing"
	"time"

	"github.com/elasticcode/flow/internal/api/guard"
)

func TestRateAllowsABurstAndThenTwentyASecond(t *testing.T) {
	var l limiter
	now := time.Unix(1, 0)
	for _, step := range []struct {
		subject string
		after   time.Duration
		want    int
	}{{"ada", 0, 100}, {"bob", 0, 100}, {"ada", time.Second, 20}, {"ada", 49 * time.Millisecond, 0}, {"ada", 30 * time.Second, 100}} {
		now = now.Add(step.after)
		admitted := 0
		for range 200 {
			if _, ok := l.admit(quotaKey{subject: step.subject}, now); ok {
				admitted++
			}
		}
		if admitted != step.want {
			t.Errorf("%+v: admitted %d", step, admitted)
		}
	}
}

func TestARetryReplacesItsAbandonedRequest(t *testing.T) {
	q, _ := new(limiter).admit(quotaKey{}, time.Unix(1, 0))
	for i := range maxConcurrent {
		q.setCall(fmt.Sprint(i), "id")
	}
	if other, retry, second := q.enter("new"), q.enter("3"), q.enter("3"); other || !retry || second {
		t.Errorf("a new call fits: %v; a retry: %v; a concurrent retry: %v", other, retry, second)
	}
	if q.leave("3"); q.enter("new") {
		t.Error("an abandoned retry no longer counts")
	}
}

func TestOnlyUnusedQuotasAreDropped(t *testing.T) {
	var l limiter
	now := time.Unix(1, 0)
	of := func(subject string) *quota { q, _ := l.admit(quotaKey{subject: subject}, now); return q }
	idle, streaming, abandoned := of("idle"), of("streaming"), of("abandoned")
	streaming.enter("")
	abandoned.setCall("key", "id")
	if now = now.Add(time.Hour); of("idle") == idle || of("streaming") != streaming || of("abandoned") != abandoned {
		t.Error("wrong quotas after an hour")
	}
	if now = now.Add(2 * abandonedTTL); of("streaming") != streaming || of("abandoned") == abandoned {
		t.Error("wrong quotas after two days")
	}

	// Quotas are dropped only once a minute, because that examines all of them.
	l.quotas[quotaKey{subject: "old"}] = new(quota)
	for _, step := range []time.Duration{idleTTL - 1, 1} {
		now = now.Add(step)
		if of("streaming"); (l.quotas[quotaKey{subject: "old"}] == nil) != (step == 1) {
			t.Errorf("wrong quotas after another %v", step)
		}
	}

	// Abandoned calls are forgotten early only beyond the limit of quotas.
	l.quotas, abandoned = map[quotaKey]*quota{}, &quota{refilled: now, uses: map[string]use{"key": {call: "id"}}}
	for i := range maxQuotas {
		l.quotas[quotaKey{subject: fmt.Sprint(i)}] = abandoned
	}
	for i := range 2 { // the second request finds one quota too many
		now = now.Add(idleTTL)
		if l.admit(quotaKey{token: fmt.Sprint(i)}, now); len(l.quotas) != maxQuotas+1 {
			t.Errorf("request %d left %d quotas, want %d", i, len(l.quotas), maxQuotas+1)
		}
	}
}

func TestAQuotaExpiresExactlyAtItsLimit(t *testing.T) {
	for _, c := range []struct {
		call    string
		crowded bool
		after   time.Duration
	}{{"", false, time.Minute}, {"id", false, 24 * time.Hour}, {"id", true, time.Minute}} {
		q := &quota{uses: map[string]use{}}
		q.setCall("key", c.call)
		if end := q.refilled.Add(c.after); q.expired(end.Add(-1), c.crowded) || !q.expired(end, c.crowded) {
			t.Errorf("%+v: the quota expires at another time", c)
		}
	}
}

func TestOnlyTokensWithASubjectShareAQuota(t *testing.T) {
	for subject, want := range map[string]bool{"": false, "ada": true} {
		scope := guard.Scope{Creator: "web", Subject: subject}
		if got := quotaKeyOf(&guard.Holder{Scope: scope, Token: "a"}) == quotaKeyOf(&guard.Holder{Scope: scope, Token: "b"}); got != want {
			t.Errorf("with the subject %q, got %t", subject, got)
		}
	}
}
