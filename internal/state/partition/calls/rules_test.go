package calls_test

import (
	"fmt"
	"testing"

	"github.com/elasticcode/flow/internal/conditions"
	"github.com/elasticcode/flow/messages"
)

func TestDeadlineRecordsHowFarACallCame(t *testing.T) {
	runScripts(t, []scriptCase{
		{"not started", "deadline:10 pause send wait:10", "state=EXPIRED; history=expired; overdue=true; started=false"},
		{"after an exception", "deadline:10 retries send raise:x wait:10", "history=prerun retry deadline; cause=Down; tracebacks=line 1/; started=true; last error="},
		{"after a crash", "deadline:10 send crash wait:10", "error=deadline; cause=crash"},
		{"no deadline needs no cause", "retries send raise:x", "last error="},
		{"raised", "deadline:10 send deadline:30 wait:10", "state=RUNNING; deadline=20"},
		{"raised for a batch", "deadline:10 batch deadline:30 wait:10", "state=RUNNING; deadline=20"},
		{"batch has ended", "deadline:10 batch ok wait:10", "state=FINISHED"},
		{"batch of methods", "method deadline:10 batch wait:10", "error=deadline"},
		{"socket became a method", "pause deadline:10 batch method limit resume wait:10", "error=deadline; limit=db"},
		{"delayed batch", "deadline:10 batch:5 wait:9", "state=RUNNING; deadline=6"},
		{"TTL of a call behind another in a revoked slot", "ttl:5 other-call send wait:9 revoke", "state=EXPIRED; overdue=false"},
	})
}

func TestSocketHealthCountsOnlyFailuresOfDeployedCode(t *testing.T) {
	conditions.Skip(t, "the delay after a loss derives from the time and the call's position", conditions.Downtime, conditions.Twin)
	const healthy = "retrying=0; failed attempts=0"
	runScripts(t, []scriptCase{
		{"failure", "level:12 send raise", "retrying=0; failed attempts=1"},
		{"failure at level 11", "level:11 send raise", healthy},
		{"draft", "retries draft raise skip-delay raise", healthy + "; history=prerun retry resumed prerun postrun"},
		{"cancellation", "send cancel crash", healthy + "; log=crash"},
		{"crash", "send crash", "retrying=1; failed attempts=1"},
		{"crash of a turn", "durable send crash", healthy},
		{"one loss", "send lose", healthy},
		{"two losses in the node's process", "in-process send lose lose", "retrying=1; history=prerun lost prerun lost"},
		{"losses of a draft", "draft lose lose", healthy},
		{"turn after losses", "level:13 durable send lose lose suspend", healthy + "; lost=0"},
		{"stalled turn after losses", "durable send lose lose bad-state", healthy + "; lost=0; misfit="},
		{"stall", "stalls send crash raise", "retrying=0"},
		{"snooze", "send crash snooze", "retrying=0"},
		{"missing method", "method send missing crash", "retrying=0"},
	})
}

func TestStallsAndSnoozesAreInTheHistory(t *testing.T) {
	runScripts(t, []scriptCase{
		{"level 13", "level:13 stalls send raise", "state=FAILED"},
		{"turn at level 13", "level:13 durable send bad-state", "stalled=true; stalls=0"},
		{"Celery's ticks", "celery beat stalls send raise", "state=FAILED"},
		{"Celery's task", "celery no-retry:BaseException stalls send raise", "state=FAILED"},
		{"not Celery", "no-retry:BaseException stalls send raise", "stalled=true"},
		{"quarantine is final", "stalls no-retry:quarantined send crash crash crash", "error=quarantined"},
		{"retried", "stalls send raise retry", "history=prerun stalled resumed prerun"},
		{"newer error", "stalls send raise:first retries retry raise:second", "last error=second"},
		{"new code", "stalls send raise deploy:c2", "commit=c2; tries=0"},
		{"new canary", "stalls send raise canary", "commit=c2"},
		{"new code during the attempt", "stalls send deploy:c2 raise", "note=on the new code: Down"},
		{"stall ends a chain", "method run-ahead stalls send raise retry", "state=RUNNING; runs ahead=false"},
		{"resolved", "stalls send raise resolve:1", "history=prerun stalled resolved postrun; started=true"},
		{"resolved without an attempt", "method missing send resolve", "error=no_method; started=false"},
		{"snooze", "send snooze:2000", "note=for 2s"},
		{"snooze is no repetition", "send snooze wait:1", "history=prerun snooze prerun; again=AGAIN_NOT"},
		{"turn is no repetition", "durable send suspend:more", "again=AGAIN_NOT"},
		{"longest snooze", fmt.Sprint("send snooze:", messages.MaxCallDelay.Milliseconds()), "state=QUEUED"},
		{"pause without a limit", "send snooze-and-pause:key", "note~for 1s;"},
		{"timeout is no snooze", "send snooze-and-time-out", "state=FAILED"},
		{"resolved reminder repeats", "method stalls remind wait:1 raise resolve", "state=FAILED; reminders=1"},
	})
}

func TestStallNoticeNeedsAnOpenSocket(t *testing.T) {
	conditions.Skip(t, "a notice's ID derives from the position of its call", conditions.Twin)
	runScripts(t, []scriptCase{
		{"durable call", "on-stall durable send bad-state:why", `notice~"parent":"","tags":{},"error":{"type":"stalled","message":"why"}`},
		{"missing durable method", "on-stall durable-method missing send", `notice~"type":"no_method"`},
		{"draft", "on-stall durable draft bad-state", "stalled=true; notices=0"},
		{"unknown socket", "on-stall:unknown stalls send raise", "stalled=true; notices=0"},
		{"deleted socket", "on-stall delete:alert stalls send raise", "stalled=true; notices=0"},
		{"set after the first stall", "method missing send on-stall send", "notices=1"},
		{"once for each method", "on-stall method missing send another-missing send", "notices=1"},
		{"again after the method's return", "on-stall method missing send restored ok missing send", "notices=2"},
	})
}

func TestCanaryCountsEachCallOnce(t *testing.T) {
	runScripts(t, []scriptCase{
		{"after an exception", "canary retries send raise skip-delay snooze", "canary=0 0 0 / 1 1 1"},
		{"after a crash", "canary send crash ok", "canary=0 0 0 / 1 1 1"},
		{"after a stall", "canary stalls send raise retry ok", "canary=0 0 0 / 1 1 1"},
		{"after a release", "canary send release ok", "canary=0 0 0 / 1 1 0"},
		{"misfit", "stalls canary send bad-arguments retry bad-arguments", "stalled=true; canary=0 0 0 / 1 1 1"},
		{"snooze on the old commit", "small-canary send send snooze", "canary=1 0 0 / 0 0 0"},
		{"snooze before the canary", "send snooze wait:1 small-canary snooze wait:1", "canary=0 0 0 / 0 0 0"},
		{"queued before the canary", "pause send wait:1 canary resume ok", "canary=0 0 0 / 1 1 0"},
		{"draft", "canary draft ok", "canary="},
		{"method", "method canary send ok", "canary="},
	})
}

func TestMisfitWaitsOnlyForAChangeThatCanHelp(t *testing.T) {
	runScripts(t, []scriptCase{
		{"task has no state", "stalls send bad-state", "state=FAILED"},
		{"exception uses its retries", "method stalls retries send raise-on-state", "stalled=false; tries=1"},
		{"writer without state", "method send bad-state", "stalled=true"},
		{"reader of a state that was just written", "reader edit send bad-state", "stalled=true"},
		{"reader's arguments", "reader stalls send:5 deploy:c2 wait:5 bad-arguments edit wait:1", "stalled=true; misfit=arguments"},
		{"new code during the attempt", "method send deploy:c2 bad-state", "stalled=false; misfit="},
		{"replaced code", "stalls send:5 deploy:c2 wait:5 deploy:c3 bad-arguments wait:1", "commit=c3"},
		{"canary during the attempt", "stalls send:5 deploy:c3 wait:5 canary bad-arguments wait:1", "commit=c2"},
		{"other stall keeps the actor", "method stalls send raise edit", "refusal~is using the actor"},
		{"addition", "method edit send bad-state add-attribute:9", "refusal~is using the actor"},
		{"round gets a new state", "durable-method send bad-state edit wait:1", "note=the actor's state has changed"},
		{"round gets new code", "durable-method send bad-state deploy:c2", "note=the code has changed"},
		{"round is being upgraded", "durable-method send bad-state upgrade edit", "refusal~is using the actor"},
		{"failed upgrade", "durable-method send deploy:c2 upgrade release bad-state", "misfit=; commit=c1"},
		{"later turn", "durable-method send suspend:more bad-state deploy:c2", "stalled=true; misfit="},
		{"arguments record no state", "reader stalls edit send:5 deploy:c2 wait:5 bad-arguments", "misfit=arguments; misfit tag="},
	})
}

func TestMissingMethodStallsCallsWhereverTheyWait(t *testing.T) {
	conditions.Skip(t, "the timeout of a missing method expires during a downtime", conditions.Downtime)
	runScripts(t, []scriptCase{
		{"restored", "method missing send restored", "history=stalled resumed prerun; last error="},
		{"delayed", "method send:5 missing", "stalled=false"},
		{"due", "method send:5 missing wait:5", "stalled=true"},
		{"in a shared limit", "method limit send pause release missing", "stalled=true"},
		{"stalls once", "method pause missing send limit resume", "history=stalled"},
		{"timeout continues", "deploy:v2 method missing send wait:5 another-missing wait:4", "stalled=false"},
		{"timeout does not restart", "deploy:v2 method missing wait:5 another-missing send wait:5", "stalled=true"},
		{"task of the same name", "retries missing send", "state=RUNNING"},
		{"reminder before the timeout", "deploy:v2 method remind missing wait:1", "stalled=false; held=HOLD_DELAYED"},
		{"started reminder before the timeout", "deploy:v2 method remind wait:1 missing release", "stalled=false; permit=true"},
		{"started reminder after the timeout", "deploy:v2 method remind wait:1 missing release wait:10", "stalled=true; permit=false"},
		{"reminder does not expire", "method ttl:5 pause remind wait:1 missing wait:9", "state=QUEUED; stalled=true"},
		{"reminder cannot be retried", "method remind missing wait:1 retry", "history=stalled"},
		{"started round keeps its commit", "durable-method send deploy:c2 missing suspend:more", "state=RUNNING; commit=c1"},
		{"other version runs no chain", "deploy:v2 method run-ahead version:v1 missing:v1 send", "node=old; runs ahead=false"},
		{"round without a turn moves", "durable-method send deploy:v2 version:v1 missing:v1 release", "node=old"},
		{"round with a turn does not", "deploy:v2 durable-method send version:v1 missing:v1 suspend:more", "node=a"},
		{"upgrade does not", "durable-method send deploy:v2 version:v1 missing:v1 upgrade release", "node=a"},
		{"round stays with its node", "deploy:v1 durable-method send deploy:v2 version:v1 missing:v0~000000000000 release", "node=old"},
		{"task with the name of a moved method", "deploy:v2 version:v1 missing:v1 send", "node=a"},
		{"batch from before the socket was a method", "pause batch method missing", "state=QUEUED"},
		{"class removed during the attempt", "method send remove-class commit", "state=FINISHED"},
	})
}

func TestUnpreparedCallTriesEachUsableNodeOnce(t *testing.T) {
	runScripts(t, []scriptCase{
		{"slot for ticks", "send beat-node:b unprepared", "state=FAILED"},
		{"other commit", "send outdated-node:b unprepared", "state=FAILED"},
		{"second node is idle", "send node:b other-call node:c unprepared", "node=c"},
		{"first node is idle", "send closed-node:b node:c other-call node:b unprepared", "node=b"},
		{"success", "send node:b unprepared ok", "state=FINISHED; tried nodes=[]"},
		{"released after its start", "send node:b unprepared release:1", "state=RUNNING; tried nodes=[]"},
		{"ordinary release", "send node:b release", "state=RUNNING"},
		{"pause", "send closed-node:b unprepared unprepared", "history=prerun release prerun release; tried nodes=[a]"},
		{"no pause with a TTL", "ttl:5 send closed-node:b unprepared unprepared", "state=RUNNING; tried nodes=[]"},
		{"equally idle nodes", "send node:b node:c unprepared", "node=b"},
		{"slot of another kind", "send alone-node:b unprepared", "state=RUNNING; node=a"},
	})
}

func TestCallsPreferTheSlotsThatHaveTheirInstance(t *testing.T) {
	// The home is the busy node a, and a reader has left it for the node b.
	const away = "reader write:300 other-call other-call node:b send release "
	runScripts(t, []scriptCase{
		{"loaded", away + "ok send", "node=b"},
		{"failed", away + "raise send", "node=a"},
		{"outdated", away + "wait:1 write ok send", "node=a"},
		{"writer", away + "ok method send", "node=a"},
		{"wide home", "wide " + away + "ok send", "node=a"},
		{"busier than the home", "reader write:300 node:b closed-node:a send ok:300 other-call other-call node:a send send", "node=a"},
		{"loaded while the home was closed", "reader write:300 other-call node:b closed-node:a send ok:300 node:a send", "node=b"},
		{"closed reader", away + "ok closed-node:b send", "node=a"},
		{"closed home", away + "ok other-call closed-node:a node:c send", "node=b"},
		{"home with other code", "reader write:300 node:b outdated-node:a send", "node=b"},
		{"retry", "reader retries write:300 other-call other-call node:b send raise skip-delay", "node=b"},
		{"busy wide home", "reader write:300 other-call node:b closed-node:a send ok:300 closed-node:b wide node:b send", "node=a"},
		{"home beyond the concurrency", "reader write:300 node:b closed-node:a other-call node:a concurrency send", "node=b"},
		{"slot for ticks replaces the home", "reader write:300 revoke beat-node:b node:c send", "node=c"},
		{"class removed during the attempt", away + "remove-class ok", "state=FINISHED"},
		{"loaded by a writer", "method write:300 other-call other-call node:b send release ok reader send", "node=a"},
	})
}

// Each spacing is its interval, and whether every lease counts.
func TestStartsCarryTheRateLimitsThatCountThem(t *testing.T) {
	const rates = "processor-rate:1/s rate:2/s key-rate:4/s limit:5/s "
	runScripts(t, []scriptCase{
		{"none", "send", "spacings=[]"},
		{"task", rates + "send", "spacings=[1s:true 500ms:true 250ms:false 200ms:true]; spacing IDs=4"},
		{"second attempt", "rate:2/s send release wait:1", "spacings=[500ms:true]"},
		{"first turn", rates + "durable send", "spacings=[1s:false 500ms:false 250ms:false]; limit="},
		{"second turn", rates + "durable send wait:1 suspend:more", "spacings=[]"},
		{"method", "key-rate:4/s method send", "spacings=[]"},
		{"call without a key", "pause send key-rate:4/s resume", "state=RUNNING; spacings=[]"},
	})
}

func TestSharedLimitKeepsTheOtherRulesOfASocket(t *testing.T) {
	runScripts(t, []scriptCase{
		{"chain", "method run-ahead limit send send", "runs ahead=true"},
		{"chain on other code", "method run-ahead limit send deploy:c2 send", "state=QUEUED"},
		{"cancelled attempt of an ordered socket", "limit send cancel ordered send", "state=QUEUED"},
		{"retry of an ordered socket", "ordered retries limit send raise send", "state=QUEUED"},
		{"TTL", "ttl:5 limit pause batch wait:5", "state=EXPIRED; limit=db"},
		{"TTL from before the limit", "ttl:5 pause send batch limit:1/h resume wait:5", "state=EXPIRED"},
		{"TTL of an ordered socket", "ttl:5 ordered limit:1/h send ok batch wait:5", "state=EXPIRED"},
		{"only a slot for calls that run alone", "limit closed-node:a alone-node:b send", "state=QUEUED"},
		{"call that runs alone", "alone limit closed-node:a alone-node:b send", "node=b"},
		{"turn after the function became a task", "durable send limit task suspend:more", "state=RUNNING; limit="},
		{"task that became a method", "pause scoped method limit resume", "actor=ada; subject=bob; limit=db"},
	})
}

// Another missing method makes the processor read each call before it leases that call.
func TestBothDispatchersObeyTheProcessor(t *testing.T) {
	for _, mode := range []string{"restored", "another-missing"} {
		runScripts(t, []scriptCase{
			{"paused", mode + " stop send", "state=QUEUED"},
			{"rate limit", mode + " processor-rate:1/h send send", "state=QUEUED"},
			{"slot for ticks", mode + " beat closed-node:a send beat-node:b", "node=b"},
		})
	}
	runScripts(t, []scriptCase{{"slot for ticks at level 11", "level:11 beat closed-node:a send beat-node:b", "state=QUEUED"}})
}
