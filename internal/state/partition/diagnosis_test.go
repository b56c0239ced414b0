package partition_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/outbox"
	"github.com/elasticcode/flow/internal/state/partition"
	"github.com/elasticcode/flow/internal/state/partition/apply"
	. "github.com/elasticcode/flow/internal/state/partition/partitiontest"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/journal"
	"github.com/elasticcode/flow/internal/state/partition/state/keyed"
	"github.com/elasticcode/flow/internal/state/partition/state/metric"
	"github.com/elasticcode/flow/internal/state/partition/state/processor"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/internal/state/partition/state/wait"
	"github.com/elasticcode/flow/messages"
)

func TestBacklogOfEachSituation(t *testing.T) {
	type backlog = messages.Backlog
	queued := func(n int64) *backlog { return &backlog{Runnable: n, MeanRunTime: 10 * Second, OldestRunnable: Second} }
	limitedBy := func(d *messages.DeclaredLimit, settings *socketConfig, names ...string) func(fixture) {
		return func(f fixture) {
			d.Name = "llm"
			f.Declare(d)
			f.change("both", settings)
			f.send("both", names...)
		}
	}
	var pairs []string // two calls for each of 66 keys
	for i := range 2 * 66 {
		pairs = append(pairs, fmt.Sprintf("%c%d", '0'+i/2, i))
	}
	twoEach := &socketConfig{Keys: &messages.KeyRules{Concurrency: 2}}
	base := newFixture(t)
	for name, c := range map[string]struct {
		prepare func(fixture)
		want    *backlog
	}{
		"idle":      {func(fixture) {}, &backlog{}},
		"disk hold": {func(f fixture) { f.send("A", "a"); f.Do(&messages.SetDiskHold{On: true}) }, &backlog{}},
		"missing functions": {func(f fixture) {
			f.send("A", "a")
			f.send("limited", "b")
			f.deploy(&processorConfig{Missing: []string{"A", "limited"}})
		}, &backlog{}},
		"suspended schedule": {func(f fixture) {
			f.send("A", "a")
			f.change("A", &socketConfig{Schedule: &messages.Schedule{Suspended: true}})
		}, &backlog{}},
		"beat slot":  {func(f fixture) { f.send("tick", "a"); f.grant(&messages.Grant{Beat: true, Window: 1}) }, &backlog{}},
		"aborting":   {func(f fixture) { f.start("A", "a"); f.Cancel("a") }, &backlog{Running: 1}},
		"prefetched": {func(f fixture) { f.send("A", "a", "b"); f.lease() }, &backlog{Running: 1, Runnable: 1, MeanRunTime: Second / 100, OldestRunning: Second}},
		"oldest in the first slot": {func(f fixture) {
			f.start("A", "a")
			f.Later(Second)
			f.send("A", "b")
			f.grant(&messages.Grant{Slot: "t", Window: 1})
		}, &backlog{Running: 2, OldestRunning: 2 * Second}},
		"woken in a paused socket": {func(f fixture) {
			f.Answer(f.start("durable", "a"), messages.Outcome_RELEASED)
			f.send("durable", "b")
			f.change("durable", &socketConfig{Paused: true})
		}, &backlog{Runnable: 1, MeanRunTime: Second / 10}},
		"queues": {func(f fixture) {
			f.deploy(withMailQueue(oldImage))
			f.start("mail.send", "a")
			f.send("A", "b")
		}, &backlog{Running: 1, OldestRunning: Second, Runnable: 1, MeanRunTime: 10 * Second, OldestRunnable: Second,
			Queues: []*backlog{{Name: "idle", NoNode: true}, {Name: "mail", Running: 1, OldestRunning: Second}}}},
		"one place for two sockets": {func(f fixture) { f.send("limited", "a"); f.send("both", "b") }, queued(1)},
		"paused key of a limit": {func(f fixture) {
			f.override(&messages.OverrideLimit{Key: new("a"), Paused: new(true)})
			f.send("both", "a")
			f.send("limited", "b")
		}, queued(1)},
		"paused socket of a limit": {limitedBy(&messages.DeclaredLimit{}, &socketConfig{Paused: true}, "a"), &backlog{}},
		"concurrency of mailboxes": {limitedBy(&messages.DeclaredLimit{}, twoEach, "a1", "a2", "a3", "b"), queued(3)},
		"rate of mailboxes":        {limitedBy(&messages.DeclaredLimit{}, &socketConfig{Keys: &messages.KeyRules{Concurrency: 2, Rate: "1/h"}}, "a1", "a2", "b"), queued(2)},
		"rate of a limit":          {limitedBy(&messages.DeclaredLimit{RateLimit: "12/m"}, twoEach, "a", "b", "c"), queued(2)},
		"keys after 64 count once": {limitedBy(&messages.DeclaredLimit{}, twoEach, pairs...), queued(2*64 + 2)},
	} {
		base.run(name, func(f fixture) {
			c.prepare(f)
			c.want.Processor, c.want.Name = "P", "proc"
			f.same("backlog", partition.Backlogs(f.State, f.Now+Second)[0], c.want)
		})
	}
}

func TestActivityOfEachSituation(t *testing.T) {
	type activity = messages.SocketActivity
	loseNode := func(f fixture, boots ...int) {
		for _, boot := range boots {
			f.grant(&messages.Grant{Session: fmt.Sprint("lost/", boot), Window: 9, Kind: messages.SlotKind_SLOT_WIDE})
			f.Do(&messages.EndSession{Session: fmt.Sprint("lost/", boot)})
		}
	}
	failMany := func(f fixture, n int) {
		f.Batch("A", "many", n)
		var failures []proto.Message
		for _, s := range f.lease() {
			failures = append(failures, &messages.Complete{Session: s.Session, Slot: s.Slot, Call: s.Call, Attempt: s.Attempt, Outcome: messages.Outcome_EXCEPTION})
		}
		f.Entry(failures...)
	}
	// retryMany fails n calls. The first 128, which is as many as a query reads, then run again.
	retryMany := func(f fixture, n int) {
		f.change("A", &socketConfig{Retrydelay: Int64(0)})
		failMany(f, n)
		f.window(128)
	}
	base, a, pinned := newFixture(t), ID("a").Bytes(), ID("pinned").Bytes()
	for name, c := range map[string]struct {
		prepare func(fixture)
		want    *activity
	}{
		"retry beside a call":  {func(f fixture) { f.fail("A", "a"); f.send("A", "b") }, &activity{Socket: "A", Retrying: 1, FailedAttempts: 1, OldestWait: Second}},
		"retry in its mailbox": {func(f fixture) { f.fail("ordered", "a"); f.Do(&messages.RetryNow{Call: a}) }, &activity{Socket: "ordered", Retrying: 1, FailedAttempts: 1}},
		"key with a free permit": {func(f fixture) {
			f.change("keyed", &socketConfig{Keys: &messages.KeyRules{Concurrency: 2}})
			f.fail("keyed", "a")
			f.send("keyed", "a2")
		}, &activity{Socket: "keyed", Retrying: 1, FailedAttempts: 1, OldestWait: Second}},
		"key that waits in a limit": {func(f fixture) {
			f.change("both", &socketConfig{Keys: &messages.KeyRules{Concurrency: 2}})
			f.fail("both", "a")
			f.send("both", "a2")
		}, &activity{Socket: "both", Retrying: 1, FailedAttempts: 1, OldestWait: Second}},
		"step that blocks an actor": {func(f fixture) {
			f.awaitSteps("pay", "a", 1)
			f.Answer(f.lease()[0], messages.Outcome_EXCEPTION)
			f.send("add", "a2")
		}, &activity{Socket: "pay", Retrying: 1, FailedAttempts: 1, BlockedWait: Second}},
		"many running retries": {func(f fixture) { retryMany(f, 128) }, &activity{Socket: "A"}},
		"one more that waits":  {func(f fixture) { retryMany(f, 129) }, &activity{Socket: "A", Retrying: 129, FailedAttempts: 129}},
		"one that waits before many that run": {func(f fixture) {
			f.send("A", "a")
			f.change("A", &socketConfig{Retrydelay: Int64(600_000)})
			f.Answer(f.lease()[0], messages.Outcome_EXCEPTION)
			retryMany(f, 127)
			f.send("A", "b")
		}, &activity{Socket: "A", Retrying: 128, FailedAttempts: 128}},
		"retry that has returned a workflow": {func(f fixture) {
			f.fail("A", "a")
			f.Do(&messages.RetryNow{Call: a})
			f.Answer(f.lease()[0], messages.Outcome_OK, func(c *messages.Complete) {
				c.Result = nil
				c.Workflow, _ = proto.Marshal(WorkflowOf(f.T, "returned", `{"event": "signed"}`, "1"))
			})
		}, &activity{Socket: "A"}},
		"loss after other retries": {func(f fixture) { failMany(f, 127); f.send("A", "a"); loseNode(f, 1, 2) }, &activity{Socket: "A", Retrying: 128, FailedAttempts: 127, LostCall: a, Losses: 2}},
		"loss that is not read":    {func(f fixture) { failMany(f, 128); f.send("A", "a"); loseNode(f, 1, 2) }, &activity{Socket: "A", Retrying: 129, FailedAttempts: 128}},
		"child of a busy actor": {func(f fixture) {
			f.start("add", "p")
			f.send("add", "p2")
			child := EnqueueOf("A", "a")
			child.Parent = ID("p").Bytes()
			f.Do(child)
			f.Answer(f.lease()[0], messages.Outcome_EXCEPTION)
		}, &activity{Socket: "A", Retrying: 1, FailedAttempts: 1}},
		"method of the current version": {func(f fixture) {
			f.pin("pay")
			f.Do(&messages.SetDiskHold{On: true})
			f.upgrade(&processorConfig{})
		}, &activity{Socket: "pay"}},
		"woken with a substitute": {func(f fixture) {
			f.Answer(f.start("pay", "a"), messages.Outcome_RELEASED)
			f.Do(&messages.SetDiskHold{On: true})
			c := withoutMethod("pay")
			c.Versions, c.MissingMethods[0].Version = []string{newImage}, newImage
			f.deploy(c)
		}, &activity{Socket: "pay"}},
		"one loss":              {func(f fixture) { f.send("A", "a"); loseNode(f, 1); f.Answer(f.lease()[0], messages.Outcome_EXCEPTION) }, &activity{Socket: "A", Retrying: 1, FailedAttempts: 1}},
		"equal losses":          {func(f fixture) { f.send("A", "a", "b"); loseNode(f, 1, 2) }, &activity{Socket: "A", Retrying: 2, LostCall: a, Losses: 2}},
		"older call of a limit": {func(f fixture) { f.send("both", "a"); f.Later(Second); f.send("limited", "b") }, &activity{Socket: "limited", OldestWait: Second}},
		"paused key of a limit": {func(f fixture) {
			f.override(&messages.OverrideLimit{Key: new("a"), Paused: new(true)})
			f.send("both", "a")
		}, &activity{Socket: "both"}},
		"stalled method":      {func(f fixture) { f.Answer(f.start("pay", "a"), messages.Outcome_STALLED) }, &activity{Socket: "pay", Stalled: 1}},
		"method just removed": {func(f fixture) { f.deploy(withoutMethod("pay")); f.send("pay", "a") }, &activity{Socket: "pay", OldestWait: Second}},
		"woken method":        {func(f fixture) { f.Answer(f.start("pay", "a"), messages.Outcome_RELEASED) }, &activity{Socket: "pay"}},
		"woken without a method": {func(f fixture) {
			f.Answer(f.start("pay", "a"), messages.Outcome_RELEASED)
			f.deploy(withoutMethod("pay"))
		}, &activity{Socket: "pay", StrandedCall: a}},
		"version with a node": {func(f fixture) {
			f.pin("pay")
			f.upgrade(&processorConfig{Versions: []string{oldImage}, Missing: []string{"Cart.pay"}})
		}, &activity{Socket: "pay"}},
		"version without a node":  {func(f fixture) { f.pin("pay"); f.upgrade(withoutMethod("pay")) }, &activity{Socket: "pay", StrandedCall: pinned, StrandedVersion: oldImage}},
		"step without a node":     {func(f fixture) { f.awaitSteps("pay", "a", 1); f.upgrade(withoutMethod("pay")) }, &activity{Socket: "pay", StrandedCall: a, StrandedVersion: oldImage}},
		"function without a node": {func(f fixture) { f.pin("durable"); f.upgrade(&processorConfig{Missing: []string{"durable"}}) }, &activity{Socket: "durable"}},
		"another socket's version": {func(f fixture) {
			f.pin("durable")
			f.upgrade(&processorConfig{Missing: []string{"Cart.pay", "durable"}})
			f.send("pay", "a")
		}, &activity{Socket: "pay", OldestWait: Second}},
	} {
		base.run(name, func(f fixture) {
			c.prepare(f)
			all := partition.Activity(f.State, &messages.ActivityQuery{Sockets: []string{c.want.Socket, "tick"}}, f.Now+Second)
			if len(all) != 1 {
				f.T.Fatalf("got %v, want one active socket", all)
			}
			all[0].Queued, all[0].Running = 0, 0
			f.same("activity", all[0], c.want)
			f.same("sockets with problems", len(partition.Problems(f.State, f.Now+Second)), min(c.want.Retrying, 1))
		})
	}
}

func TestActivityCountsTheRequestedMinutes(t *testing.T) {
	f := newFixture(t)
	f.Ok(f.start("A", "a"))
	f.Later(2 * metric.Minute)
	f.change("ordered", &socketConfig{Retries: Int32(0)})
	for minutes, want := range []int{1, 0, 0, 1} {
		f.same(fmt.Sprint("active sockets with minutes=", minutes), len(partition.Activity(f.State, &messages.ActivityQuery{Minutes: int64(minutes)}, f.Now)), want)
	}
	f.fail("ordered", "b")
	f.same("an old failure", partition.Activity(f.State, &messages.ActivityQuery{Minutes: 1}, f.Now+metric.Hour)[0], &messages.SocketActivity{Socket: "ordered", LastFailed: true})
}

// blockOn submits a call for which a running call waits.
func (f fixture) blockOn(parent, socket, name string) {
	e := WithKey(socket, name, name[:1])
	e.Parent, e.Blocking = ID(parent).Bytes(), true
	f.Do(e)
	f.lease()
}

// Each case explains the call x. Its key is the cause and the end of the text.
func TestExplanationOfEachSituation(t *testing.T) {
	snooze := func(f fixture, name string) {
		f.Answer(f.start("limited", name), messages.Outcome_EXCEPTION, func(c *messages.Complete) { c.Snooze = &messages.Snooze{After: 5000, Pause: messages.PauseLimit} })
	}
	cycle := func(d *messages.DeclaredLimit, holders ...string) func(fixture) {
		return func(f fixture) {
			d.Name = "llm"
			f.Declare(d)
			f.send("limited", holders...)
			f.lease()
			f.blockOn("a", "A", "middle")
			f.blockOn("middle", "limited", "x")
		}
	}
	base := newFixture(t)
	for want, prepare := range map[[2]string]func(fixture){
		{partition.Turn, "llm has a free place, but all slots are busy"}: func(f fixture) { f.start("A", "a"); f.window(1); f.send("limited", "x") },
		{partition.SharedLimit, "llm is rate limited to 1/h"}: func(f fixture) {
			f.override(&messages.OverrideLimit{Rate: new("1/h")})
			f.Ok(f.start("limited", "a"))
			f.send("limited", "x")
		},
		{partition.SharedLimit, "paused by a snooze until " + apply.TimeText(AMomentAgo+5*Second)}: func(f fixture) { snooze(f, "a"); f.send("limited", "x") },
		{partition.SharedLimit, "llm is paused"}: func(f fixture) {
			f.start("limited", "a")
			f.override(&messages.OverrideLimit{Key: new(""), Concurrency: Int32(1)})
			f.override(&messages.OverrideLimit{Paused: new(true)})
			f.send("limited", "x")
		},
		{partition.SharedLimit, "its concurrency limit of 2"}: cycle(&messages.DeclaredLimit{KeyConcurrency: 2}, "a", "b"),
		{partition.Deadlock, "or raise the concurrency"}:      cycle(&messages.DeclaredLimit{KeyConcurrency: 1}, "a"),
		{partition.Retry, ""}: func(f fixture) {
			snooze(f, "x")
			f.After(5 * Second)
			f.Answer(f.lease()[0], messages.Outcome_EXCEPTION)
		},
		{partition.NoWorker, "no node has --beat"}:              func(f fixture) { f.deploy(withMailQueue(oldImage)); f.send("tick", "x") },
		{partition.NoWorker, "worker -Q mail"}:                  func(f fixture) { f.deploy(withMailQueue("")); f.send("mail.send", "x") },
		{partition.Version, "lacks the function send"}:          func(f fixture) { f.deploy(withMailQueue(newImage, "send")); f.send("mail.send", "x") },
		{partition.Version, "free slot of version " + newImage}: func(f fixture) { f.deploy(withMailQueue(newImage)); f.send("mail.send", "x") },
		{partition.Turn, ""}:                                    func(f fixture) { f.deploy(withMailQueue(oldImage)); f.window(1); f.send("mail.send", "a", "x") },
		{partition.NoWorker, ""}: func(f fixture) { // no slot suits the call, and the pause does not apply to it
			f.Answer(f.start("durable", "x"), messages.Outcome_RELEASED)
			f.change("durable", &socketConfig{Paused: true})
			f.grant(&messages.Grant{Slot: "beat", Beat: true, Window: 1})
			f.grant(&messages.Grant{Slot: "alone", Kind: messages.SlotKind_SLOT_ALONE, Window: 1})
		},
		{partition.Turn, "behind another call of its key"}: func(f fixture) { f.start("A", "a"); f.window(1); f.send("keyed", "x0", "x") },
		{partition.NoWorker, "no worker"}:                  func(f fixture) { f.deploy(withBeat(oldImage)); f.send("tick", "x") },
		{partition.Version, "free slot of version " + oldImage}: func(f fixture) { // only unpinned calls lack a node
			f.change("mail.send", &socketConfig{Kind: messages.FunctionKind_FUNCTION_DURABLE})
			f.Answer(f.start("mail.send", "x"), messages.Outcome_RELEASED)
			c := withMailQueue("")
			c.Commit, c.Versions, c.Routing.Queues[1].Versions = newImage, []string{oldImage}, []string{oldImage}
			f.deploy(c)
		},
		{keyed.AtLimit, "of the missing method add"}: func(f fixture) {
			f.deploy(withoutMethod("add"))
			f.send("add", "x0")
			f.After(messages.MissingMethodTimeout.Microseconds())
			f.send("pay", "x")
		},
		{partition.NoCPU, ""}: func(f fixture) { // the stalled call has only one of the key's two permits
			f.deploy(&processorConfig{Concurrency: 1})
			f.change("stalling", &socketConfig{Keys: &messages.KeyRules{Concurrency: 2}})
			f.fail("stalling", "x0")
			f.send("stalling", "x")
		},
		{keyed.AtLimit, "its concurrency limit of 1"}: func(f fixture) { f.fail("stalling", "a"); f.start("keyed", "x0"); f.send("keyed", "x") },
	} {
		base.run(want[0]+" "+want[1], func(f fixture) {
			prepare(f)
			why, _ := partition.Explain(f.State, ID("x"), f.Now)
			if text, _, _ := strings.Cut(why.Text, "; call "); why.Cause != want[0] || !strings.HasSuffix(text, want[1]) {
				f.T.Errorf("the explanation is %v", why)
			}
		})
	}
}

func TestStalledStepIsReportedAndRetriedWithItsFunction(t *testing.T) {
	f := newFixture(t)
	f.deploy(&processorConfig{AfterRetries: messages.AfterRetriesStall})
	f.awaitSteps("durable", "parent", 2)
	step := f.lease()[1]
	f.Answer(step, messages.Outcome_EXCEPTION)
	f.Answer(f.start("pay", "method"), messages.Outcome_STALLED)
	why, _ := partition.Explain(f.State, ID("parent"), f.Now)
	f.same("the blocking call", why.Behind, messages.CallIDFrom(step.Call))
	f.same("stalled calls", partition.Count(f.State, "durable").Stalled, 1)
	for q, want := range map[*messages.ListCallsRequest]int{{}: 2, {Socket: "durable"}: 1, {Durable: true}: 1, {Socket: "A"}: 0} {
		q.Stalled = true
		f.same(q.String(), partition.ListCalls(f.State, q, nil, 0, f.Now).Total, want)
	}
	for asked, want := range map[bool]int{false: 0, true: 1} {
		f.same("stalled durable calls of the pin", partition.QueryPins(f.State, &messages.PinsQuery{Processor: "P", Stalled: asked})[0].Stalled, want)
	}
	f.Refuse(messages.NotFound, "no such call", &messages.RetryNow{Call: ID("unknown").Bytes()})
	for _, name := range []string{"parent", "method"} {
		for i, stalled := range []bool{false, true, true} {
			r := f.Do(&messages.RetryNow{Call: ID(name).Bytes(), Stalled: stalled, By: "ada"})
			f.same(fmt.Sprint("retry ", i, " of the ", name), r.Reply.GetCall() != nil, i == 1)
		}
	}
	events := f.GetID(messages.CallIDFrom(step.Call)).Events
	f.same("note", events[len(events)-1].Note, "the call was retried by ada")
}

func TestLimitsReportTheirOwnHoldersAndKeys(t *testing.T) {
	type request = messages.ListLimitsRequest
	f := newFixture(t)
	f.Declare(&messages.DeclaredLimit{Name: "dropped"})
	f.Declare(&messages.DeclaredLimit{Name: "llm", Concurrency: 2}, &messages.DeclaredLimit{Name: "database"})
	f.Do(&messages.ConfigureLimits{Processor: "unknown", Limits: []*messages.DeclaredLimit{{Name: "other"}}})
	f.change("A", &socketConfig{SharedLimit: "database"})
	f.start("A", "other limit")
	f.grant(&messages.Grant{Slot: "t", Window: 1})
	f.send("limited", "first")
	f.Later(Second)
	f.start("both", "second")
	f.send("both", "w1", "w2")
	f.override(&messages.OverrideLimit{Key: new("s"), Concurrency: Int32(5)})
	f.override(&messages.OverrideLimit{Key: new("w"), Rate: new("1/s")})
	list := func(q *request) *messages.ListLimitsResponse {
		page, err := partition.Limits(f.State, q, 0)
		f.same("error", err, nil)
		return page
	}
	want := &messages.LimitUsage{Running: 2, Waiting: 2, Concurrency: 2, Cause: messages.LimitFull}
	f.same("limits", len(list(&request{}).Limits), 2)
	f.same("totals", list(&request{}).Limits[1].Usage, want)
	want.Holders = []string{ID("first").String(), ID("second").String()}
	want.Functions = []*messages.LimitFunction{{Socket: "both", Running: 1, Waiting: 2}, {Socket: "limited", Running: 1}}
	f.same("details", list(&request{Processor: "P"}).Limits[1].Usage, want)
	for key, usage := range map[string]*messages.LimitUsage{
		"s":    {Running: 1, Concurrency: 5, Overridden: true, Holders: want.Holders[1:], Functions: []*messages.LimitFunction{{Socket: "both", Running: 1}}},
		"w":    {Waiting: 2, Rate: "1/s", Overridden: true, Waiters: []string{ID("w1").String()}, Functions: []*messages.LimitFunction{{Socket: "both", Waiting: 2}}},
		"idle": {},
	} {
		f.same("key "+key, list(&request{Processor: "P", Name: "llm", Key: &key}).Keys[0].Usage, usage)
	}
	f.same("the limit and key of a later call", []string{f.Get("w2").SharedLimit, f.Get("w2").LimitKey}, "[llm w]")
	for q, kind := range map[*request]error{{Name: "dropped"}: messages.Unavailable, {Name: "unknown"}: messages.Unavailable, {Name: "llm", PageToken: "?"}: messages.Invalid} {
		q.Processor = "P"
		_, err := partition.Limits(f.State, q, 0)
		f.same(q.String(), errors.Is(err, kind), true)
	}
	f.change("add", &socketConfig{SharedLimit: "llm"})
	f.send("add", "a")
	f.send("pay", "b")
	f.same("causes of mailboxes", []string{f.Actor("a").Mailbox.Cause, f.Actor("b").Mailbox.Cause}, []string{partition.SharedLimit, partition.Turn})
	f.Do(&messages.RemoveProcessor{Processor: "P"})
	f.same("limits of a deleted processor", len(list(&request{}).Limits), 0)
}

func TestPinsWarnAboutThePatchesThatARollbackCrosses(t *testing.T) {
	base := newFixture(t)
	base.start("durable", "pinned")
	// Each history lists sources and their patches, oldest first. The call is pinned to 1, and 2 is current.
	for history, want := range map[string]string{
		"2 1": "", "2a 1a": "", "1a 2b": "", "2 1a": "a", "2a 1": "a", "2ab 1bc": "a, c",
		"0a 2 1": "", "0a 2 1a": "", "2 3a 1ab 4c": "a, b",
	} {
		base.run(history, func(f fixture) {
			f.deploy(&processorConfig{Commit: newImage})
			sources := processor.LoadSources(f.State, "P")
			sources.Sources = nil
			for s := range strings.FieldsSeq(history) {
				sources.Sources = append(sources.Sources, &messages.CodeSource{Hash: strings.Repeat(s[:1], 12), Patches: strings.Split(s[1:], "")})
			}
			sources.Save(f.State)
			warnings := func(asked bool) (all []string) {
				for _, pin := range partition.QueryPins(f.State, &messages.PinsQuery{Processor: "P", Patches: asked}) {
					all = append(all, pin.Warnings...)
				}
				return all
			}
			if got := warnings(true); len(got) != min(len(want), 1) || want != "" && !strings.Contains(got[0], "patch "+want+" than") {
				f.T.Errorf("got %q, want the patches %q", got, want)
			}
			f.same("warnings without the option", warnings(false), "[]")
			f.deploy(&processorConfig{Commit: newImage, Canary: &messages.CanaryRoute{Id: 1, Code: &messages.Code{Commit: oldImage}}})
			f.same("warnings about a canary", warnings(true), "[]")
		})
	}
}

func TestEndedChildReportsItsRetriesAndDuration(t *testing.T) {
	f := newFixture(t)
	f.start("durable", "parent")
	ctx := apply.New(f.State, Partition, f.Now, new(apply.Recent), nil)
	report := func(c *messages.Call) *messages.EndedStep {
		c.Step, c.Received, c.Finished, c.Commit, c.Error = &messages.Step{Request: 1}, 10, 50, oldImage, &messages.Failure{}
		ctx.StepEnded(&call.Record{Call: c}, nil)
		return ctx.Workflows[len(ctx.Workflows)-1].Ended
	}
	for c, want := range map[*messages.Call]*messages.ChildMetrics{
		{State: IsFinished, Started: 20, Tries: 1, Crashes: 1, Lost: 1}: {Retried: 3, Duration: Int64(30)},
		{State: IsFailed, Started: 20, Tries: 2}:                        {Retried: 1, Duration: Int64(30)},
		{State: IsFailed}:                                               {},
		{State: IsFinished, Socket: messages.WorkflowSocket}:            {Duration: Int64(40)},
		{State: IsCancelled, Socket: messages.WorkflowSocket}:           {},
		{State: IsFinished, Asked: ID("other").Bytes()}:                 nil,
	} {
		f.same(c.String(), report(c).Metrics, want)
	}
	for _, ctx.Partition.Level = range []uint32{messages.LevelBulkRepair - 1, messages.LevelBulkRepair, messages.LevelChildMetrics} {
		m, level := report(&messages.Call{State: IsFinished}), ctx.Partition.Level
		f.same("commit and metrics", []bool{m.Commit != "", m.Metrics != nil}, []bool{level >= messages.LevelBulkRepair, level >= messages.LevelChildMetrics})
		for _, id := range []string{"durable", "pay"} { // pay has no metrics of its own
			apply.RecordChild(ctx, &messages.Call{Socket: id}, IsFailed, &messages.ChildMetrics{Name: "child", Retried: 2})
		}
	}
	ctx.Changed = true
	ctx.Save()
	children := func(q *messages.MetricsQuery) []*messages.StoredStep {
		q.Sockets = []string{"durable"}
		return partition.Metrics(f.State, q, f.Now).Series[0].Children
	}
	rows, _ := metric.DecodeRows(children(&messages.MetricsQuery{Steps: true})[0].Row)
	f.same("series, failures, retries and durations", []any{f.Kept("Ms/"), rows[0].Failed, rows[0].Retried, rows[0].Duration.Count}, "[1 1 2 0]")
	for _, q := range []*messages.MetricsQuery{{}, {Steps: true, Sum: true}, {Steps: true, Since: f.Now + metric.Hour}} {
		f.same(q.String(), children(q), "[]")
	}
}

// awaitCalls starts a durable call that waits for one call in this partition and one in the next.
func (f fixture) awaitCalls(socket, name string) {
	changes := new(messages.Changes)
	for i := range uint32(2) {
		changes.Requests = append(changes.Requests, &messages.Request{Kind: messages.RequestKind_REQUEST_CALL, Number: i + 1, Target: "A", Socket: "A",
			Partition: uint32(Partition) + 1 - i, Arguments: JSONArgs("1"), Digest: ID(fmt.Sprint(i)).Bytes(), Awaited: true})
	}
	f.suspend(socket, name, changes)
}

func TestChildCallsAreExplainedButNotRetriedWithTheirParent(t *testing.T) {
	f := newFixture(t)
	f.fail("stalling", "stalled")
	f.awaitCalls("durable", "parent")
	f.Answer(f.lease()[0], messages.Outcome_EXCEPTION)
	why, _ := partition.Explain(f.State, ID("parent"), f.Now)
	f.same("the parent names a stall", strings.Contains(why.Text, "stalled"), false)
	f.same("the parent is retried", f.Do(&messages.RetryNow{Call: ID("parent").Bytes()}).Reply.GetCall() != nil, false)

	f = newFixture(t)
	f.start("durable", "parent")
	f.Ok(f.start("A", "child"))
	reused := EnqueueOf("A", "child")
	reused.Flowparent = ID("parent").Bytes()
	f.Do(&messages.SendCall{Call: reused, Step: &messages.Step{Request: 1}})
	f.same("messages to the partition itself", outbox.Last(f.State, Partition), 0)
}

func TestOlderLevelsSkipOnlyTheDelayOfARetry(t *testing.T) {
	w := NewWorldAt(t, messages.LevelStalls-1)
	w.Grant("n/1", "s", 1)
	w.Answer(w.Send("A", "a")[0], messages.Outcome_EXCEPTION)
	w.One(Starts(w.Do(&messages.RetryNow{Call: ID("a").Bytes(), Stalled: true})), "a")
}

func TestPinsCountOnlyTheirOwnStalledCalls(t *testing.T) {
	f := newFixture(t)
	f.start("durable", "running")
	f.Do(&processorConfig{Processor: "Q", Name: "other", Commit: oldImage, Code: &messages.Code{Commit: oldImage}, Status: "running"})
	f.Do(&socketConfig{Socket: "theirs", Name: "theirs", Processor: "Q", Function: "f", Kind: messages.FunctionKind_FUNCTION_DURABLE})
	f.send("theirs", "b")
	f.Answer(Starts(f.Do(&messages.Grant{Processor: "Q", Session: "n/1", Slot: "q", Commit: oldImage, Window: 1}))[0], messages.Outcome_STALLED)
	for id, want := range map[string]int{"P": 0, "Q": 1} {
		f.same("stalled calls of "+id, partition.QueryPins(f.State, &messages.PinsQuery{Processor: id, Stalled: true})[0].Stalled, want)
	}
	h := journal.MustLoad(f.State, f.Get("b").Seq)
	h.Pin = "" // as in a call whose processor had no code to pin
	h.Save(f.State)
	f.same("stalled calls without a pin", partition.QueryPins(f.State, &messages.PinsQuery{Processor: "Q", Stalled: true})[0].Stalled, 0)
}

func TestOnlyRunningAttemptsOfTheCanaryHang(t *testing.T) {
	f := newFixture(t)
	route := &messages.CanaryRoute{Id: 7, Share: 50, Code: &messages.Code{Commit: "c2"}}
	names := map[bool][]string{} // by whether the canary runs them
	for i := range 20 {
		takes := route.Takes("", ID(fmt.Sprint(i)))
		names[takes] = append(names[takes], fmt.Sprint(i))
	}
	f.deploy(&processorConfig{Commit: "c1", Canary: route})
	f.grant(&messages.Grant{Commit: "c1", Window: 9, Kind: messages.SlotKind_SLOT_WIDE})
	quick := f.Send("A", names[false][:2]...)[0]
	f.Later(Second)
	f.Ok(quick)
	f.Send("A", names[true][:2]...)
	f.Cancel(names[true][0])
	counts := partition.CanaryCounts(f.State, "P", f.Now+metric.Hour)
	f.same("hanging calls and busy slots", []any{counts.Functions[0].Hanging, counts.BusySlots}, "[1 0]")
}

func TestTicksAndCallsWithoutAPlaceOccupyNothing(t *testing.T) {
	f := newFixture(t)
	f.send("tick", "tick")
	f.grant(&messages.Grant{Slot: "beat", Beat: true, Window: 1})
	f.start("limited", "holder")
	f.same("busy slots", partition.CanaryCounts(f.State, "P", f.Now).BusySlots, 1)

	f = newFixture(t)
	f.fail("limited", "former")
	k, _ := socket.Load(f.State, "limited", nil)
	k.Config.SharedLimit = ""
	f.Do(k.Config)
	f.Do(&messages.RetryNow{Call: ID("former").Bytes()})
	f.start("both", "holder")
	page, _ := partition.Limits(f.State, &messages.ListLimitsRequest{Processor: "P"}, 0)
	f.same("holders", page.Limits[0].Usage.Holders, []messages.CallID{ID("holder")})
	f.send("both", "x")
	wait.Block(f.State, ID("holder"), ID("dropped"))
	why, _ := partition.Explain(f.State, ID("x"), f.Now)
	f.same("the cause if the holder waits for an unknown call", why.Cause, partition.SharedLimit)
}
