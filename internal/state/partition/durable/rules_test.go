package durable_test

import (
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/partition"
	"github.com/elasticcode/flow/internal/state/partition/durable"
	. "github.com/elasticcode/flow/internal/state/partition/partitiontest"
	"github.com/elasticcode/flow/internal/state/partition/state/journal"
	"github.com/elasticcode/flow/messages"
)

func TestRepairSelectsCallsWhoseStepRanOnTheCode(t *testing.T) {
	const unknownThenBad = "level:12 [B] ok:1 [go] forget level:13 answer [B] deploy:fix "
	runScripts(t, []scriptCase{
		{"not started", "window:0 send repair", "reply=UNAFFECTED 0"},
		{"before the step and the fix", "[A] repair", "reply=UNAFFECTED 0"},
		{"ended before the step", "ok deploy:fix repair", "reply=UNAFFECTED 0"},
		{"rejected request", "[denied] [go] deploy:fix repair", "reply=PINNED 0"},
		{"ask", "[ask] deploy:fix repair", "reply=PINNED 0"},
		{"queued child", "hold:B [B] deploy:fix repair", "reply=REWOUND 1"},
		{"child that never ran", "hold:B [B,cancel:1] [go] deploy:fix repair", "reply=PINNED 0"},
		{"dropped child that never ran", "hold:B [B,cancel:1] [go] forget deploy:fix repair", "reply=PINNED 0"},
		{"outcome that no turn has received", "[B] pause ok:1 forget deploy:fix repair", "reply=REWOUND 1"},
		{"old journal with other code", "level:12 deploy:fix [B] ok:1 [go] level:13 repair", "reply=UNAFFECTED 0"},
		{"old journal with a failure", "level:12 [B] fail:1 [go] forget level:13 deploy:fix repair", "reply=REWOUND 1"},
		{"unknown code before the cut", unknownThenBad + "repair", "reply=UNKNOWN 0"},
		{"unknown code at the cut", unknownThenBad + "repair:B", "reply=REWOUND 1"},
		{"cancelled after the step", "[B] cancel [go] deploy:fix repair", "reply=ENDED 0"},
		{"step of a cleanup", "[go] cancel [B] deploy:fix repair", "reply=REWOUND 2"},
		{"failed cleanup", "[go] cancel [B] fail:1 fail repair", "reply=ENDED 0"},
		{"unfinished child of another call", "[F] child:1 [B] deploy:fix repair", "reply=REWOUND 1"},
		{"failed with an open child", "[B,A] fail:1 fail repair", "reply~still in progress"},
		{"redriven with other arguments", "[B] fail:1 fail redrive repair", "reply=HAS_RERUN 0"},
		{"pending upgrade", "[B] deploy:fix repair stall upgrade repair", "reply~another upgrade"},
		{"resent while pending", "[B] deploy:fix repair:,same-key deploy:bad repair:,same-key", "reply=REWOUND 1"},
		{"resent after a failed trial", "[B] deploy:fix repair:,same-key stall repair:,same-key", "upgrading=true; upgrade error="},
		{"key with other content", "[B] fail:1 fail repair send:other", "reply~" + ID("f").String()},
		{"rerun", "[B] answer ask fail:1 fail repair repaired", "unread=1; own run=false; history~repair of call; history~by ada"},
		{"redrive that has not started", "[B] fail:1 fail window:0 redrive repair", "reply=HAS_RERUN 0"},
	})
}

func TestRepairKeepsNoWorkThatMayHaveBeenCompensated(t *testing.T) {
	const priced, failed = "[A] ok:1 [B] ok:2 ", "[A] ok:1 [B] fail:2 "
	runScripts(t, []scriptCase{
		{"request after a failure", failed + "[A] deploy:fix repair", "reply=COMPENSATED 0 mod.A"},
		{"request in a later turn", failed + "[more] [A] deploy:fix repair", "reply=COMPENSATED 0 mod.A"},
		{"only a cancellation", failed + "[cancel:1] deploy:fix repair", "reply=REWOUND 2"},
		{"no kept child", "[ask,denied] [B] fail:3 [A] deploy:fix repair []", "reply=REWOUND 2; upgrade error="},
		{"no failure", priced + "[A] ok:3 fail repair", "reply=RERUN 2"},
		{"sleep of a running call", priced + "[sleep] wait:60 [A] deploy:fix repair", "reply=REWOUND 2"},
		{"sleep before a child's failure", priced + "[sleep] wait:60 [A] fail:3 fail:escaped:3 repair", "reply=RERUN 2"},
		{"timeout that did not expire", priced + "[sleep,go] answer [A] ok:3 fail repair", "reply=RERUN 2"},
		{"allowed", failed + "[A] ok:3 [go] deploy:fix repair:,compensated []", "rewinds=1"},
		{"joins an unguarded rewind", failed + "deploy:fix rewind:B repair [A] []", "upgrade error=; cancelled children=1"},
	})
}

func TestRewindPlansItsCut(t *testing.T) {
	const skipped = "reply=skipped turn 0, 0 children, 0 open []; upgrading=false"
	runScripts(t, []scriptCase{
		{"not started", "window:0 send rewind:B", skipped},
		{"ended", "[B] ok:1 ok rewind:B", skipped},
		{"between rounds", "send window:0 [continue] rewind:B", skipped},
		{"nothing to do", "[A] rewind:B", skipped},
		{"stalled before the name", "[A] ok:1 stall rewind:B", "upgrading=true; last event=upgrade by ada"},
		{"only calls match", "[A,cancel:1,ask] rewind:mod.B", skipped},
		{"only children count", "[A,B,denied] ok:1 answer rewind:B,dry", "reply=turn 1, 2 children, 1 open [go]; upgrading=false"},
		{"no cut reuses no answer", "[A] answer deploy:fix rewind:B,dry", "reply=turn 0, 0 children, 0 open []"},
		{"no cut interrupts no cleanup", "[A] cancel [go] deploy:fix rewind:B", "upgrading=true"},
		{"skip-current on old code", "[B] deploy:fix rewind:B,skip-current", "upgrading=true"},
		{"joins a pending rewind", "[B] rewind:B cancel rewind:B,skip-current", "reply=turn 1, 1 children, 1 open []"},
		{"keeps a repair's later cut", "deploy:c1 [B] ok:1 [go] deploy:bad upgrade [B] ok:2 deploy:fix repair [go]", "turn=3"},
		{"rerun that has not started", "[B] fail:1 fail window:0 same-code:2 rewind:B", skipped},
	})
}

func TestRewindChangesACallOnlyAfterItsTrial(t *testing.T) {
	runScripts(t, []scriptCase{
		{"trial", "[B,patch,go] rewind:B", "turn=1; decisions=0; awaited=false []"},
		{"failed trial", "[B] rewind:B stall", "turn=0; log~STALLED; children=[bad]"},
		{"failed trial keeps a due turn", "[B] ok:1 stall wait:5 rewind:B stall resume", "turn=2; age=5"},
		{"waits for children", "[B,go,sleep] rewind:B crash window:8 []", "turn=0; waits=0; timer=false; crashes=0; rewinds=0"},
		{"child ends during the trial", "[B] rewind:B ok:1 []", "rewinds=1; cancelled children=0"},
		{"ends a stall", "[B] large:1 stall rewind:B []", "stalled=; turn=1; last event=upgrade rewound to turn 1, which requested B"},
		{"turn without inputs", "[more] [B] ok:1 [go] rewind:B []", "turn=2"},
		{"twice", "[B] ok:1 [go] rewind:B [] [B] ok:1 [go] rewind:B []", "rewinds=2"},
	})
}

func TestAnswersAreComparedOnlyWhereAReplayCanChangeThem(t *testing.T) {
	const answered = "[A,go] pause ok:1 answer resume [B] "
	runScripts(t, []scriptCase{
		{"rewind", answered + "rewind:B", "inputs=[1 go]; ask again=false"},
		{"rewind that asks again", answered + "rewind:B,ask-again", "inputs=[1 go?]; ask again=true"},
		{"joined rewind", answered + "window:0 rewind:B,ask-again rewind:B window:8", "ask again=true"},
		{"joined repair", answered + "deploy:fix window:0 repair:,ask-again repair window:8", "ask again=true"},
		{"second rewind", answered + "ok:2 [] rewind:B,ask-again [] [B] rewind:B", "inputs=[1 go?]"},
		{"rerun that asks again", answered + "fail:2 fail repair:,ask-again repaired", "inputs=[1 go?]; ask again=true"},
		{"second rerun", answered + "fail:2 fail repair:,ask-again repaired fail rerun:2", "inputs=[1 go?]"},
		{"upgrade of a rerun", answered + "fail:2 fail repair:,ask-again repaired stall upgrade", "ask again=false; awaited=false []"},
		{"ordinary turn", "[go,go] answer", "awaited=false []"},
		{"upgrade", "[go,go] deploy:fix upgrade", "awaited=true [go]"},
		{"upgrade at level 13", "level:13 [go] deploy:fix upgrade", "awaited=false []"},
		{"early answer", "send answer [go:-price]", "inputs=[go-price]"},
		{"reused answer without a question", "[B] ok:1 [go] answer fail repair:,ask-again repaired [go:-price]", "inputs=[go?]"},
		{"longest hash", "[go:" + strings.Repeat("h", 32) + "] answer", "inputs~hhh"},
		{"longer hash", "[go:" + strings.Repeat("h", 33) + "] answer", "inputs=[go]"},
		{"first input", "[go] answer [accepted:1,discarded:1]", "accepted=1; discarded=1"},
		{"answer after a redrive", "fail redrive answer", "reply~was rerun as call"},
		{"answer after the end", "ok answer", "reply=refused: answer call " + ID("f").String() + ": the call has already ended"},
		{"unread answer counts once", "[go,more] answer fail rerun", "reply=kept [go], dropped []"},
	})
}

func TestPatchesAreComparedWhenACallMoves(t *testing.T) {
	const crossed, dropped = "[patch] deploy:c1 upgrade [] ", "last event=upgrade the new code does not use patch cents"
	const notDropped = "last event=upgrade; warnings="
	runScripts(t, []scriptCase{
		{"new patch", "[patch]", "branches=[] [cents]; recorded commit=bad"},
		{"old branch", "[old]", "branches=[cents] []; recorded commit="},
		{"level 13", "level:13 [patch]", "branches=[] []; recorded commit="},
		{"rollback", crossed, "stalled~older commit c1; stalled~workflow upgrade; upgrade error~workflow resume; history~stalled the call took"},
		{"rollback without a node", "deploy:v1 deploy:v2 [patch,go] deploy:v1 answer []", "stalled~no node runs version v2; upgrade error~release the stalled call; stall events=1"},
		{"released", crossed + "upgrade []", "pin=c1; last event~upgrade released"},
		{"a rewind releases nothing", crossed + "rewind:B []", "pin=bad"},
		{"resumed calls stall again", crossed + "resume [] upgrade []", "pin=bad; stalled~patch cents"},
		{"released after a failed upgrade", crossed + "upgrade stall upgrade []", "pin=c1"},
		{"rewind of the whole journal", "[B] deploy:c1 rewind:B [old]", "upgrade error="},
		{"patch removed in newer code", "deploy:c1 [] deploy:bad upgrade [] deploy:c1 upgrade [old]", "stalled~patch cents"},
		{"dropped new branch", "[patch] deploy:fix upgrade []", dropped},
		{"dropped old branch", "[old] deploy:fix upgrade []", dropped},
		{"dropped from an old journal", "level:13 [patch] level:14 deploy:fix upgrade []", dropped},
		{"dropped by a rerun", "[patch,more] fail deploy:fix rerun:2 []", dropped},
		{"kept", "[patch] deploy:fix upgrade [new]", notDropped},
		{"older code drops nothing", "[old] deploy:c1 upgrade []", notDropped},
		{"not reached by a rerun", "[more] fail:old deploy:fix rerun:2 []", "last event=prerun"},
		{"rerun keeps an old branch", "[more] fail:old deploy:c1 rerun:2 [old]", "stalled="},
		{"rerun changes its branch", "[more] fail deploy:c1 rerun:2 [old] deploy:fix", "stalled~patch cents; stall events=1"},
		{"rerun at level 13", "level:13 [more] fail rerun:2", "recorded commit="},
	})
}

func TestCallsFollowTheNodesOfTheirVersion(t *testing.T) {
	const stranded = "deploy:v1 [go] deploy:v2 answer "
	runScripts(t, []scriptCase{
		{"nothing to replay", "deploy:v1 send deploy:v2 release", "pin=v2; upgrading=false"},
		{"upgrade before the first turn", "deploy:v1 stall deploy:v2 upgrade deploy:v3 release", "pin=v1; commit=v3"},
		{"move", stranded, "last event=upgrade no node runs version v1"},
		{"move during a move", stranded + "deploy:v3 release []", "pin=v3"},
		{"move stays on its version", stranded + "deploy:v3 node:v2 release", "commit=v2"},
		{"failed move", stranded + "stall", "history~stalled no node runs"},
		{"failed move to replaced code", stranded + "deploy:v3 stall", "stalled=; commit=v3"},
		{"version returns", stranded + "stall node:v1", "commit=v1; last event=resumed the processor's versions have changed"},
		{"other stalls remain", "deploy:v1 [more] stall deploy:v2", "stalled=mismatch"},
		{"upgrade leaves a busy version", "deploy:v1 [go] deploy:v2 node:v1 busy:v1 answer upgrade", "commit=v2"},
		{"pause while the version is busy", "deploy:v1 [go] deploy:v2 node:v1 busy:v1 answer pause deploy:v1", "turn=0"},
		{"queued before a canary", "deploy:v1 send window:0 [continue] canary:v2", "commit=v2"},
		{"upgrade to code without the function", "deploy:v1 [go] deploy:v2 lacks upgrade", "commit=v2"},
		{"function removed", "deploy:v1 [go] lacks answer", "turn=0"},
		{"next round joins a canary", "deploy:v1 send canary:v2 [continue]", "commit=v2"},
		{"step follows an upgrade", "deploy:v1 [step] deploy:v2 node:v1 upgrade [] release:1", "children=[v2]"},
		{"new step stays on its version", "deploy:v1 send deploy:v2 node:v1 busy:v1 [step]", "children=[waits]"},
		{"held step waits for a move", "deploy:v1 send deploy:v2 [step] stall:1", "upgrading=true; children=[waits]"},
		{"held step at level 13", "level:13 deploy:v1 send deploy:v2 [step] stall:1", "children=[v2]"},
		{"held step returns to its version", "deploy:v1 send deploy:v2 [step] node:v1 stall:1", "upgrading=false; children=[v1]"},
		{"code of another processor", stranded + "stall other-processor", "stalled~no node runs; turn=0"},
	})
}

func TestStalledChildrenResumeOnlyOnOtherCode(t *testing.T) {
	runScripts(t, []scriptCase{
		{"step inherits the policy", "send:stalls [step] fail:1", "children=[waits]; last event=prerun"},
		{"child does not", "send:stalls [A] fail:1", "inputs=[1]"},
		{"step has its own policy", "send:stalls [failing-step] fail:1", "inputs=[1]"},
		{"parent ends", "stalls:A [A,far,go] fail:1 deploy:fix answer ok", "children=[fix waits]"},
		{"retry after the parent's end", "stalls:A ok:A child:1 fail retry deploy:fix release", "commit=fix"},
		{"parent was dropped", "stalls:A ok:A child:1 fail forget deploy:fix", "commit=fix"},
		{"retry keeps the parent's pin", "stalls:A [A] child:1 fail deploy:fix retry", "commit=bad"},
		{"arguments for the pinned code", "stalls:A send deploy:fix [A] misfit:1", "inputs=[1]"},
		{"arguments of a step", "send:stalls [step] deploy:fix upgrade [] release:1 misfit:1", "inputs=[1]"},
		{"version has a node", "deploy:v1 stalls:A [A] deploy:v2 node:v1 fail:1 wait:1", "children=[waits]"},
		{"version loses its node", "deploy:v1 stalls:A [A] deploy:v2 node:v1 fail:1 deploy:v2", "children=[v2]"},
		{"resume releases only held steps", "send:stalls [step,step] fail:1 stall:2 resume", "children=[waits bad]"},
		{"retry of a stalled call", "stall retry", "reply=true; last event=resumed the call was retried"},
		{"retry of a healthy call", "[go] retry", "reply=false; last event=prerun"},
		{"limit of a step at level 13", "level:13 [step:db]", "children=[bad]"},
		{"step tags a parent that was dropped", "ok:step child:1 forget tag", "state=FINISHED"},
	})
}

func TestStepsCountAgainstACanaryOnlyThroughTheirParent(t *testing.T) {
	runScripts(t, []scriptCase{
		{"failure", "canary:fix [step] fail:1", "canary=1 0 0"},
		{"snooze", "canary:fix [step] snooze:1", "canary=1 0 0"},
		{"stall", "canary:fix send:stalls [step] fail:1", "canary=1 1 1; last event=stalled step step"},
		{"stall after the parent's end", "canary:fix stalls:F [step,more] ok fail:1", "canary=1 1 0"},
		{"stalled task", "canary:fix stalls:A [A] fail:1", "canary=1 0 0"},
	})
}

func TestDeadlineIsTheCauseOnlyOnceTheFunctionHasSeenIt(t *testing.T) {
	runScripts(t, []scriptCase{
		{"during the last turn", "send:deadline wait:10 fail", "error=boom"},
		{"in an earlier round", "send:deadline [go] wait:10 [continue] fail", "error=boom"},
		{"failed cleanup", "send:deadline [A] wait:10 fail:escaped:1", "error=deadline; escaped=0"},
		{"unknown request", "fail:escaped:1", "escaped=0"},
		{"invalid result", "send:deadline [A] wait:10 invalid:escaped:1", "error=boom; escaped=0"},
	})
}

func TestAttemptNumberIsReservedOnlyForALoneStep(t *testing.T) {
	runScripts(t, []scriptCase{
		{"task", "[A] ok:1", "attempt=2"},
		{"step and another request", "[A] ok:1 [step,cancel:1]", "offer=false"},
		{"replaced outcome", "[step] invalid:1", "attempt=3"},
		{"skipped only once", "[step] invalid:1 release", "attempt=4"},
		{"claimed number is used", "[step] claim:1 release", "reply=accepted; attempt=3"},
		{"second attempt", "[step] release:1 claim:1", "reply=refused; attempt=3"},
		{"parallel steps", "[step,step] claim:1 [] ok:2 [step]", "reply=refused; offer=false"},
		{"parent has ended", "ok:step claim:1", "reply=refused; claims stopped=false"},
		{"paused before the step starts", "send window:0 [step] pause window:8", "offer=false"},
		{"paused and resumed", "[step] pause resume claim:1", "reply=accepted"},
		{"function now runs alone", "wide [step] alone claim:1", "reply=refused"},
		{"level 11", "level:11 [step] claim:1", "reply=accepted; attempt=2"},
		{"claim of an earlier round", "[step,more] note:1 [continue] claim [step]", "reply=refused; offer=true"},
		{"claim of a full slot", "[step] crowd claim:1", "reply=accepted; node=a"},
		{"claim of a closed slot", "[step] window:0 claim:1", "reply=refused"},
		{"first attempt uses the parent's coroutine", "[step]", "warm=true; offer=true"},
		{"later attempts replay", "[step] release:1", "warm=false; offer=false"},
	})
}

func TestRepairAndRewindCheckTheirRequestsAndJournals(t *testing.T) {
	s := playScript(t, "[B] deploy:fix")
	longest, largest := strings.Repeat("k", 256), uint64(2*messages.MaxJournalBytes)
	for _, c := range []struct {
		id        messages.CallID
		name, key string
		size      uint64
		refusal   messages.KindError
	}{
		{s.id, "B", longest, largest, 0},
		{s.id, "B", "k", largest + 1, messages.Invalid},
		{s.id, "B", longest + "k", 0, messages.Invalid},
		{s.id, "B", "", 0, messages.Invalid},
		{s.id, "", "k", 0, messages.Invalid},
		{s.openChild(1), "B", "k", 0, messages.Invalid},
		{ID("unknown"), "B", "k", 0, messages.NotFound},
	} {
		for _, m := range []proto.Message{
			&messages.RepairCall{Call: c.id.Bytes(), Step: c.name, Key: c.key, Code: badCommit},
			&messages.RewindCall{Call: c.id.Bytes(), From: c.name, Key: c.key},
		} {
			if e := s.replyWithHead(m, func(h *journal.Head) { h.Size = c.size }).Error; e.GetKind() != messages.ErrorKind(c.refusal) {
				t.Errorf("%T with %+v: got the error %v", m, c, e)
			}
		}
	}
	s.Refuse(messages.Invalid, "the code", repairOf(s.id, func(m *messages.RepairCall) { m.Code = "" }))
	dropping := s.replyWithHead(repairOf(s.id), func(h *journal.Head) { h.Dropping = true })
	want(t, "a partly dropped journal", dropping.GetCall().GetRepair().GetOutcome(), messages.CallRepair_CALL_REPAIR_UNAFFECTED)
}

// replyWithHead applies a command to a copy of the state in which the call's head differs.
func (s *script) replyWithHead(m proto.Message, change func(*journal.Head)) *messages.Reply {
	state, h := s.State.Clone(), s.head()
	change(h)
	h.Save(state)
	c, _ := messages.NewCommand(m)
	r, err := (&partition.Machine{Group: Partition}).Apply(state, 1, s.Now, c)
	want(s.T, "error", err, nil)
	return r.Reply
}

func TestRefusedRepairKeepsTheDeadLetter(t *testing.T) {
	s := playScript(t, "[B] fail:1 fail window:0")
	s.Socket("F", durably, func(c *messages.ConfigureSocket) { c.MaxLength = 1 })
	s.Send("F", "waiting")
	s.Refuse(messages.Exhausted, "full", repairOf(s.id))
	s.Letter("f")
}

func TestRepairLooksUpOnlyTheChildrenBeforeItsFirstMatch(t *testing.T) {
	s := playScript(t, "[far,far,far] deploy:fix")
	m := repairOf(s.id)
	m.Step, m.Children = "far", []*messages.ChildCommit{{Call: s.openChild(2).Bytes(), Commit: badCommit}}
	reply, _ := durable.WouldRepair(s.State, Partition, s.Now, m)
	want(t, "children", len(reply.GetCall().Unresolved), 1)
	want(t, "child", messages.CallIDFrom(reply.GetCall().Unresolved[0]), s.openChild(1))
}
