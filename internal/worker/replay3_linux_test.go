package worker

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/elasticcode/flow/messages"
)

const pythonReplay3 = `
import asyncio, time
from elasticcode import Socket, durable, event

@durable
async def listen():
    seen = []
    async def collect(name):
        while True:
            seen.append(await event(name))
    for name in "aab":
        asyncio.ensure_future(collect(name))
    await event("close")
    return seen

@durable
async def both():
    try:
        await asyncio.gather(Socket("app.a").submit(), Socket("app.b").submit())
    finally:
        await Socket("app.undo").submit()

@durable
async def abandon():
    asyncio.shield(event("go"))

@durable
async def handle():
    asyncio.shield(event("go", reply=str))

loop, pauses = None, []

async def remember_loop():
    global loop
    loop = asyncio.get_running_loop()

@durable
async def slow():
    pauses.clear()
    while await event("go"):
        time.sleep(0.006)  # longer than a slice
        loop.call_soon(pauses.append, 1)
    return len(pauses)
`

const nodeReplay3 = `
const { call, event, shield } = elasticcode

exports.listen = async () => {
  const seen = []
  for (const name of "aab") (async () => { for (;;) seen.push(await event(name)) })()
  await event("close")
  return seen
}
exports.both = () => Promise.all([call("app.a"), call("app.b")]).finally(() => call("app.undo"))
exports.abandon = async () => void shield(() => event("go"))
exports.handle = async () => void shield(() => event("go", { reply: String }))`

func TestPythonAppliesVersion3OnlyToItsRounds(t *testing.T) {
	t.Parallel()
	checkVersion3(t, start(t, pythonReplay3))
}

func TestNodeJSAppliesVersion3OnlyToItsRounds(t *testing.T) {
	t.Parallel()
	checkVersion3(t, inNodeJS(t, nodeReplay3))
}

func checkVersion3(t *testing.T, s *subject) {
	const suspended, ok = messages.Outcome_SUSPENDED, messages.Outcome_OK
	expect[Ready](s)
	for _, row := range []struct {
		version                 uint32
		afterFirst, afterSecond string
		abandoned, closed       messages.Outcome
	}{{2, "app.undo", "", suspended, ok}, {3, "", "app.undo", ok, suspended}} {
		begin := func(function string) *journal {
			j := newJournal(s, function)
			j.version = row.version
			return j
		}
		j := begin("both")
		wantTurn(j, suspended, "app.aapp.b")
		wantTurn(j, suspended, "cancelcancel", cancellation())
		wantTurn(j, suspended, row.afterFirst, cancelledChild(1))
		wantTurn(j, suspended, row.afterSecond, finished(2, "0"))
		wantTurn(j, messages.Outcome_TURN_CANCELLED, "", finished(5, "0"))

		wantTurn(begin("abandon"), row.abandoned, "")
		wantTurn(begin("handle"), suspended, "")

		j = begin("listen")
		j.unreadAnswers = true
		wantTurn(j, suspended, "")
		wantTurn(j, row.closed, "", answered("a", "1"), answered("close", "2"))
	}
	for seed := range uint64(20) {
		checkOrderOfAnswers(t, s, seed)
	}
}

// checkOrderOfAnswers plays a partition whose inbox has random answers, many with the same time.
func checkOrderOfAnswers(t *testing.T, s *subject, seed uint64) {
	random, j := rand.New(rand.NewPCG(seed, 3)), newJournal(s, "listen")
	var inbox, inputs []*messages.TurnInput
	var want []string
	closeAt := 1 + random.IntN(12)
	for n := 1; n <= 12; n++ {
		in := answered([]string{"a", "b", "other"}[random.IntN(3)], strconv.Itoa(n))
		j.now += random.Int64N(4) / 3
		in.Time, in.Order = j.now, uint64(n)
		if n == closeAt {
			in.Event = "close"
		} else if n < closeAt && in.Event != "other" {
			want = append(want, string(in.Value))
		}
		inbox = append(inbox, in)
	}
	for range 30 {
		j.unreadAnswers, j.tag = len(inbox) > 0, j.tag*random.Uint32N(2)
		done := j.turn(inputs...)
		if done.Outcome != messages.Outcome_SUSPENDED {
			if string(done.Result) != "["+strings.Join(want, ",")+"]" || len(done.Changes.Unread)+len(inbox)+len(want) != 11 {
				t.Errorf("seed %d: %s with the unread inputs %v, want %v", seed, summary(done), done.Changes.GetUnread(), want)
			}
			return
		}
		inputs = nil
		for _, wait := range done.Changes.Awaits {
			if i := slices.IndexFunc(inbox, func(in *messages.TurnInput) bool { return in.Event == wait.Event }); i >= 0 {
				inputs = append(inputs, inbox[i])
				inbox = slices.Delete(inbox, i, i+1)
			}
		}
		if len(inputs) == 0 && done.Changes.Deadline != j.now {
			break
		}
	}
	t.Errorf("seed %d: the call does not end", seed)
}

func TestLongReplayYieldsToTheEventLoop(t *testing.T) {
	t.Parallel()
	l := lanes(t, 1, 1000, pythonReplay3)[0]
	s := &subject{t: t, events: l.events}
	j := newJournal(s, "slow")
	j.run = func(w Work) *Done {
		_, done := appendsOf(s, l, w, func() {})
		return done
	}
	j.run(work("loop", "remember_loop"))
	for range 3 {
		j.turn(answered("go", "true"))
	}
	j.tag = 0
	wantSummary(t, j.turn(answered("go", "false")), "OK; 3")
}

func TestNodeJSErrorKeepsItsCodeAndName(t *testing.T) {
	t.Parallel()
	s := inNodeJS(t, `
exports.renamed = () => { throw Object.assign(new TypeError("no"), { name: "CardError", code: 402, _secret: 1, body: "x".repeat(9999), request: {} }) }
exports.aborted = () => AbortSignal.abort().throwIfAborted()
exports.circular = () => { const error = new Error("no"); throw (error.cause = error) }
exports.getter = () => { throw Object.defineProperty(new Error("no"), "code", { get() { throw 1 } }) }`)
	expect[Ready](s)
	for function, want := range map[string]string{
		"renamed":  `TypeError [Error CardError] {"code":402,"name":"CardError"}`,
		"aborted":  `DOMException [Error AbortError] {"code":20,"name":"AbortError"}`,
		"circular": `Error [] Error`,
		"getter":   `Error [] `,
	} {
		f := s.call(function).Failure
		if got := fmt.Sprintf("%s %v %s%s", f.GetType(), f.GetBases(), f.GetAttributes(), f.GetCause().GetType()); got != want {
			t.Errorf("%s: got %s, want %s", function, got, want)
		}
	}
}
