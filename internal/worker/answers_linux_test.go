package worker

import (
	"cmp"
	"strconv"
	"strings"
	"testing"

	"github.com/elasticcode/flow/messages"
)

// The argument of approves stands for a release. "strict" accepts only numbers, and "repriced" asks
// another question.
const (
	pythonApproves = `
from elasticcode import Event, durable, event

@durable
async def approves(release):
    answer = await event(Event("approved", int) if release == "strict" else "approved", question={"repriced": release == "repriced"})
    await event("paid")
    return answer
`
	nodeApproves = `
const { Event, event } = require("elasticcode");
const strict = new Event("approved", (n) => { if (typeof n !== "number") throw new Error("not a number"); return n; });
exports.approves = async (release) => {
  const answer = await event(release === "strict" ? strict : "approved", { question: { repriced: release === "repriced" } });
  await event("paid");
  return answer;
};
`
)

// approval drives a call of approves as a partition would, and replays it before every turn.
type approval struct {
	*journal
	oldJournal, askAgain bool
	wait                 *messages.Awaited
}

// on runs a turn on a release, and returns what the call then waits for, or why it has stalled.
func (a *approval) on(release string, inputs ...*messages.TurnInput) string {
	a.work.Arguments, a.tag = &messages.Arguments{Positional: [][]byte{[]byte(strconv.Quote(release))}}, 0
	run := a.run
	defer func() { a.run = run }()
	a.run = func(w Work) *Done {
		w.Turn.ListsAwaited, w.Turn.Awaited, w.Turn.AskAgain = a.oldJournal, []string{a.wait.GetEvent()}, a.askAgain
		return run(w)
	}
	done := a.turn(inputs...)
	if done.Outcome != messages.Outcome_SUSPENDED {
		return done.Outcome.String() + " " + done.Failure.GetMessage()
	}
	if last := a.turns[len(a.turns)-1]; !a.oldJournal {
		last.Accepted, last.Discarded = done.Changes.Accepted, done.Changes.Discarded
	}
	a.wait = done.Changes.Awaits[0]
	return "waits for " + a.wait.Event
}

func checkReplayedAnswers(t *testing.T, s *subject) {
	const forgotten, open, approved = "no longer accepts an answer to approved", "waits for approved", "waits for paid"
	for _, c := range []struct {
		name, answer     string
		reused, askAgain bool     // the marks of the answer, and of the turns after it
		releases         []string // the first one asks, and the second one receives the answer
		want             string
	}{
		{name: "stricter", releases: []string{"loose", "loose", "strict"}, want: forgotten},
		{name: "still fits", answer: "1", releases: []string{"loose", "loose", "strict"}, want: approved},
		{name: "skipped before", releases: []string{"strict", "strict", "strict"}, want: open},
		{name: "never accepted", releases: []string{"loose", "strict", "strict"}, want: open},
		{name: "loosened", releases: []string{"strict", "strict", "loose"}, want: approved},
		{name: "loosened and rolled back", releases: []string{"strict", "strict", "loose", "strict"}, want: forgotten},
		{name: "reworded", releases: []string{"loose", "repriced", "repriced"}, want: approved},
		{name: "asked again", reused: true, releases: []string{"loose", "repriced", "repriced"}, want: open},
		{name: "same question", reused: true, askAgain: true, releases: []string{"loose", "loose", "loose"}, want: approved},
		{name: "reworded after its reuse", reused: true, releases: []string{"loose", "loose", "repriced"}, want: approved},
		{name: "changed before the cut", askAgain: true, releases: []string{"loose", "loose", "repriced"}, want: "the question of approved has changed"},
	} {
		for _, oldJournal := range []bool{false, true} {
			if oldJournal && (c.reused || c.askAgain) {
				continue
			}
			a, answer := &approval{journal: newJournal(s, "approves"), oldJournal: oldJournal}, answered("approved", cmp.Or(c.answer, `"ada"`))
			a.on(c.releases[0])
			answer.QuestionHash, answer.AskAgain = a.wait.GetQuestionHash(), c.reused
			got := a.on(c.releases[1], answer)
			a.askAgain = c.askAgain
			for _, release := range c.releases[2:] {
				got = a.on(release)
			}
			if !strings.Contains(got, c.want) || strings.HasPrefix(got, "STALLED") == strings.HasPrefix(c.want, "waits") {
				t.Errorf("%s (old journal: %t): got %q, want %q", c.name, oldJournal, got, c.want)
			}
		}
	}
}

func TestPythonReplaysKeepTheirAnswers(t *testing.T) {
	t.Parallel()
	s := startIn(t, launcher(t, Limits{}), module(t, pythonApproves))
	expect[Ready](s)
	checkReplayedAnswers(t, s)
}

func TestNodeJSReplaysKeepTheirAnswers(t *testing.T) {
	t.Parallel()
	s := inNodeJS(t, nodeApproves)
	expect[Ready](s)
	checkReplayedAnswers(t, s)
}

func TestGoReplaysKeepTheirAnswers(t *testing.T) {
	t.Parallel()
	checkReplayedAnswers(t, startGo(t))
}
