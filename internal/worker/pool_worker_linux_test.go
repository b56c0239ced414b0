package worker

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/elasticcode/flow/messages"
)

// lane is a lane under test, and its events.
type lane struct {
	*PoolWorker
	t      testing.TB
	events chan Event
}

// lanes returns workers of one module that may share processes.
func lanes(t testing.TB, n, calls int, code string) []lane {
	t.Helper()
	env := module(t, code)
	env.ModulePath = "functions.py"
	env.Sharing = &messages.Sharing{Code: t.Name(), Calls: calls}
	if !Shares(env) {
		t.Fatal("the module is said to share no process")
	}
	l := launcher(t, Limits{})
	all := make([]lane, n)
	for i := range all {
		all[i] = lane{t: t, events: make(chan Event, 1000)}
		joined, err := l.Join(env, func(some ...Event) {
			for _, e := range some {
				all[i].events <- e
			}
		})
		if err != nil {
			t.Fatal(err)
		}
		all[i].PoolWorker = joined
	}
	for _, l := range all {
		next[Ready](l)
	}
	return all
}

// next returns a lane's next event, which must have type E.
func next[E Event](l lane) E {
	l.t.Helper()
	return expect[E](&subject{t: l.t, events: l.events})
}

func (l lane) send(key, function string, arguments ...string) Work {
	l.t.Helper()
	w := work(key, function, arguments...)
	if err := l.Send(w); err != nil {
		l.t.Fatal(err)
	}
	return w
}

// Each call has its own log and variables, also in the tasks, threads and programs that it starts.
// No call completes before all have started.
func TestCoroutinesRunConcurrently(t *testing.T) {
	const n = 50
	all := lanes(t, n, n, `
import asyncio, os, subprocess
from elasticcode import this_call
here = 0
all_here = asyncio.Event()
async def meet(i, n):
    global here
    print("call", i)
    here += 1
    if here == n: all_here.set()
    await all_here.wait()
    async def inner(): return os.environ["FLOW_CALL"]
    in_thread = await asyncio.to_thread(lambda: (print("thread", i), this_call().id)[1]) if hasattr(asyncio, "to_thread") else this_call().id
    in_program = subprocess.check_output("echo $FLOW_CALL", shell=True, text=True).strip() if i == 7 else this_call().id
    ids = {this_call().id, dict(os.environ)["FLOW_CALL"], await asyncio.ensure_future(inner()), in_thread, in_program}
    return [os.getpid(), *ids]
`)
	works := make([]Work, n)
	for i, l := range all {
		works[i] = l.send(fmt.Sprint("meet ", i), "meet", strconv.Itoa(i), strconv.Itoa(n))
	}
	pids := map[string]bool{}
	for i, l := range all {
		next[Begun](l)
		d := next[*Done](l)
		pid, ids, _ := strings.Cut(strings.Trim(string(d.Result), "[]"), ",")
		pids[pid] = true
		if ids != `"`+works[i].Call.String()+`"` || d.Outcome != messages.Outcome_OK {
			t.Errorf("call %d, %s, takes itself for %s: %v", i, works[i].Call, ids, d.Failure)
		}
		if log := string(d.Log); !strings.HasPrefix(log, fmt.Sprintf("call %d\n", i)) || strings.Contains(log, "thread") && !strings.HasSuffix(log, fmt.Sprintf("thread %d\n", i)) {
			t.Errorf("the log of call %d is %q", i, log)
		}
	}
	if len(pids) != 1 {
		t.Errorf("they ran in the processes %v", pids)
	}
}

// The cancelled call cleans up, and the others continue.
func TestCancellingOneConcurrentCall(t *testing.T) {
	dir := t.TempDir()
	all := lanes(t, 2, 2, `
import asyncio, os
async def stays(dir):
    print("waits")
    try:
        while not os.path.exists(dir + "/end"): await asyncio.sleep(0.001)
    finally:
        print("cleans up")
    return "done"
`)
	for i, l := range all {
		l.send(fmt.Sprint("stays ", i), "stays", `"`+dir+`"`)
		next[Begun](l)
	}
	all[0].Terminate(limit)
	if d := next[*Done](all[0]); d.Outcome != messages.Outcome_RELEASED || string(d.Log) != "waits\ncleans up\n" || !strings.Contains(d.Failure.GetTraceback(), "in stays") {
		t.Errorf("the ended call gave %v, %q, %v", d.Outcome, d.Log, d.Failure)
	}
	if e := next[Exited](all[0]); e.Reason != "was stopped" {
		t.Errorf("its lane %s", e.Reason)
	}
	touch(t, filepath.Join(dir, "end"))
	if d := next[*Done](all[1]); string(d.Result) != `"done"` {
		t.Errorf("the other one gave %v", d)
	}
}

// The blocking call is killed with its process, and the others are not blamed.
func TestBlockingCallIsKilledWithItsProcess(t *testing.T) {
	all := lanes(t, 2, 2, `
import asyncio, time
async def waits(): await asyncio.sleep(1000)
async def blocks(file):
    open(file, "w").close()
    while True: time.sleep(0.01)
`)
	file := filepath.Join(t.TempDir(), "blocks")
	all[0].send("waits", "waits")
	next[Begun](all[0])
	all[1].send("blocks", "blocks", `"`+file+`"`)
	next[Begun](all[1])
	for begin := time.Now(); !exists(file) && time.Since(begin) < limit; { // or it would be cancelled before it blocks
	}
	all[1].Terminate(10 * time.Millisecond)
	if e := next[Exited](all[1]); e.Spared {
		t.Errorf("who was ended is spared: %+v", e)
	}
	if e := next[Exited](all[0]); !e.Spared || !strings.Contains(e.Reason, "another call") {
		t.Errorf("the other one ended as %+v", e)
	}
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

// No call is blamed at first. One that crashes again on its own is blamed.
func TestCrashAmongConcurrentCalls(t *testing.T) {
	all := lanes(t, 4, 3, `
import asyncio, os
async def waits(): print("so far"); await asyncio.sleep(1000)
async def dies(): os._exit(3)
`)
	all[0].send("waits", "waits")
	next[Begun](all[0])
	all[1].send("dies", "dies")
	next[Begun](all[1])
	for _, l := range all[:2] {
		if e := next[Exited](l); !e.Spared {
			t.Errorf("one of them is blamed: %+v", e)
		}
	}
	all[2].send("waits", "waits")
	next[Begun](all[2])
	all[3].send("dies", "dies")
	next[Begun](all[3])
	if e := next[Exited](all[3]); e.Spared || !strings.Contains(e.Reason, "status 3") {
		t.Errorf("alone it ends as %+v", e)
	}
	select {
	case e := <-all[2].events:
		t.Errorf("the other one heard %+v", e)
	default:
	}
}

// Each gets its own process, so that it cannot block others.
func TestSynchronousFunctionsGetTheirOwnProcess(t *testing.T) {
	all := lanes(t, 3, 3, `
import asyncio, os, sys, time
def plain(dir, mine, other):
    open(dir + "/" + mine, "w").close()
    while not os.path.exists(dir + "/" + other): time.sleep(0.001)
    return os.getpid()
async def lends(dir):
    with sys.modules["flow_runner.lending"].BLOCKS:
        while not os.path.exists(dir + "/go"): time.sleep(0.001)
    return "went on"
async def frees(dir): open(dir + "/go", "w").close()
`)
	dir := `"` + t.TempDir() + `"`
	for i, names := range [][]string{{`"a"`, `"b"`}, {`"b"`, `"a"`}} {
		all[i].send(fmt.Sprint("plain ", i), "plain", dir, names[0], names[1])
	}
	pids := map[string]bool{}
	for _, l := range all[:2] {
		next[Begun](l)
		pids[string(next[*Done](l).Result)] = true
	}
	if len(pids) != 2 {
		t.Errorf("they ran in %v", pids)
	}
	all[0].send("lends", "lends", dir)
	next[Begun](all[0])
	next[Lends](all[0])
	all[1].send("frees", "frees", dir)
	next[Begun](all[1])
	next[*Done](all[1])
	next[Wants](all[0])
	if d := next[*Done](all[0]); string(d.Result) != `"went on"` {
		t.Errorf("it gave %v", d)
	}
}

// Output can be followed while the call runs.
func TestConcurrentOutputCanBeFollowed(t *testing.T) {
	dir := t.TempDir()
	l := lanes(t, 1, 2, `
import asyncio, os
from elasticcode import this_call
async def speaks(dir):
    print("first"); this_call().progress(3, 4)
    while not os.path.exists(dir + "/end"): await asyncio.sleep(0.001)
    print("last")
`)[0]
	w := l.send("speaks", "speaks", `"`+dir+`"`)
	next[Begun](l)
	q := &messages.PrintedQuery{Call: w.Call.Bytes(), After: &messages.LogPlace{Attempt: 1}}
	a := l.Printed(q)
	for begin := time.Now(); len(a.Text) == 0 && time.Since(begin) < limit; a = l.Printed(q) {
	}
	if string(a.Text) != "first\n" || a.Place.Own != 6 || a.Progress.GetDone() != 3 {
		t.Errorf("a follower gets %v", a)
	}
	touch(t, filepath.Join(dir, "end"))
	if d := next[*Done](l); string(d.Log) != "first\nlast\n" {
		t.Errorf("its log is %q", d.Log)
	}
	if a := l.Printed(q); !a.Over || a.Place.Own != 11 {
		t.Errorf("after its end a follower gets %v", a)
	}
	l.Kill()
	next[Exited](l)
}

// A call keeps blocking the loop when the wait of another call's thread completes.
func TestAnotherCallsWaitDoesNotUnblockTheLoop(t *testing.T) {
	all := lanes(t, 3, 3, `
import asyncio, os, sys, time
lending = sys.modules["flow_runner.lending"]
def until(file):
    while not os.path.exists(file): time.sleep(0.001)
async def threads(dir):
    def wait():
        with lending.BLOCKS: until(dir + "/thread")
    await asyncio.get_running_loop().run_in_executor(None, __import__("contextvars").copy_context().run, wait)
async def blocks(dir):
    with lending.BLOCKS: until(dir + "/go")
async def frees(dir): open(dir + "/go", "w").close()
`)
	dir := t.TempDir()
	all[0].send("threads", "threads", `"`+dir+`"`)
	next[Begun](all[0])
	next[Lends](all[0])
	all[1].send("blocks", "blocks", `"`+dir+`"`)
	next[Begun](all[1])
	next[Lends](all[1])
	touch(t, filepath.Join(dir, "thread"))
	next[Wants](all[0])
	all[2].send("frees", "frees", `"`+dir+`"`) // the blocking call may be waiting for this one
	next[Begun](all[2])
	for _, l := range []lane{all[2], all[0]} {
		next[*Done](l)
	}
	next[Wants](all[1])
	next[*Done](all[1])
}

// The threads may be waiting for that same call.
func TestWaitingThreadsDoNotBlockCompletion(t *testing.T) {
	all := lanes(t, 2, 2, `
import asyncio, os, time
import flow_runner
flow_runner.flush = lambda: None
from concurrent.futures import ThreadPoolExecutor
async def waits(file):
    def until():
        while not os.path.exists(file): time.sleep(0.001)
    loop = asyncio.get_running_loop()
    loop.set_default_executor(ThreadPoolExecutor(1))
    await loop.run_in_executor(None, until)
async def ends(): pass
`)
	file := filepath.Join(t.TempDir(), "file")
	all[0].send("waits", "waits", `"`+file+`"`)
	next[Begun](all[0])
	all[1].send("ends", "ends")
	next[Begun](all[1])
	next[*Done](all[1])
	touch(t, file)
	next[*Done](all[0])
}

// Repeated requests to stop must not interrupt the cleanup.
func TestCleanupIsNotInterruptedAgain(t *testing.T) {
	all := lanes(t, 2, 2, `
import asyncio, os
async def frees(dir): open(dir + "/end", "w").close()
async def stays(dir):
    try: await asyncio.sleep(1000)
    finally:
        open(dir + "/ending", "w").close()
        while not os.path.exists(dir + "/end"): await asyncio.sleep(0.001)
        print("cleaned up")
`)
	l, dir := all[0], t.TempDir()
	l.send("stays", "stays", `"`+dir+`"`)
	next[Begun](l)
	l.Terminate(limit)
	for begin := time.Now(); !exists(filepath.Join(dir, "ending")) && time.Since(begin) < limit; {
	}
	l.Terminate(limit)
	all[1].send("frees", "frees", `"`+dir+`"`) // queued after the other call's cancellation
	if d := next[*Done](l); string(d.Log) != "cleaned up\n" {
		t.Errorf("it printed %q: %v", d.Log, d.Failure)
	}
}

// Frames from threads must not interleave with another call's result.
func TestLargeResponsesDoNotInterleave(t *testing.T) {
	all := lanes(t, 2, 2, `
import asyncio, contextvars, sys
stop = False
async def tells():
    def tell():
        while not stop:
            with sys.modules["flow_runner.lending"].BLOCKS: pass
    await asyncio.get_running_loop().run_in_executor(None, contextvars.copy_context().run, tell)
async def large(last):
    global stop
    stop = last
    return "x" * (1 << 20)
`)
	all[0].send("tells", "tells")
	for i := range 20 {
		all[1].send(fmt.Sprint("large ", i), "large", strconv.FormatBool(i == 19))
		next[Begun](all[1])
		if d := next[*Done](all[1]); len(d.Result) != 1<<20+2 || strings.Trim(string(d.Result), `"x`) != "" {
			t.Fatalf("result %d has %d bytes", i, len(d.Result))
		}
	}
}

// A call waits only for its own submissions.
func TestACallEndsWhileOthersSubmit(t *testing.T) {
	all := lanes(t, 3, 3, `
import asyncio, socket
from elasticcode import Socket, connect
from elasticcode._transport import _client
silent = socket.create_server(("127.0.0.1", 0))
connect("127.0.0.1:%d" % silent.getsockname()[1])
stop = False
async def submits():
    Socket("never.accepted").submit()
    while not stop: await asyncio.sleep(0.001)
    _client.RETRY_TIMEOUT = 0
    silent.close()
async def ends(): pass
async def stops():
    global stop
    stop = True
`)
	all[0].send("submits", "submits")
	next[Begun](all[0])
	for i, name := range []string{"ends", "stops"} {
		all[i+1].send(name, name)
		next[Begun](all[i+1])
		if d := next[*Done](all[i+1]); d.Outcome != messages.Outcome_OK {
			t.Errorf("%s: %v", name, d.Failure)
		}
	}
	d := <-all[0].events
	for _, done := d.(*Done); !done; _, done = d.(*Done) { // it may lend its CPU first
		d = <-all[0].events
	}
	if f := d.(*Done).Failure; f.GetType() != "elasticcode.errors.Unreachable" {
		t.Errorf("the call that submitted ended with %v", f)
	}
}

// Threads of several calls start programs concurrently.
func TestProgramsKnowTheirCalls(t *testing.T) {
	const n = 6
	all := lanes(t, n, n, `
import asyncio, contextvars, subprocess
from concurrent.futures import ThreadPoolExecutor
pool = ThreadPoolExecutor(6)
def programs():
    return sorted({subprocess.check_output(["printenv", "FLOW_CALL"], text=True).strip() for _ in range(40)})
async def starts():
    return await asyncio.get_running_loop().run_in_executor(pool, contextvars.copy_context().run, programs)
`)
	works := make([]Work, n)
	for i, l := range all {
		works[i] = l.send(fmt.Sprint("starts ", i), "starts")
	}
	for i, l := range all {
		next[Begun](l)
		if d := next[*Done](l); string(d.Result) != `["`+works[i].Call.String()+`"]` {
			t.Errorf("programs of %s take themselves for %s: %v", works[i].Call, d.Result, d.Failure)
		}
	}
}

// The count is independent of the lane that sent them.
func TestCallsAreCountedByTheProcessThatRanThem(t *testing.T) {
	all := lanes(t, 2, 2, `
import os
async def beside(): return os.getpid()
def apart(): return os.getpid()
`)
	for i, step := range []struct {
		lane     int
		function string
		number   int64
	}{{0, "beside", 1}, {1, "beside", 2}, {0, "apart", 1}, {0, "apart", 2}, {0, "beside", 3}} {
		l := all[step.lane]
		l.send(fmt.Sprint("call ", i), step.function)
		next[Begun](l)
		if d := next[*Done](l); strconv.Itoa(d.Process) != string(d.Result) || d.Number != step.number {
			t.Errorf("call %d ran in process %s; it is said to be number %d of process %d, want number %d", i, d.Result, d.Number, d.Process, step.number)
		}
	}
}
