package worker

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/elasticcode/flow/messages"
)

// In each program, the first race ends after 10 s, and the function then calls app.remind.
const pythonRaces = `
import asyncio
from elasticcode import Socket, TimeLimit, durable, event, sleep

start = asyncio.ensure_future
remind = lambda: Socket("app.remind").submit()

async def race(wait):
    wait = start(wait)
    await asyncio.wait([wait, start(sleep(10))], return_when=asyncio.FIRST_COMPLETED)
    return wait.result() if wait.done() else None

async def helper():
    return await event("paid")

async def nested():
    return await asyncio.wait_for(start(helper()), 1e11)

async def later():
    await sleep(1)
    return await nested()

async def member():
    return (await asyncio.gather(sleep(1), helper()))[1]

async def first(wait):
    for done in asyncio.as_completed([wait, sleep(10)]):
        return await done

async def failed_gather(others):
    try:
        return (await asyncio.gather(event("paid"), *others))[0]
    except TimeLimit:
        return None

ROUNDS = {
    "bare": lambda: race(event("paid")), "helper": lambda: race(helper()), "nested": lambda: race(nested()), "later": lambda: race(later()),
    "member": lambda: race(member()), "derived": lambda: first(helper()),
    "handler": lambda: race(event("paid", reply=lambda value: value)),
}

@durable
async def rounds(kind):
    others = [event("other", timeout=10)]
    while not (paid := await (failed_gather(others) if kind == "failed" else ROUNDS[kind]())):
        others = []
        await remind()
    return paid

@durable
async def again(kind):
    paid = start(event("paid", timeout=20) if kind == "bare" else nested())
    await race(paid)
    await remind()
    try:
        return await paid
    except TimeLimit:
        return "timed out"

@durable
async def together(kind):
    older = start(event("paid"))
    await race(older)
    await remind()
    return await asyncio.gather(event("paid"), older)

@durable
async def listens(kind):
    seen, heard = [], asyncio.Event()

    async def listen():
        seen.append(await helper())
        heard.set()

    listener = start(listen())
    await race(asyncio.shield(listener) if kind == "shield" else event("other") if kind == "background" else listener)
    await remind()
    if kind == "condition":
        await heard.wait()
    return seen

@durable
async def polls(kind):
    paid = start(event("paid"))
    while not (await asyncio.wait([paid], timeout=0))[0]:
        await remind()
    return paid.result()

@durable
async def resumes(kind):
    """Keeps racing one task until it has its answer, and then waits for another answer."""
    paid = start(event("paid") if kind == "bare" else helper())
    while not paid.done():
        await race(paid)
        await remind()
    return [await paid if kind == "awaited" else paid.result(), await event("paid")]

@durable
async def checks(kind):
    paid = start(helper() if kind == "helper" else event("paid", timeout=20 if kind == "timeout" else None))
    await race(asyncio.shield(paid) if kind == "shield" else paid)
    await remind()
    return paid.done()

@durable
async def cancels(kind):
    paid = start(helper())
    await race(paid)
    paid.cancel()
    await remind()
    return await event("paid")

@durable
async def replaces(kind):
    await race(helper())
    first = await event("paid")
    await remind()
    return [first, await event("paid")]
`

const nodeRaces = `
const { call, event, shield, sleep } = require("elasticcode")

const remind = () => call("app.remind")
const race = (wait) => Promise.race([wait, sleep(10).then(() => null)])
const helper = async () => await event("paid")
const returns = async () => helper()
const nested = async () => await returns().finally(() => {})
const later = async () => { await sleep(1); return await nested() }

const ROUNDS = {
  bare: () => race(event("paid")), helper: () => race(helper()), nested: () => race(nested()), later: () => race(later()),
  member: () => race(Promise.all([sleep(1), helper()]).then(([, paid]) => paid)),
  derived() {
    const paid = event("paid").then((cents) => ({ cents })).then(({ cents }) => cents)
    paid.catch(() => {})
    return Promise.any([paid, sleep(10)])
  },
  failed: (round) => Promise.all([event("paid"), round || event("other", { timeout: 10 })]).then(([paid]) => paid, () => null),
  handler: () => race(event("paid", { reply: (value) => value })),
}

exports.rounds = async (kind) => {
  for (let round = 0; ; round++) {
    const paid = await ROUNDS[kind](round)
    if (paid) return paid
    await remind()
  }
}

exports.again = async (kind) => {
  const paid = kind === "bare" ? event("paid", { timeout: 20 }) : nested()
  await race(paid)
  await remind()
  try { return await paid } catch { return "timed out" }
}

exports.together = async (kind) => {
  const older = event("paid")
  await race(older)
  await remind()
  return Promise.all([event("paid"), older])
}

exports.listens = async (kind) => {
  const seen = []
  let hear
  const heard = new Promise((resolve) => (hear = resolve))
  const listener = (async () => { seen.push(await helper()); hear() })()
  await race(kind === "shield" ? shield(() => listener) : kind === "background" ? event("other") : listener)
  await remind()
  if (kind === "condition") await heard
  return seen
}

exports.polls = async (kind) => {
  const paid = helper()
  for (;;) {
    await remind()
    const cents = await Promise.race([paid, null])
    if (cents) return cents
  }
}

exports.resumes = async (kind) => {
  const wait = event("paid")
  const paid = kind === "helper" ? (async () => await wait)() : wait
  for (;;) {
    const cents = await race(kind === "awaited" ? paid.then((cents) => cents) : paid)
    if (cents) return [cents, await event("paid")]
    await remind()
  }
}

exports.checks = async (kind) => {
  let done = false
  const paid = event("paid", kind === "timeout" ? { timeout: 20 } : {})
  await race(kind === "timeout" ? paid.catch(() => (done = true)) : paid.finally(() => (done = true)))
  await remind()
  return done
}

exports.cancels = async (kind) => {
  const paid = event("paid")
  await race(paid.then((cents) => cents))
  paid.cancel()
  await remind()
  return await event("paid")
}

exports.replaces = async (kind) => {
  await race(helper())
  const first = await event("paid")
  await remind()
  return [first, await event("paid")]
}`

type race struct{ function, kind, steps, want, wantOn070 string }

const (
	between = "10s paid=7 reminded" // the answer arrives after the race, while the function awaits something else

	stallsAtDone = "done() cannot tell whether an event() has an answer after it has lost a race; race asyncio.shield(task)"
	stallsAtWait = "the function waits for paid again, but a wait that had lost a race has taken an answer"
)

func TestPythonAnswersOnlyAwaitedWaits(t *testing.T) {
	t.Parallel()
	checkRaces(t, start(t, pythonRaces),
		race{"checks", "bare", between, stallsAtDone, "true"},
		race{"checks", "bare", "10s reminded", "false", "false"},
		race{"checks", "timeout", "10s 60s reminded", stallsAtDone, "true"},
		race{"checks", "shield", between, "true", "true"})
}

func TestNodeJSAnswersOnlyAwaitedWaits(t *testing.T) {
	t.Parallel()
	checkRaces(t, inNodeJS(t, nodeRaces), race{"checks", "timeout", "10s 60s reminded", "true", "true"})
}

// racingCall delivers the answers to "paid" as a partition would.
type racingCall struct {
	*journal
	replays  bool // before every turn
	inbox    []*messages.TurnInput
	reminder uint32 // the latest request
	last     *Done
}

// advance runs turns until the call has ended, or has to wait.
func (c *racingCall) advance(inputs ...*messages.TurnInput) {
	for {
		if c.last != nil {
			if c.last.Outcome != messages.Outcome_SUSPENDED {
				return
			}
			for _, w := range c.last.Changes.Awaits {
				if w.Event == "paid" && len(c.inbox) > 0 {
					inputs, c.inbox = append(inputs, c.inbox[0]), c.inbox[1:]
				}
			}
			if deadline := c.last.Changes.Deadline; len(inputs) == 0 && (deadline == 0 || deadline > c.now) {
				return
			}
		}
		if c.unreadAnswers = len(c.inbox) > 0; c.replays {
			c.tag = 0
		}
		c.last, inputs = c.turn(inputs...), nil
		for _, r := range c.last.Changes.GetRequests() {
			c.reminder = r.Number
		}
	}
}

// play returns the call's result after some steps: a duration in seconds, the end of the reminder, or an answer.
func (c *racingCall) play(steps string) string {
	c.advance()
	for step := range strings.FieldsSeq(steps) {
		if step == "reminded" {
			c.advance(finished(c.reminder, "null"))
			continue
		}
		if seconds, err := strconv.ParseInt(strings.TrimSuffix(step, "s"), 10, 64); err == nil {
			c.now += seconds * 1e6
		} else {
			answer := answered("paid", strings.TrimPrefix(step, "paid="))
			answer.Time = c.now
			c.inbox = append(c.inbox, answer)
		}
		c.advance()
	}
	if c.last.Outcome == messages.Outcome_SUSPENDED {
		return "waits"
	}
	return cmp.Or(string(c.last.Result), summary(c.last))
}

func checkRaces(t *testing.T, s *subject, ofLanguage ...race) {
	expect[Ready](s)
	races := []race{
		{"again", "bare", between, "7", "7"},
		{"again", "nested", between, "7", "7"},
		{"again", "bare", "10s paid=7 60s reminded", "7", "7"},
		{"again", "bare", "10s 60s paid=7 reminded", `"timed out"`, `"timed out"`},
		{"again", "bare", "10s reminded 10s", `"timed out"`, `"timed out"`},
		{"together", "", "10s reminded paid=1 paid=2", "[2,1]", "[2,1]"},
		{"listens", "background", between, "[7]", "[7]"},
		{"listens", "loser", between, "[7]", "[7]"},
		{"listens", "shield", between, "[7]", "[7]"},
		{"listens", "condition", between, "[7]", "[7]"},
		{"polls", "", "reminded paid=7 reminded", "7", "7"},
		{"resumes", "bare", between + " reminded paid=8", "[7,8]", "[7,8]"},
		{"resumes", "helper", between + " paid=8", "[7,8]", "[7,8]"},
		{"resumes", "awaited", between + " paid=8", "[7,8]", "[7,8]"},
		{"checks", "helper", between, "true", "true"},
		{"cancels", "", between, "7", "7"},
		{"replaces", "", "10s paid=7 paid=8 reminded", "[7,8]", "waits"},
	}
	races = append(races, ofLanguage...)
	// These programs lose the answer on 0.7.0. If the loser's code has received it, the call stalls instead.
	for kind, hasCode := range map[string]bool{"bare": false, "failed": false, "helper": true, "nested": true, "later": true, "member": true, "derived": true, "handler": true} {
		early := race{"rounds", kind, "1s 9s paid=7 reminded 1s", "7", "waits"}
		if hasCode {
			early.want = stallsAtWait
		}
		races = append(races, early, race{"rounds", kind, "1s 9s reminded 1s paid=7", "7", "waits"})
	}
	for _, r := range races {
		// A round that has started below level 16 has no suffix.
		for runtime, want := range map[string]string{runnerSuffix: r.want, "": r.wantOn070, "any 1": r.wantOn070} {
			for _, replays := range []bool{false, true} {
				c := &racingCall{journal: newJournal(s, r.function, strconv.Quote(r.kind)), replays: replays}
				c.run = func(w Work) *Done {
					w.Turn.Runtime = runtime
					return s.execute(w)
				}
				got := c.play(r.steps)
				if isStall := want == stallsAtDone || want == stallsAtWait; isStall && strings.Contains(got, "forbidden_io") && strings.Contains(got, want) {
					continue
				}
				if got != want {
					t.Errorf("%s(%s) with the runtime %q after %q: got %s, want %s", r.function, r.kind, runtime, r.steps, got, want)
				}
				// An upgrade stores the reported runtime, so that must not change the rules of earlier turns.
				if reported := c.last.Changes.GetRuntime(); strings.HasSuffix(reported, runnerSuffix) != (runtime == runnerSuffix) {
					t.Errorf("%s(%s) with the runtime %q reports %q", r.function, r.kind, runtime, reported)
				}
			}
		}
	}
	c := &racingCall{journal: newJournal(s, "rounds", `"bare"`)}
	if c.play("10s"); slices.ContainsFunc(c.last.Changes.Awaits, func(w *messages.Awaited) bool { return w.Event == "paid" }) {
		t.Errorf("a wait that has lost its race is still open: %v", c.last.Changes.Awaits)
	}
}
