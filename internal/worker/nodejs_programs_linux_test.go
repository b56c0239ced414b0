package worker

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/elasticcode/flow/messages"
)

// nodeInterpreter runs the steps of randomProgram. JavaScript cannot cancel a task, so a step that
// is abandoned cancels what it awaits.
const nodeInterpreter = `
const { createHash } = require("node:crypto")
const { Cancelled, RemoteError, call, continueAsNew, event, named, now, random, sleep, uuid } = require("elasticcode")

async function run([op, ...args], log, owners) {
  const history = createHash("sha256").update(JSON.stringify(log)).digest("hex").slice(0, 8)
  const own = (pending) => (owners.forEach((owner) => owner.push(pending)), pending)
  try {
    if (op === "call") {
      const value = await own(call("app.step", args[0], named({ history, again: true })))
      value.seen = (value.seen ?? 0) + 1
      log.push(value)
    } else if (op === "fire") for (let i = 0; i < args[0]; i++) call("app.step", history)
    else if (op === "sleep") await own(sleep(args[0] / 1000))
    else if (op === "event") log.push(await own(event(args[0], { timeout: args[1] / 1000 })))
    else if (op === "random") log.push([now(), random(), uuid()])
    else if (op === "seq") for (const inner of args) await run(inner, log, owners)
    else if (op === "all") await Promise.all(args.map((inner) => run(inner, log, owners)))
    else if (op === "guard") await run(args[0], log, owners).finally(() => run(args[1], log, owners))
    else {
      const started = [], steps = op === "race" ? args : [["sleep", args[0]], args[1]]
      log.push(await Promise.race(steps.map((inner, i) => run(inner, log, [...owners, started]).then(() => i))))
      for (const pending of started) pending.cancel()
    }
  } catch (error) {
    if (error instanceof Cancelled || !(error instanceof RemoteError)) throw error
    log.push(String(error))
  }
  log.push(op)
  console.log(op)
}

exports.interpret = async (programs) => {
  const log = []
  await run(programs[0], log, [])
  return programs.length > 1 ? continueAsNew(programs.slice(1)) : log
}`

func TestNodeJSReplaysRandomPrograms(t *testing.T) {
	t.Parallel()
	s := inNodeJS(t, nodeInterpreter)
	expect[Ready](s)
	checkRandomPrograms(t, s)
}

// The portable interpreters give each concurrent branch a log and event names of its own, so that
// they do not depend on the order in which a language resumes tasks. They run "race" like "all",
// and "timeout" cancels a call after a sleep.
const portablePython = `
import asyncio
from elasticcode import RemoteError, Socket, continue_as_new, durable, event, sleep, this_call

step = Socket("app.step")

class _Children:
    """Node.js throws a cancellation only when all awaited children have ended. This delays cleanup likewise."""

    def __init__(self):
        self.awaited, self.ended = 0, asyncio.Event()

    async def result(self, child):
        self.awaited += 1
        try:
            return await child
        except asyncio.CancelledError:
            if self.awaited == 1:
                self.ended.set()
            raise
        finally:
            self.awaited -= 1

    async def join(self):
        if not self.awaited:
            self.ended.set()
        await self.ended.wait()

async def _run(program, log, branch, children):
    op, *args = program
    try:
        if op == "call":
            log.append(await children.result(step.submit(args[0], log, branch=branch, odd={"\uffff": 2**70, "\U0001f600": "é\n\x7f\x01", "10": 0.25, "9": None})))
        elif op == "fire":
            for _ in range(args[0]):
                step.submit(branch)
        elif op == "sleep":
            await sleep(args[0] / 1000)
        elif op == "event":
            log.append(await event(args[0] + branch, timeout=args[1] / 1000))
        elif op == "random":
            log.append(round(this_call().now().timestamp() * 1000))
        elif op == "seq":
            for inner in args:
                await _run(inner, log, branch, children)
        elif op == "guard":
            try:
                await _run(args[0], log, branch, children)
            except asyncio.CancelledError:
                await children.join()
                raise
            finally:
                await _run(args[1], log, branch, children)
        elif op == "timeout":
            child = step.submit(branch, log)
            await sleep(args[0] / 1000)
            child.cancel()
            log.append(await children.result(child))
        else:
            logs = [[] for _ in args]
            await asyncio.gather(*(_run(inner, logs[i], f"{branch}{i}", children) for i, inner in enumerate(args)), return_exceptions=True)
            log.append(logs)
    except RemoteError as error:
        log.append(error.type)

@durable
async def interpret(programs):
    log = [int(this_call().random() * 2**53), str(this_call().uuid()), this_call().key]
    await _run(programs[0], log, "", _Children())
    return continue_as_new(programs[1:]) if programs[1:] else log
`

const portableNodeJS = `
const { Cancelled, RemoteError, call, continueAsNew, event, named, now, random, sleep, thisCall, uuid } = elasticcode

async function run([op, ...args], log, branch) {
  try {
    if (op === "call") log.push(await call("app.step", args[0], log, named({ branch, odd: { "\uffff": 2n ** 70n, "\u{1f600}": "é\n\x7f\x01", 10: 0.25, 9: null } })))
    else if (op === "fire") for (let i = 0; i < args[0]; i++) call("app.step", branch)
    else if (op === "sleep") await sleep(args[0] / 1000)
    else if (op === "event") log.push(await event(args[0] + branch, { timeout: args[1] / 1000 }))
    else if (op === "random") log.push(now().getTime())
    else if (op === "seq") for (const inner of args) await run(inner, log, branch)
    else if (op === "guard") await run(args[0], log, branch).finally(() => run(args[1], log, branch))
    else if (op === "timeout") {
      const child = call("app.step", branch, log)
      await sleep(args[0] / 1000)
      child.cancel()
      log.push(await child)
    } else {
      const logs = args.map(() => [])
      for (const { reason } of await Promise.allSettled(args.map((inner, i) => run(inner, logs[i], branch + i)))) if (reason) throw reason
      log.push(logs)
    }
  } catch (error) {
    if (error instanceof Cancelled && error.message === "by the test" || !(error instanceof RemoteError)) throw error
    log.push(error.type)
  }
}

exports.interpret = async (programs) => {
  const log = [random() * 2 ** 53, uuid(), thisCall().key]
  await run(programs[0], log, "")
  return programs.length > 1 ? continueAsNew(programs.slice(1)) : log
}`

// portableSummary describes what a turn decided, without the order of its requests and waits.
func portableSummary(d *Done) string {
	c := d.Changes
	var facts []string
	for _, r := range c.GetRequests() {
		if !c.More { // otherwise the order decides which are sent
			facts = append(facts, fmt.Sprintf("%v %x/%d awaited=%t", r.Kind, r.Digest, r.Ordinal, r.Awaited))
		}
	}
	for _, a := range c.GetAwaits() {
		facts = append(facts, fmt.Sprintf("event %s %d-%d", a.Event, a.Since, a.Until))
	}
	slices.Sort(facts)
	return fmt.Sprintf("%v %s %s deadline=%d more=%t orphans=%v unread=%v continue=%s %q", d.Outcome, d.Result, d.Failure.GetMessage(),
		c.GetDeadline(), c.GetMore(), c.GetOrphans(), c.GetUnread(), c.GetContinueAsNew().GetPositional(), facts)
}

// Before each turn, Node.js replays the journal that Python has written. Both must then decide the same.
func TestPythonAndNodeJSAgreeOnRandomPrograms(t *testing.T) {
	t.Parallel()
	node, python := inNodeJS(t, portableNodeJS), start(t, portablePython)
	expect[Ready](node)
	expect[Ready](python)
	checkAgreement(t, node, python, runnerSuffix)
	checkAgreement(t, node, python, "")
}

// checkAgreement compares the languages under the rules of a runtime. With the suffix, no child finishes after the
// call's cancellation, because Promise.all then continues, whereas gather raises. checkFinishedChild covers that.
func checkAgreement(t *testing.T, node, python *subject, runtime string) {
	runOn := func(s *subject) func(Work) *Done {
		return func(w Work) *Done {
			w.Turn.Runtime = runtime
			return s.execute(w)
		}
	}
	seeds := 300
	if testing.Short() {
		seeds = 40
	}
	for seed := range uint64(seeds) {
		random := rand.New(rand.NewPCG(seed, 3))
		programs, err := json.Marshal([]any{randomProgram(random, 3), randomProgram(random, 2)})
		if err != nil {
			t.Fatal(err)
		}
		j, world := newJournal(python, "interpret", string(programs)), &programWorld{Rand: random, cancelAt: 1 + random.IntN(30)}
		j.run = runOn(python)
		var inputs []*messages.TurnInput
		isCancelled := false
		for turns := 1; ; turns++ {
			isCancelled = isCancelled || slices.ContainsFunc(inputs, func(in *messages.TurnInput) bool { return in.Kind == messages.InputKind_INPUT_CANCEL })
			for _, input := range inputs {
				if input.Reason = "by the test"; isCancelled && runtime != "" && input.State == messages.CallState_FINISHED {
					input.State, input.Value, input.Error = messages.CallState_FAILED, nil, &messages.Failure{Type: "ValueError"}
				}
			}
			twin := *j
			twin.run, twin.tag = runOn(node), 0
			replayed, _ := twin.attempt(false, inputs...)
			done := j.turn(inputs...)
			if got, want := portableSummary(replayed), portableSummary(done); got != want || done.Failure != nil {
				t.Fatalf("seed %d, turn %d: %s\nNode.js: %s\nPython:  %s", seed, turns, programs, got, want)
			}
			if done.Outcome != messages.Outcome_SUSPENDED {
				break
			}
			if err := world.record(done.Changes); err != nil {
				t.Fatalf("seed %d, turn %d: %v", seed, turns, err)
			}
			inputs = world.next(&j.now, done.Changes, turns)
		}
	}
}
