package agent

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/elasticcode/flow/messages"
)

func TestReadHasAResultOnlyWithoutEffects(t *testing.T) {
	const ok, released = messages.Outcome_OK, messages.Outcome_RELEASED
	for want, responses := range map[string][]*Done{
		"result:":         {{Outcome: ok, Result: make([]byte, maxReadResult)}},
		"BUSY":            {{Outcome: released}},
		"REFUSED":         {{Outcome: released, Failure: new(messages.Failure)}, {Outcome: ok, Miss: 1}},
		"FALLBACK_EFFECT": {{Snooze: new(messages.Snooze)}, {Outcome: ok, Tree: []byte("{}")}},
		"FALLBACK_BLOBS":  {{Outcome: ok, Result: make([]byte, maxReadResult+1)}, {Outcome: ok, Result: []byte{0xff}}},
		"read_only":       {{Outcome: ok, Changes: &messages.Changes{DeleteState: true}}, {Outcome: ok, Changes: &messages.Changes{State: []byte("1")}}},
	} {
		for i, d := range responses {
			o := outcomeOfRead(new(lease), d)
			if o.Result = o.Result[:min(len(o.Result), 1)]; !strings.Contains(o.String(), want) {
				t.Errorf("response %d: got %v, want %s", i, o, want)
			}
		}
	}
}

func TestReadIsOutdatedOnlyIfItsServerCannotReadAMap(t *testing.T) {
	onStage(t, func(s *stage) {
		r := &read{ctx: s.t.Context(), query: func(_ context.Context, q *messages.OpenReadQuery) (*messages.QueryResponse, error) {
			s.note("query")
			return nil, stageErrors[q.Tag]
		}}
		for _, c := range [][3]string{{"tag", "1", "query, true COMPLETED"}, {"unknown", "1", "query, false OUTDATED"}, {"", "1", "true COMPLETED"}, {"tag", "{", "false COMPLETED"}} {
			l := &lease{reads: &mapReads{seat: &seat{crew: s.crew}, start: new(messages.Start), unleased: r}}
			l.reads.read(c[0], &messages.MapRange{Key: c[1]}, func(_ *messages.MapPage, err error) { s.note(err == nil, outcomeOfRead(l, new(Done)).Status) })
			s.expect(words("tag", c[0], "and key", c[1]), c[2])
		}
	})
}

func TestTimeLimitExcludesTheWaitForAProcess(t *testing.T) {
	const durable = messages.FunctionKind_FUNCTION_DURABLE
	for name, c := range map[string]struct {
		env  messages.Environment
		work Work
		late bool
	}{
		"durable":           {work: Work{Kind: durable}},
		"pinned":            {work: Work{Pinned: new(pinnedCode)}},
		"shared":            {env: messages.Environment{Sharing: new(messages.Sharing)}, late: true},
		"pinned durable":    {work: Work{Pinned: new(pinnedCode), Kind: durable}, late: true},
		"canary":            {work: Work{Pinned: &pinnedCode{canary: true}}, late: true},
		"pinned with units": {messages.Environment{Resources: new(messages.ResourceRequest)}, Work{Pinned: new(pinnedCode)}, true},
	} {
		onStage(t, func(s *stage) {
			o := &owner{system: s.crew.system, env: c.env, worker: s.handle(true)}
			o.feed(s, &feed{works: []work{{Work: c.work, limit: 10}, {limit: 20}}})
			s.expect(name, words("send 10ns running", !c.late, ", send 20ns running false"))
			s.actor = actor.ReceiveFunc(func(actor.Context) { s.note("timeout") })
			s.pass(5 + 10*time.Duration(oneIf(c.late)))
			o.events(s, []Event{Begun{}})
			s.run([]scriptLine{{name, words("after", 5+5*time.Duration(oneIf(c.late))), "timeout"}}, nil)
		})
	}
}

func TestOnlyIdleWorkersWithExitHooksStopGracefully(t *testing.T) {
	onStage(t, func(s *stage) {
		app := messages.Environment{App: "flow"}
		for o, want := range map[*owner]string{{}: "kill", {env: app}: "terminate", {env: messages.Environment{Edition: 1}}: "terminate", {env: app, fed: []work{{}}}: "kill"} {
			o.system, o.worker = s.crew.system, s.handle(true)
			o.kill()
			s.expect(words(o.env.App, o.env.Edition, len(o.fed)), want)
		}
	})
}

func TestUploadDelaysOnlyTheOutcomesOfItsSlotOrChain(t *testing.T) {
	for _, wide := range []bool{false, true} {
		s, sent := new(outcomeStream), []uint32{}
		for i, chain := range []string{"ada", "", "ada", "", "bob"} {
			s.waiting = append(s.waiting, &outcome{complete: &messages.Complete{Slot: "s", Attempt: uint32(i)}, unordered: wide, chain: chain, stowing: i < 2})
		}
		for _, one := range s.next() {
			sent = append(sent, one.complete.Attempt)
		}
		if want := map[bool]string{false: "[]", true: "[3 4]"}[wide]; words(sent) != want {
			t.Errorf("wide %t: sent %v, want %s", wide, sent, want)
		}
	}
}

func TestRestartsAndTagsCountTowardsTheSizeOfACommand(t *testing.T) {
	if got := weight(&messages.Complete{Restarts: []string{"a", "bc"}, SetTags: []string{"d=ef"}}); got != 7 {
		t.Errorf("got %d bytes, want 7", got)
	}
}
