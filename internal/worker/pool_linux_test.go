package worker

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/elasticcode/flow/messages"
)

// Each language has a function act. It logs its path, and runs until a file exists there. Meanwhile the
// link PATH.running has its process ID. In the mode "stubborn" it ignores its cancellation, in "compute"
// it never waits, and in "crash" it finally kills its process.

const pythonAct = `
import asyncio, os, time
from elasticcode import this_call
DEF act(a):
    path, mode = a["Path"], a["Mode"]
    print(path)
    try:
        while True:
            try:
                if not os.path.lexists(path + ".running"): os.symlink(str(os.getpid()), path + ".running")
                while not os.path.exists(path):
                    if mode == "compute": sum(range(100000))
                    else: SLEEP(0.01)
                break
            except BaseException:
                if mode != "stubborn": raise
        if mode == "crash": os.kill(os.getpid(), 9)
        print(path)
        return [this_call().id, os.environ.get("SECRET", "")]
    finally:
        os.remove(path + ".running")
`

const nodeAct = `
const fs = require("fs")
exports.act = async ({Path, Mode}) => {
  console.log(Path)
  fs.symlinkSync(String(process.pid), Path + ".running")
  try {
    while (!fs.existsSync(Path)) {
      if (Mode !== "stubborn") elasticcode.thisCall().signal.throwIfAborted()
      if (Mode !== "compute") await new Promise(r => setTimeout(r, 10))
    }
    if (Mode === "crash") process.kill(process.pid, "SIGKILL")
    console.log(Path)
    return [elasticcode.thisCall().id, process.env.SECRET ?? ""]
  } finally {
    fs.unlinkSync(Path + ".running")
  }
}`

func pythonThreads(t *testing.T) messages.Environment {
	return module(t, strings.NewReplacer("DEF", "def", "SLEEP", "time.sleep").Replace(pythonAct))
}

func pythonCoroutines(t *testing.T) messages.Environment {
	return module(t, strings.NewReplacer("DEF", "async def", "SLEEP", "await asyncio.sleep").Replace(pythonAct))
}

func nodePromises(t *testing.T) messages.Environment {
	return nodeModule(t, nodeAct, takes("act", "a"))
}

func goroutines(t *testing.T) messages.Environment {
	return messages.Environment{Language: messages.Go, Interpreter: goWorker(t), Dir: t.TempDir(), Variables: map[string]string{"GOMAXPROCS": "2"}}
}

// inEachRuntime runs a test with a pool that allows one process.
func inEachRuntime(t *testing.T, test func(*testing.T, *testPool)) {
	for _, runtime := range []struct {
		name string
		env  func(*testing.T) messages.Environment
	}{{"threads", pythonThreads}, {"asyncio", pythonCoroutines}, {"nodejs", nodePromises}, {"go", goroutines}} {
		t.Run(runtime.name, func(t *testing.T) { test(t, newTestPool(t, runtime.env(t))) })
	}
}

// testPool is a pool with Sharing.Processes.
type testPool struct {
	t            *testing.T
	launcher     *Launcher
	env          messages.Environment
	dir          string
	blockedAfter time.Duration
	stuckAfter   time.Duration
	output       chan string // that belongs to no call
	strays       chan Event
}

func newTestPool(t *testing.T, env messages.Environment) *testPool {
	env.Processor, env.Sharing = "app", &messages.Sharing{Code: "app", Calls: 100, Processes: 1}
	if !Shares(env) {
		t.Fatal("the code shares no process")
	}
	dir := t.TempDir() // before the launcher, so that it is removed after the processes have exited
	return &testPool{t: t, launcher: launcher(t, Limits{}), env: env, dir: dir, blockedAfter: limit, stuckAfter: limit, output: make(chan string, 100), strays: make(chan Event, 100)}
}

// join returns a lane whose Ready event has been read.
func (p *testPool) join() lane {
	p.t.Helper()
	l := lane{t: p.t, events: make(chan Event, 1000)}
	events := l.events
	var err error
	l.PoolWorker, err = p.launcher.Join(p.env, func(some ...Event) {
		for _, e := range some {
			switch e := e.(type) {
			case SharedOutput:
				p.output <- string(e.Text)
			case Stray, Warning:
				p.strays <- e
			default:
				events <- e
			}
		}
	})
	if err != nil {
		p.t.Fatal(err)
	}
	l.loops.mu.Lock()
	l.loops.pooled.blockedAfter, l.loops.pooled.stuckAfter = p.blockedAfter, p.stuckAfter
	l.loops.mu.Unlock()
	next[Ready](l)
	return l
}

// begin sends a call until it has started. A process that is computing releases it.
func (l lane) begin(w Work) {
	l.t.Helper()
	for deadline := time.Now().Add(limit); time.Now().Before(deadline); {
		if err := l.Send(w); err != nil {
			l.t.Fatal(err)
		}
		switch e := next[Event](l).(type) {
		case Begun:
			return
		case *Done:
			if e.Outcome == messages.Outcome_RELEASED && e.Failure == nil {
				continue
			}
			l.t.Fatalf("%s ended before it started: %+v", w.Function, e)
		default:
			l.t.Fatalf("%s did not start: %+v", w.Function, e)
		}
	}
	l.t.Fatalf("%s is always released", w.Function)
}

func (l lane) execute(w Work) *Done {
	l.t.Helper()
	l.begin(w)
	return next[*Done](l)
}

// eventually waits for a condition.
func eventually(t *testing.T, what string, holds func() bool) {
	t.Helper()
	for deadline := time.Now().Add(limit); !holds(); time.Sleep(2 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatal("timed out waiting until " + what)
		}
	}
}

// action is a call of act.
type action struct {
	lane
	pool       *testPool
	work       Work
	path, mode string
	pid        int
}

func (p *testPool) action(name, mode string) *action {
	path := filepath.Join(p.dir, name+"_")
	return &action{pool: p, path: path, mode: mode, work: work(name, "act", fmt.Sprintf(`{"Path":%q,"Mode":%q}`, path, mode))}
}

// start runs the call on a new lane, and waits for its code.
func (a *action) start() *action {
	a.pool.t.Helper()
	a.lane = a.pool.join()
	a.begin(a.work)
	eventually(a.pool.t, a.path+" runs", func() bool { a.pid = a.runningIn(); return a.pid != 0 })
	return a
}

// runningIn returns the process in which the call's code is running, or 0.
func (a *action) runningIn() int {
	text, _ := os.Readlink(a.path + ".running")
	if pid, _ := strconv.Atoi(text); pid != 0 && alive(pid) {
		return pid
	}
	return 0
}

func (a *action) finish() {
	if err := os.WriteFile(a.path, nil, 0o600); err != nil {
		a.pool.t.Fatal(err)
	}
}

// succeeds lets the call finish, and checks its response.
func (a *action) succeeds() {
	a.t.Helper()
	a.finish()
	a.check(next[*Done](a.lane))
}

func (a *action) check(d *Done) {
	a.t.Helper()
	want := fmt.Sprintf(`[%q,%q]`, a.work.Call.String(), a.pool.env.Variables["SECRET"])
	if d.Call != a.work.Call || string(d.Result) != want || string(d.Log) != a.path+"\n"+a.path+"\n" {
		a.t.Errorf("%s: result %s, log %q, failure %v; want %s", a.path, d.Result, d.Log, d.Failure, want)
	}
}

// exited reads the lane's last event, and checks that the attempt cannot overlap a retry.
func (a *action) exited() Exited {
	a.t.Helper()
	return a.stopped(next[Exited](a.lane))
}

func (a *action) stopped(e Exited) Exited {
	a.t.Helper()
	if pid := a.runningIn(); pid != 0 {
		a.t.Errorf("%s still runs in process %d after its lane has exited", a.path, pid)
	}
	if rest := strings.ReplaceAll(string(e.Log), a.path, ""); strings.Contains(rest, a.pool.dir) {
		a.t.Errorf("%s has another call's log: %q", a.path, e.Log)
	}
	os.Remove(a.path + ".running")
	return e
}

// interrupted checks that the call has ended without a result.
func (a *action) interrupted() {
	a.t.Helper()
	if d := next[*Done](a.lane); d.Outcome != messages.Outcome_RELEASED || d.Failure == nil || d.Result != nil || !strings.HasPrefix(string(d.Log), a.path) {
		a.t.Errorf("%s: a cancelled call ended with %+v", a.path, d)
	}
	if e := a.exited(); e.Spared {
		a.t.Errorf("%s: a cancelled call ended with %+v", a.path, e)
	}
}

// becomeOverdue cancels a call that does not stop, and waits until its grace period has ended.
func (a *action) becomeOverdue() {
	a.Terminate(time.Millisecond)
	eventually(a.pool.t, "the call is overdue", func() bool {
		a.loops.mu.Lock()
		defer a.loops.mu.Unlock()
		return a.overdue
	})
}

func TestPooledCallsShareAProcess(t *testing.T) {
	inEachRuntime(t, func(t *testing.T, p *testPool) {
		var all []*action
		for i := range 20 {
			all = append(all, p.action(strconv.Itoa(i), "wait").start())
		}
		if shared := p.launcher.Shared("app"); len(shared) != 1 || shared[0].Running != len(all) || shared[0].PID != all[0].pid {
			t.Errorf("the pool has the processes %+v", shared)
		}
		if shared := p.launcher.Shared("other"); len(shared) != 0 {
			t.Errorf("another processor has the processes %+v", shared)
		}
		all[0].Terminate(limit)
		all[0].interrupted()
		for _, a := range all[1:] {
			a.succeeds()
		}
		if a := p.action("later", "wait").start(); a.pid != all[0].pid {
			t.Error("a cancellation has replaced the process")
		}
	})
}

func TestLargeCallStartsBesideAWaitingOne(t *testing.T) {
	inEachRuntime(t, func(t *testing.T, p *testPool) {
		waiting, large := p.action("waiting", "wait").start(), p.action("large", "wait")
		large.work = work("large", "act", fmt.Sprintf(`{"Path":%q,%s"Mode":"wait"}`, large.path, strings.Repeat(" ", 40<<20)))
		large.start().succeeds()
		waiting.succeeds()
	})
}

func TestOverdueCallLetsTheOthersComplete(t *testing.T) {
	inEachRuntime(t, func(t *testing.T, p *testPool) {
		stubborn, other := p.action("stubborn", "stubborn").start(), p.action("other", "wait").start()
		stubborn.becomeOverdue()
		later := p.action("later", "wait").start()
		if later.pid == stubborn.pid {
			t.Error("the process of an overdue call has taken a new one")
		}
		if len(stubborn.events) > 0 || stubborn.runningIn() == 0 {
			t.Error("the overdue call has ended before the other call in its process")
		}
		other.succeeds()
		if e := stubborn.exited(); e.Spared {
			t.Errorf("the overdue call ended with %+v", e)
		}
		later.succeeds()
	})
}

func TestResultOfAnOverdueCallIsRefused(t *testing.T) {
	inEachRuntime(t, func(t *testing.T, p *testPool) {
		stubborn, other := p.action("stubborn", "stubborn").start(), p.action("other", "wait").start()
		stubborn.becomeOverdue()
		stubborn.finish()
		stubborn.interrupted()
		other.succeeds()
		if a := p.action("later", "wait").start(); a.pid != other.pid {
			t.Error("the process was replaced although the call has stopped")
		}
	})
}

func TestCallsKilledWithAnOverdueOneGetTheirOwnProcess(t *testing.T) {
	p := newTestPool(t, pythonThreads(t))
	p.stuckAfter = time.Millisecond
	stubborn, first, second := p.action("stubborn", "stubborn").start(), p.action("first", "wait").start(), p.action("second", "wait").start()
	stubborn.Terminate(time.Millisecond)
	if stubborn.exited().Spared || !first.exited().Spared || !second.exited().Spared {
		t.Fatal("the wrong calls were spared")
	}
	if later := p.action("later", "wait").start(); first.start().pid != second.start().pid || later.pid == first.pid {
		t.Errorf("the spared calls run in %d and %d, and a new one in %d", first.pid, second.pid, later.pid)
	}
	first.succeeds()
	second.succeeds()
	eventually(t, "their process has exited", func() bool { return !alive(first.pid) })
}

func TestBlockedEventLoopIsKilled(t *testing.T) {
	for name, env := range map[string]func(*testing.T) messages.Environment{"asyncio": pythonCoroutines, "nodejs": nodePromises} {
		t.Run(name, func(t *testing.T) {
			p := newTestPool(t, env(t))
			p.blockedAfter = time.Millisecond
			other, blocker := p.action("other", "wait").start(), p.action("blocker", "compute").start()
			blocker.Terminate(time.Millisecond)
			if blocker.exited().Spared || !other.exited().Spared {
				t.Error("the wrong calls were spared")
			}
		})
	}
}

func TestResponsiveEventLoopIsNotKilled(t *testing.T) {
	for name, env := range map[string]func(*testing.T) messages.Environment{"asyncio": pythonCoroutines, "nodejs": nodePromises} {
		t.Run(name, func(t *testing.T) {
			p := newTestPool(t, env(t))
			stubborn, _ := p.action("stubborn", "stubborn").start(), p.action("other", "wait").start()
			stubborn.becomeOverdue()
			eventually(t, "the loop has responded", func() bool {
				stubborn.loops.mu.Lock()
				defer stubborn.loops.mu.Unlock()
				return stubborn.on.responses > 0
			})
		})
	}
}

func TestCrashIsNarrowedDownToItsCause(t *testing.T) {
	p := newTestPool(t, goroutines(t))
	all := []*action{p.action("culprit", "crash").start()}
	for i := range crashGroups + 1 {
		all = append(all, p.action(strconv.Itoa(i), "wait").start())
	}
	culprit := all[0]
	// crash crashes the culprit's process, restarts its calls, and returns them.
	crash := func() (lost []*action) {
		culprit.finish()
		for _, a := range all {
			if a.pid == culprit.pid {
				if lost = append(lost, a); !a.exited().Spared {
					t.Errorf("%s was blamed although it was not alone", a.path)
				}
			}
		}
		os.Remove(culprit.path)
		for _, a := range lost {
			a.start()
		}
		return lost
	}
	crash()
	processes := map[int]bool{p.action("later", "wait").start().pid: true}
	for _, a := range all {
		processes[a.pid] = true
	}
	if len(processes) != crashGroups+1 {
		t.Errorf("the groups and a new call run in %d processes, want %d", len(processes), crashGroups+1)
	}
	if lost := crash(); len(lost) != 2 {
		t.Errorf("the second crash hit %d calls, want 2", len(lost))
	}
	if culprit.finish(); culprit.exited().Spared {
		t.Error("a call that crashed alone was spared")
	}
	for _, a := range all[1:] {
		a.succeeds()
	}
}

// An external node has one process of a Go program, so the groups take turns.
func TestCrashInASolePool(t *testing.T) {
	p := newTestPool(t, goroutines(t))
	p.launcher.config.External = &External{Printer: func(messages.Environment) func(string) { return func(string) {} }}
	culprit, other := p.action("culprit", "crash").start(), p.action("other", "wait").start()
	if culprit.finish(); !culprit.exited().Spared || !other.exited().Spared {
		t.Fatal("a call was blamed although it was not alone")
	}
	other.start()
	culprit.lane = p.join()
	if err := culprit.Send(culprit.work); err != nil {
		t.Fatal(err)
	}
	other.succeeds()
	if next[Begun](culprit.lane); culprit.exited().Spared {
		t.Error("a call that crashed alone was spared")
	}
}

func TestComputingCallsGetEveryProcessAndTheRestIsReleased(t *testing.T) {
	inEachRuntime(t, func(t *testing.T, p *testPool) {
		p.env.Sharing.Processes = 2
		const most = 40 // a thread that gets no CPU on a busy machine seems to wait
		var started []*action
		for released := false; !released; {
			if len(started) == most {
				t.Fatalf("%d computing calls have started", most)
			}
			a := p.action(strconv.Itoa(len(started)), "compute")
			a.lane = p.join()
			if err := a.Send(a.work); err != nil {
				t.Fatal(err)
			}
			if d, ok := next[Event](a.lane).(*Done); !ok {
				eventually(t, "the call runs", func() bool { return a.runningIn() != 0 })
				started = append(started, a)
			} else if released = len(started) >= 2; d.Outcome != messages.Outcome_RELEASED || d.Failure != nil {
				t.Fatalf("the call ended with %+v", d)
			}
		}
		if got := len(p.launcher.Shared("app")); got != started[0].loops.pooled.limit() {
			t.Errorf("a call was released with %d processes", got)
		}
		for _, a := range started {
			a.finish()
		}
		for _, a := range started {
			a.succeeds()
		}
		p.action("later", "wait").start().succeeds()
	})
}

func TestMaxCallsReplacesAPooledProcess(t *testing.T) {
	p := newTestPool(t, pythonThreads(t))
	p.env.Sharing.MaxCalls = 2
	first, second, third := p.action("1", "wait").start(), p.action("2", "wait").start(), p.action("3", "wait").start()
	if first.pid != second.pid || third.pid == first.pid {
		t.Errorf("the calls run in %d, %d and %d", first.pid, second.pid, third.pid)
	}
	first.succeeds()
	second.succeeds()
	third.succeeds()
	eventually(t, "the first process has exited", func() bool { return !alive(first.pid) })
}

func TestChangedSecretsGetNewProcesses(t *testing.T) {
	p := newTestPool(t, pythonThreads(t))
	p.env.Variables = map[string]string{"SECRET": "old"}
	old := p.action("old", "wait").start()
	old.succeeds()
	p.env.Variables, p.env.Sharing = map[string]string{"SECRET": "new"}, &messages.Sharing{Code: "app with new secrets", Calls: 100, Processes: 1}
	p.action("new", "wait").start().succeeds()
	old.Kill()
	eventually(t, "the old process has exited", func() bool { return !alive(old.pid) })
}

// Calls that crash, calls that are cancelled and calls that do not stop share processes with innocent ones.
func TestSeededFaultsHitOnlyTheirOwnCalls(t *testing.T) {
	seeds, calls := 5, 24
	if testing.Short() {
		seeds, calls = 1, 8
	}
	inEachRuntime(t, func(t *testing.T, p *testPool) {
		p.env.Sharing.Processes, p.stuckAfter = 2, 100*time.Millisecond
		seeds := seeds
		if p.env.Language == messages.Go { // its processes are cheap
			seeds *= 8
		}
		for seed := range seeds {
			runFaults(t, p, seed, calls)
		}
	})
}

func runFaults(t *testing.T, p *testPool, seed, calls int) {
	random := rand.New(rand.NewPCG(uint64(seed), 1))
	var open []*action
	for i := range calls {
		mode := []string{"crash", "stubborn", "cancel", "wait", "wait", "wait"}[i%6]
		open = append(open, p.action(fmt.Sprint(seed, "-", i), mode))
	}
	random.Shuffle(len(open), func(i, j int) { open[i], open[j] = open[j], open[i] })
	// A process can die at any time, so each call has a goroutine that retries it like an agent.
	triggers, ended := make([]chan struct{}, calls), make(chan struct{}, calls)
	for i, a := range open {
		triggers[i] = make(chan struct{})
		a.start()
	}
	for i, a := range open {
		go func() {
			defer func() { ended <- struct{}{} }()
			a.supervise(triggers[i])
		}()
	}
	waiting := 0
	for _, i := range random.Perm(calls) {
		close(triggers[i])
		for waiting++; waiting > 0 && random.IntN(2) == 0; waiting-- {
			<-ended
		}
	}
	for range waiting {
		<-ended
	}
}

// supervise lets a running call meet its fate after a trigger, and runs it again whenever it is spared.
func (a *action) supervise(trigger <-chan struct{}) {
	cancelled := false
	for {
		select {
		case <-time.After(limit):
			a.t.Errorf("%s has not ended", a.path)
			return
		case <-trigger:
			switch trigger = nil; a.mode {
			case "cancel":
				a.Terminate(limit)
			case "stubborn":
				a.Terminate(10 * time.Millisecond)
			default:
				a.finish()
			}
			cancelled = a.mode == "cancel" || a.mode == "stubborn"
		case e := <-a.events:
			switch e := e.(type) {
			case *Done:
				if a.mode == "wait" {
					a.check(e)
					return
				}
				if !cancelled || e.Outcome != messages.Outcome_RELEASED {
					a.t.Errorf("%s (%s) ended with %+v", a.path, a.mode, e)
				}
			case Exited:
				if a.stopped(e); cancelled || a.mode == "crash" && trigger == nil && !e.Spared {
					return
				}
				if !e.Spared {
					a.t.Errorf("%s (%s) was blamed: %+v", a.path, a.mode, e)
					return
				}
				a.lane = a.pool.join()
				a.begin(a.work)
			}
		}
	}
}
