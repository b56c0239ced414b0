package worker

import (
	"cmp"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/messages"
)

// journal plays the partition and the slot for one durable call.
type journal struct {
	t      testing.TB
	run    func(Work) *Done
	work   Work
	round  uint32
	turns  []*messages.Turn
	inputs uint32 // the number of the round's last input
	tag    uint32
	now    int64
	page   int // turns that are sent after a miss
	misses int

	version       uint32 // of the replay rules
	rewinds       uint32
	unreadAnswers bool  // as in the next turn
	nextAnswer    int64 // likewise
}

// execute sends a work, and returns how it ended.
func (s *subject) execute(w Work) *Done {
	s.t.Helper()
	if err := s.Send(w); err != nil {
		s.t.Fatal(err)
	}
	expect[Begun](s)
	return expect[*Done](s)
}

const latestReplayVersion = 3

// storedSalt gives all languages the same UUIDs.
const storedSalt = "0123456789abcdef"

// runnerSuffix is the runtime of a first turn from level 16 on. Below that level, it has none.
const runnerSuffix = ", runner 2"

func newJournal(s *subject, function string, arguments ...string) *journal {
	s.calls++
	w := work(fmt.Sprint("durable ", s.calls), function, arguments...)
	w.Kind, w.Attempt = messages.FunctionKind_FUNCTION_DURABLE, 0
	return &journal{t: s.t, run: s.execute, work: w, now: 1_767_225_600_000_000, page: 1000, version: latestReplayVersion}
}

// attempt runs the next turn without committing it, and returns that turn.
func (j *journal) attempt(upgrade bool, inputs ...*messages.TurnInput) (*Done, *messages.Turn) {
	j.t.Helper()
	turn := &messages.Turn{Number: uint32(len(j.turns) + 1), Time: j.now, UnreadAnswers: j.unreadAnswers, NextAnswer: j.nextAnswer}
	for i, input := range inputs {
		input = proto.CloneOf(input)
		input.Number, input.Time = j.inputs+uint32(i)+1, cmp.Or(input.Time, j.now)
		turn.Inputs = append(turn.Inputs, input)
	}
	j.work.Attempt++
	w := j.work
	w.Turn = &messages.TurnStart{Turn: turn, Seed: messages.Seed(w.Call, j.round), Salt: []byte(storedSalt), Round: j.round, Rewinds: j.rewinds, Tag: j.tag, Upgrade: upgrade, Version: j.version, Runtime: runnerSuffix}
	for {
		done := j.run(w)
		if done.Miss == 0 {
			return done, turn
		}
		j.misses++
		from := int(done.Miss - 1)
		w.Turn.History = j.turns[from:min(from+j.page, len(j.turns))]
	}
}

// turn runs the next turn, and commits it unless it stalls.
func (j *journal) turn(inputs ...*messages.TurnInput) *Done {
	j.t.Helper()
	done, turn := j.attempt(false, inputs...)
	if done.Outcome == messages.Outcome_STALLED {
		return done
	}
	c := done.Changes
	if c == nil {
		j.t.Fatalf("turn %d has no changes: %v %v", turn.Number, done.Outcome, done.Failure)
	}
	turn.Requests, turn.Deadline, turn.More = c.Requests, c.Deadline, c.More
	j.turns, j.tag, j.inputs = append(j.turns, turn), j.work.Attempt, j.inputs+uint32(len(inputs))
	if c.ContinueAsNew != nil {
		j.work.Arguments, j.round, j.turns, j.tag, j.inputs = c.ContinueAsNew, j.round+1, nil, 0, 0
	}
	return done
}

func finished(request uint32, value string) *messages.TurnInput {
	return &messages.TurnInput{Request: request, State: messages.CallState_FINISHED, Value: []byte(value)}
}

func failedWith(request uint32, kind, message string) *messages.TurnInput {
	return &messages.TurnInput{Request: request, State: messages.CallState_FAILED, Error: &messages.Failure{Type: kind, Message: message}}
}

func cancelledChild(request uint32) *messages.TurnInput {
	return &messages.TurnInput{Request: request, State: messages.CallState_CANCELLED, Error: &messages.Failure{Type: "cancelled"}}
}

func answered(event, value string) *messages.TurnInput {
	return &messages.TurnInput{Kind: messages.InputKind_INPUT_EVENT, Event: event, Value: []byte(value)}
}

func cancellation() *messages.TurnInput {
	return &messages.TurnInput{Kind: messages.InputKind_INPUT_CANCEL}
}

// randomProgram returns a tree of steps, each a list that starts with its operation:
//
//	["call", N]           awaits app.step(N, HISTORY), and catches its failure
//	["fire", N]           submits app.step N times with the same arguments, and awaits nothing
//	["sleep", MS]         sleeps
//	["event", NAME, MS]   awaits an event with a timeout, and catches the timeout or refusal
//	["random"]            takes the time, a random number and a UUID
//	["seq", STEP…]        runs steps in order
//	["all", STEP…]        runs steps concurrently
//	["race", STEP…]       runs steps concurrently until the first has ended
//	["timeout", MS, STEP] abandons a step after a time
//	["guard", STEP, STEP] runs the second step even if the first is cancelled
//
// The interpreter is the durable function interpret(programs). It runs the first program, and then
// continues as new with the rest, or returns a log of all that its steps received. HISTORY is a
// digest of that log so far, so that any difference in a replay changes a request.
func randomProgram(r *rand.Rand, depth int) []any {
	kinds := 10
	if depth == 0 {
		kinds = 5
	}
	millis := 100 * r.IntN(5) // few values, so that deadlines coincide
	switch kind := r.IntN(kinds) + min(depth/3, 1)*5; kind {
	case 0, 1:
		return []any{"call", r.IntN(3)}
	case 2:
		return []any{"sleep", millis}
	case 3:
		return []any{"event", []string{"a", "b"}[r.IntN(2)], 100 + millis}
	case 4:
		return [][]any{{"random"}, {"fire", 2}, {"random"}, {"fire", 1 + 300*(r.IntN(10)/9)}}[r.IntN(4)]
	case 8:
		return []any{"timeout", 100 + millis, randomProgram(r, depth-1)}
	case 9:
		return []any{"guard", randomProgram(r, depth-1), randomProgram(r, depth-1)}
	default:
		step := []any{[]string{"seq", "all", "race"}[(kind-5)%3]}
		for range 2 + r.IntN(3) {
			step = append(step, randomProgram(r, depth-1))
		}
		return step
	}
}

// checkRandomPrograms runs random programs on a worker whose module has the function interpret.
// Each runs with its coroutine kept, randomly lost and always lost, and all turns must agree.
func checkRandomPrograms(t *testing.T, s *subject) {
	seeds := 300
	if testing.Short() {
		seeds = 40
	}
	endings := map[messages.Outcome]int{}
	for seed := range uint64(seeds) {
		kept, ending, misses := runRandomProgram(t, s, seed, 0)
		if misses != 0 {
			t.Fatalf("seed %d: %d misses, although the tags were right", seed, misses)
		}
		endings[ending]++
		for _, loss := range []float64{0.3, 1} {
			lost, _, misses := runRandomProgram(t, s, seed, loss)
			if loss == 1 && len(kept) > 2 && misses == 0 {
				t.Fatalf("seed %d: nothing was replayed", seed)
			}
			for i := range kept {
				if i >= len(lost) || lost[i] != kept[i] {
					t.Fatalf("seed %d, loss %v: turn %d differs\nkept: %v\nlost: %v", seed, loss, i+1, kept[i], lost[min(i, len(lost)-1)])
				}
			}
		}
	}
	if endings[messages.Outcome_OK] == 0 || endings[messages.Outcome_TURN_CANCELLED] == 0 {
		t.Errorf("the programs do not cover both results and cancellations: %v", endings)
	}
}

// runRandomProgram returns a transcript with one entry for each turn. The seed decides the program
// and what happens to it. Before each turn, the coroutine is lost with the given probability.
func runRandomProgram(t *testing.T, s *subject, seed uint64, loss float64) (transcript []string, ending messages.Outcome, misses int) {
	t.Helper()
	world, faults := rand.New(rand.NewPCG(seed, 1)), rand.New(rand.NewPCG(seed, 2))
	programs := []any{randomProgram(world, 3)}
	if world.IntN(3) == 0 {
		programs = append(programs, randomProgram(world, 2))
	}
	text, err := json.Marshal(programs)
	if err != nil {
		t.Fatal(err)
	}
	j := newJournal(s, "interpret", string(text))
	j.work.Call = messages.NewCallID(fmt.Sprint("program ", seed), 1, 0) // the same seed for every loss
	j.page, j.version = 1+faults.IntN(4), 1+uint32(seed%latestReplayVersion)
	w := &programWorld{Rand: world, cancelAt: 1 + world.IntN(20)}
	var inputs []*messages.TurnInput
	for len(transcript) < 500 {
		if faults.Float64() < loss {
			if faults.IntN(2) == 0 {
				j.tag = 0
			} else { // an attempt with other inputs loses its lease, so the worker has the wrong coroutine
				j.attempt(false, answered("a", `"fenced"`), answered("b", `"fenced"`))
			}
		}
		j.unreadAnswers = j.version >= 2 && len(transcript)%2 == 0
		done := j.turn(inputs...)
		if done.Outcome == messages.Outcome_STALLED || done.Outcome == messages.Outcome_EXCEPTION {
			t.Fatalf("seed %d, loss %v: %s\n%s\n%s", seed, loss, text, done.Failure.GetMessage(), done.Failure.GetTraceback())
		}
		transcript = append(transcript, fmt.Sprintf("%v %s %q %v", done.Outcome, done.Result, done.Log, done.Changes))
		if done.Outcome != messages.Outcome_SUSPENDED {
			return transcript, done.Outcome, j.misses
		}
		if len(j.turns) > 0 { // a new round has none
			j.turns[len(j.turns)-1].Accepted = done.Changes.Accepted
		}
		if err := w.record(done.Changes); err != nil {
			t.Fatalf("seed %d, loss %v, turn %d: %v\n%s", seed, loss, len(transcript), err, text)
		}
		inputs = w.next(&j.now, done.Changes, len(transcript))
	}
	t.Fatalf("seed %d, loss %v: the program does not end: %s", seed, loss, text)
	return nil, 0, 0
}

// programWorld decides what happens to a random program.
type programWorld struct {
	*rand.Rand
	cancelAt  int // the turn after which the call is cancelled
	requests  uint32
	open      []uint32
	cancelled []uint32
}

func (w *programWorld) record(c *messages.Changes) error {
	if len(c.Requests) > messages.MaxRequests {
		return fmt.Errorf("%d requests", len(c.Requests))
	}
	for _, r := range c.Requests {
		if w.requests++; r.Number != w.requests {
			return fmt.Errorf("request %d has the number %d", w.requests, r.Number)
		}
		if r.Kind != messages.RequestKind_REQUEST_CANCEL {
			w.open = append(w.open, r.Number)
		} else if r.Of == 0 || r.Of >= r.Number {
			return fmt.Errorf("request %d cancels request %d", r.Number, r.Of)
		}
		w.cancelled = append(w.cancelled, r.Of)
	}
	if c.ContinueAsNew != nil {
		w.requests, w.open, w.cancelled = 0, nil, nil
	} else if len(w.open) == 0 && c.Deadline == 0 && !c.More {
		return fmt.Errorf("the function waits for nothing: %v", c)
	}
	return nil
}

// next advances the clock, and returns the inputs of the next turn.
func (w *programWorld) next(now *int64, c *messages.Changes, turns int) (inputs []*messages.TurnInput) {
	add := func(input *messages.TurnInput) {
		*now += 50_000 * w.Int64N(2)
		input.Time = *now
		inputs = append(inputs, input)
	}
	for n := w.IntN(3) + len(w.open)/4; n > 0 && len(w.open) > 0; n-- {
		i := w.IntN(len(w.open))
		number := w.open[i]
		w.open = slices.Delete(w.open, i, i+1)
		switch {
		case slices.Contains(w.cancelled, number) && w.IntN(3) > 0:
			add(cancelledChild(number))
		case w.IntN(5) == 0:
			add(failedWith(number, "ValueError", fmt.Sprint("failure ", number)))
		default:
			add(finished(number, fmt.Sprintf(`{"n":%d}`, w.IntN(100))))
		}
	}
	for _, wait := range c.Awaits {
		switch w.IntN(6) {
		case 0, 1:
			add(answered(wait.Event, fmt.Sprint(w.IntN(100))))
		case 2:
			add(&messages.TurnInput{Kind: messages.InputKind_INPUT_EVENT, Event: wait.Event, Error: &messages.Failure{Type: "refused", Message: "no"}})
		}
	}
	if turns == w.cancelAt {
		add(cancellation())
	}
	if len(inputs) == 0 {
		*now = max(*now, c.Deadline)
	}
	return inputs
}

const pythonInterpreter = `
import asyncio, json, zlib
from elasticcode import RemoteError, Socket, continue_as_new, durable, event, sleep, this_call

step = Socket("app.step")

async def _run(program, log):
    op, *args = program
    history = zlib.crc32(json.dumps(log).encode())
    try:
        if op == "call":
            value = await step.submit(args[0], {"history": history, "again": True})
            value["seen"] = value.get("seen", 0) + 1
            log.append(value)
        elif op == "fire":
            for _ in range(args[0]):
                step.submit(history)
        elif op == "sleep":
            await (sleep if history % 2 else asyncio.sleep)(args[0] / 1000)
        elif op == "event":
            log.append(await event(args[0], timeout=args[1] / 1000))
        elif op == "random":
            log.append([this_call().now().isoformat(), this_call().random(), str(this_call().uuid())])
        elif op == "seq":
            for inner in args:
                await _run(inner, log)
        elif op == "all":
            await asyncio.gather(*(_run(inner, log) for inner in args))
        elif op == "race":
            tasks = [asyncio.create_task(_run(inner, log), name=str(i)) for i, inner in enumerate(args)]
            done, pending = await asyncio.wait(tasks, return_when=asyncio.FIRST_COMPLETED)
            log.append([task.get_name() for task in (*done, *pending)])  # in the order of the sets
            for task in pending:
                task.cancel()
        elif op == "timeout":
            await asyncio.wait_for(_run(args[1], log), args[0] / 1000)
        elif op == "guard":
            try:
                await _run(args[0], log)
            finally:
                await _run(args[1], log)
    except (RemoteError, asyncio.TimeoutError) as error:
        log.append(repr(error))
    log.append(op)
    print(op)

@durable
async def interpret(programs):
    log = []
    await _run(programs[0], log)
    return continue_as_new(programs[1:]) if programs[1:] else log
`

func TestPythonReplaysRandomPrograms(t *testing.T) {
	t.Parallel()
	s := start(t, pythonInterpreter)
	expect[Ready](s)
	checkRandomPrograms(t, s)
}
