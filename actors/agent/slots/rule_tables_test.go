package slots

import (
	"context"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/elasticcode/flow/actors/agent/stagetest"
	"github.com/elasticcode/flow/actors/agent/workerpool"
	"github.com/elasticcode/flow/internal/worker/contract"
	"github.com/elasticcode/flow/messages"
)

func TestReadIsOutdatedOnlyIfItsServerCannotReadAMap(t *testing.T) {
	onSlotStage(t, func(s *slotStage) {
		r := &read{ctx: s.T.Context(), query: func(_ context.Context, q *messages.OpenReadQuery) (*messages.QueryResponse, error) {
			s.Note("partition", "query")
			return nil, stagetest.Errors[q.Tag]
		}}
		for _, c := range []struct {
			tag, key string
			want     []string
		}{
			{"tag", "1", []string{"partition: query", "read: COMPLETED"}},
			{"unknown", "1", []string{"partition: query", "read: OUTDATED failed"}},
			{"", "1", []string{"read: COMPLETED"}},
			{"tag", "{", []string{"read: COMPLETED failed"}},
		} {
			l := &lease{reads: &mapReads{seat: &seat{Crew: s.crew}, start: new(messages.Start), unleased: r}}
			l.reads.read(c.tag, &messages.MapRange{Key: c.key}, func(_ *messages.MapPage, err error) {
				s.Note("read", outcomeOfRead(l, new(contract.Done)).Status, stagetest.Unless("failed", err != nil, false))
			})
			s.Expect(stagetest.Words("tag", c.tag, "and key", c.key), c.want...)
		}
	})
}

func TestTimeLimitExcludesTheWaitForAProcess(t *testing.T) {
	const durable = messages.FunctionKind_FUNCTION_DURABLE
	for name, c := range map[string]struct {
		env  messages.Environment
		work contract.Work
		late bool
	}{
		"durable":           {work: contract.Work{Kind: durable}},
		"pinned":            {work: contract.Work{Pinned: new(workerpool.PinnedCode)}},
		"shared":            {env: messages.Environment{Sharing: new(messages.Sharing)}, late: true},
		"pinned durable":    {work: contract.Work{Pinned: new(workerpool.PinnedCode), Kind: durable}, late: true},
		"canary":            {work: contract.Work{Pinned: &workerpool.PinnedCode{Canary: true}}, late: true},
		"pinned with units": {messages.Environment{Resources: new(messages.ResourceRequest)}, contract.Work{Pinned: new(workerpool.PinnedCode)}, true},
	} {
		onSlotStage(t, func(s *slotStage) {
			o := &owner{system: s.crew.system, env: c.env, worker: s.handle(true)}
			o.feed(s, &feed{works: []work{{Work: c.work, limit: 10}, {limit: 20}}})
			s.Expect(name, stagetest.Words("process: send time-limit=10ns", stagetest.Unless("running", !c.late, false)), "process: send time-limit=20ns")
			s.Subject = actor.ReceiveFunc(func(actor.Context) { s.Note("call", "timeout") })
			s.Pass(5 + 10*time.Duration(stagetest.OneIf(c.late)))
			o.events(s, []contract.Event{contract.Begun{}})
			s.Expect(name + " before its limit")
			remaining := 5 + 5*time.Duration(stagetest.OneIf(c.late))
			s.Pass(remaining)
			s.Expect(name, "[+"+remaining.String()+"] call: timeout")
		})
	}
}

func TestOnlyIdleWorkersWithExitHooksStopGracefully(t *testing.T) {
	onSlotStage(t, func(s *slotStage) {
		app := messages.Environment{App: "flow"}
		for o, want := range map[*owner]string{{}: "kill", {env: app}: "terminate", {env: messages.Environment{Root: "."}}: "terminate", {env: app, fed: []fedWork{{}}}: "kill"} {
			o.system, o.worker = s.crew.system, s.handle(true)
			o.kill()
			s.Expect(stagetest.Words(o.env.App, o.env.Root, len(o.fed)), "process: "+want)
		}
	})
}
