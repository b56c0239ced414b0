//go:build !portable

package worker

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/elasticcode/flow/internal/worker/cgroups"
	"github.com/elasticcode/flow/internal/worker/isolation"
	"github.com/elasticcode/flow/internal/worker/proctree"
	"github.com/elasticcode/flow/messages"
)

// forkedApp notes each import, and has a task that describes its worker. family.py has more tasks.
const forkedApp = `
import os, random, sys
import elasticcode, family
from elasticcode._background._process import joins_threads_at_exit

with open(os.path.join(os.path.dirname(__file__), "imports"), "a") as file:
    print(os.getpid(), file=file)
print("importing")
os.environ["CHANGED"] = "at import"
STARTS, OUTPUT, KEY = [], sys.stdout, os.environ.get("KEY")
elasticcode.on_start(lambda: STARTS.append(os.getpid()))

@elasticcode.task(name="see")
def see():
    print("from Python", file=OUTPUT)
    return {"Starts": STARTS, "Random": random.random(), "Dir": os.getcwd(), "Mark": os.environ["FLOW_WORKER"], "Changed": os.environ["CHANGED"],
            "Secret": os.environ.get("SECRET"), "Key": KEY and open(KEY).read(), "Joins": joins_threads_at_exit()}

@elasticcode.task(name="shell")
def shell(): os.system("echo from a program")
@elasticcode.task(name="family")
def start_family(): return family.family()
`

type seen struct {
	Starts                          []int
	Random                          float64
	Dir, Mark, Changed, Secret, Key string
	Joins                           bool
}

// appIn writes forkedApp, followed by more code.
func appIn(dir, interpreter, more string) (messages.Environment, error) {
	env := messages.Environment{Interpreter: interpreter, Dir: dir, Module: "functions", Paths: []string{dir}, App: messages.AppPython, Concurrency: 10, Code: dir}
	if err := os.WriteFile(filepath.Join(dir, "family.py"), []byte(family), 0o600); err != nil {
		return env, err
	}
	return env, os.WriteFile(filepath.Join(dir, "functions.py"), []byte(forkedApp+more), 0o600)
}

func forkable(t *testing.T, more string) messages.Environment {
	t.Helper()
	env, err := appIn(t.TempDir(), python(t), more)
	if err != nil {
		t.Fatal(err)
	}
	return env
}

// importers returns the processes that have imported an app.
func importers(t *testing.T, dir string) (pids []int) {
	t.Helper()
	text, _ := os.ReadFile(filepath.Join(dir, "imports"))
	if err := json.Unmarshal([]byte("["+strings.Join(strings.Fields(string(text)), ",")+"]"), &pids); err != nil {
		t.Fatal(err)
	}
	return pids
}

func readyIn(t *testing.T, l *Launcher, env messages.Environment) *subject {
	t.Helper()
	s := startIn(t, l, env)
	expect[Ready](s)
	return s
}

func (s *subject) see() (v seen) {
	s.t.Helper()
	d := s.call("see")
	if err := json.Unmarshal(d.Result, &v); err != nil || string(d.Log) != "from Python\n" {
		s.t.Fatalf("got %s, %v and the log %q", d.Result, d.Failure, d.Log)
	}
	return v
}

func (s *subject) family() []int {
	s.t.Helper()
	return parsePIDs(s.t, strings.NewReplacer("[", "", "]", "", ",", " ").Replace(string(s.call("family").Result)))
}

func (s *subject) stop() {
	s.t.Helper()
	s.Terminate(limit)
	exited(s, "was stopped")
}

func newestTemplate(l *Launcher, env messages.Environment) *forkTemplate {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.templates.newest(env.Code)
}

func TestForksShareOnlyTheImport(t *testing.T) {
	t.Parallel()
	l, env := launcher(t, Limits{}), forkable(t, "")
	trial, shared := env, env
	trial.FixedHashes, trial.AppOptions = true, []string{"first_worker=true"}
	shared.Sharing = &messages.Sharing{Code: "c", Calls: 10}
	all := []*subject{startIn(t, l, trial), startIn(t, l, env), startIn(t, l, shared)}
	randoms := map[float64]bool{}
	for _, s := range all {
		if ready := expect[Ready](s); !strings.Contains(ready.Manifest, `"see"`) {
			t.Errorf("the manifest is %q", ready.Manifest)
		}
	}
	for _, s := range all[:2] {
		v := s.see()
		if !slices.Equal(v.Starts, []int{s.PID()}) || v.Dir != s.Dir() || v.Mark != s.mark.String() || v.Changed != "at import" || !v.Joins {
			t.Errorf("worker %d in %s sees %+v", s.PID(), s.Dir(), v)
		}
		if d := s.call("shell"); string(d.Log) != "from a program\n" {
			t.Errorf("the log is %q", d.Log)
		}
		randoms[v.Random] = true
	}
	if got := importers(t, env.Dir); len(got) != 1 || len(randoms) != 2 || l.Unforked(env) != "" {
		t.Errorf("imports in %v, random numbers %v, reason %q", got, randoms, l.Unforked(env))
	}
}

func TestOnlyPythonAppsWithTheSettingAreForked(t *testing.T) {
	t.Parallel()
	l, env := launcher(t, Limits{}), forkable(t, "")
	for reason, change := range map[string]func(*messages.Environment){
		"isolated":   func(e *messages.Environment) { e.Apart = true },
		"containers": func(e *messages.Environment) { e.Container = &messages.Container{} },
		"resource":   func(e *messages.Environment) { e.Resources = &messages.ResourceRequest{} },
		"debugged":   func(e *messages.Environment) { e.Debug = &messages.DebugSession{} },
	} {
		other := env
		if change(&other); l.Forks(other) || !strings.Contains(l.Unforked(other), reason) {
			t.Errorf("%s: the reason is %q", reason, l.Unforked(other))
		}
	}
	env.Concurrency = 0
	if s := readyIn(t, l, env); !slices.Equal(importers(t, env.Dir), []int{s.PID()}) || l.Unforked(env) != "" {
		t.Errorf("without the setting, worker %d has the imports %v", s.PID(), importers(t, env.Dir))
	}
}

func TestNothingIsLeftOfAFork(t *testing.T) {
	if err := proctree.BecomeSubreaper(); err != nil {
		t.Fatal(err)
	}
	l, env := launcher(t, Limits{}), forkable(t, "")
	neighbour := readyIn(t, l, env)
	for reason, end := range map[string]func(s *subject, pids []int){
		"killed by signal 9": func(_ *subject, pids []int) { syscall.Kill(pids[0], syscall.SIGKILL) },
		"its watchdog died":  func(_ *subject, pids []int) { syscall.Kill(pids[1], syscall.SIGKILL) },
		"was killed":         func(s *subject, _ []int) { s.Kill() },
		"was stopped":        func(s *subject, _ []int) { s.Terminate(time.Hour) },
		"--lost-after":       func(s *subject, _ []int) { s.Fence(time.Now()) },
	} {
		s := readyIn(t, l, env)
		pids := s.family()
		end(s, pids)
		exited(s, reason, slices.Delete(slices.Clone(pids), 1, 2)...)
		mustGo(t, limit, pids[1])
	}
	neighbour.see()
	imports := importers(t, env.Dir)
	l.Close()
	if left, _ := os.ReadDir(l.config.Dir); len(imports) != 1 || alive(imports[0]) || alive(neighbour.PID()) || len(left) > 0 {
		t.Errorf("after imports in %v, the launcher has left %v", imports, left)
	}
}

func TestForksOutliveTheirTemplate(t *testing.T) {
	t.Parallel()
	l, env := launcher(t, Limits{}), forkable(t, "")
	env.Files = map[string]string{"KEY": "private"}
	s := readyIn(t, l, env)
	first, pids := newestTemplate(l, env).process, s.family()
	syscall.Kill(first.PID(), syscall.SIGKILL)
	<-first.Ended()
	if v := s.see(); v.Key != "private" || slices.ContainsFunc(pids, func(pid int) bool { return !alive(pid) }) {
		t.Errorf("the worker sees %+v, or has lost some of %v", v, pids)
	}
	if readyIn(t, l, env).see(); len(importers(t, env.Dir)) != 2 {
		t.Errorf("imports in %v, want two", importers(t, env.Dir))
	}
	s.Kill()
	exited(s, "was killed", pids[2:]...)
	if _, err := os.Stat(first.Dir()); !os.IsNotExist(err) {
		t.Errorf("the first template's directory is left: %v", err)
	}
}

func TestTemplateEndsWithItsCodeOrItsSecrets(t *testing.T) {
	t.Parallel()
	l, env := launcher(t, Limits{}), forkable(t, "")
	release := l.Retain(env.Code)
	env.Variables = map[string]string{"SECRET": "old"}
	readyIn(t, l, env).stop()
	old := newestTemplate(l, env).process
	env.Variables = map[string]string{"SECRET": "new"}
	s := readyIn(t, l, env)
	if v := s.see(); v.Secret != "new" {
		t.Errorf("the worker sees %+v", v)
	}
	s.stop()
	current := newestTemplate(l, env).process

	other := forkable(t, "") // its template becomes unneeded last, so it ends after any other would
	readyIn(t, l, other).stop()
	mustGo(t, limit, old.PID(), importers(t, other.Dir)[0])
	if readyIn(t, l, env).stop(); len(importers(t, env.Dir)) != 2 {
		t.Errorf("imports in %v, want two", importers(t, env.Dir))
	}
	release()
	mustGo(t, limit, current.PID())
}

func TestUnsafeImportIsRepeatedByEachWorker(t *testing.T) {
	t.Parallel()
	l, env := launcher(t, Limits{}), forkable(t, `
import mmap, socket, subprocess, threading
threading.Thread(target=threading.Event().wait, name="poller", daemon=True).start()
SOCKET, DATA, SHARED = socket.socket(), open(__file__), mmap.mmap(-1, 1)
CHILD = subprocess.Popen(["sleep", "1000"])
with open(os.path.join(os.path.dirname(__file__), "child%d" % os.getpid()), "w") as file:
    file.write(str(CHILD.pid))
`)
	first, second := startIn(t, l, env), startIn(t, l, env)
	for _, s := range []*subject{first, second} {
		expect[Ready](s)
		if s.see(); !slices.Contains(importers(t, env.Dir), s.PID()) {
			t.Errorf("worker %d did not import the app", s.PID())
		}
	}
	want := fmt.Sprintf(`the import leaves the thread "poller", a child process, a socket, the open file %s/functions.py and shared memory `+
		"(such as a lock of multiprocessing); create them in an on_start hook instead", env.Dir)
	imports := importers(t, env.Dir)
	if got := l.Unforked(env); got != want || len(imports) != 3 {
		t.Errorf("imports in %v, and the reason is %q", imports, got)
	}
	var child int
	text, _ := os.ReadFile(filepath.Join(env.Dir, fmt.Sprint("child", imports[0])))
	if _, err := fmt.Sscan(string(text), &child); err != nil || alive(imports[0]) || alive(child) {
		t.Errorf("the template or its child %q is left", text)
	}
}

func TestAnImportThatCreatesARandomGeneratorIsNotForked(t *testing.T) {
	t.Parallel()
	for code, want := range map[string]string{
		"RNG = random.Random()": "the import leaves a random number generator; create it in an on_start hook instead",
		"RNG = random.SystemRandom(); random.random(); random.Random().random(); tempfile.TemporaryDirectory().cleanup()": "",
	} {
		l, env := launcher(t, Limits{}), forkable(t, "import random, tempfile\n"+code+"\n")
		expect[Ready](startIn(t, l, env))
		if got := l.Unforked(env); got != want {
			t.Errorf("after %s, the reason is %q, want %q", code, got, want)
		}
	}
}

func TestForksShareLogFilesAndTemporaryDirectories(t *testing.T) {
	t.Parallel()
	l, env := launcher(t, Limits{}), forkable(t, `
import tempfile
NULL, LOG = open(os.devnull, "w"), open(os.path.join(os.path.dirname(__file__), "log"), "a")
LOG.write("import;")
SCRATCH = tempfile.TemporaryDirectory(prefix="scratch", dir=os.path.dirname(__file__))
elasticcode.on_start(lambda: LOG.write("start;"))
@elasticcode.on_start
def hook():
    yield
    LOG.close()
`)
	defer l.Retain(env.Code)()
	for range 2 {
		readyIn(t, l, env).stop()
	}
	scratch := func() int { found, _ := filepath.Glob(filepath.Join(env.Dir, "scratch*")); return len(found) }
	if text, _ := os.ReadFile(filepath.Join(env.Dir, "log")); string(text) != "import;start;start;" || scratch() != 1 {
		t.Errorf("the log has %q, and there are %d directories: %s", text, scratch(), l.Unforked(env))
	}
}

func TestForksDoNotShareAFileLock(t *testing.T) {
	t.Parallel()
	const code = `
import fcntl
LOCK = open(os.path.join(os.path.dirname(__file__), "lock"), "a")
@elasticcode.task(name="lock")
def lock(): fcntl.flock(LOCK, fcntl.LOCK_EX | fcntl.LOCK_NB)
`
	l, env := launcher(t, Limits{}), forkable(t, code)
	first, second := readyIn(t, l, env), readyIn(t, l, env)
	if a, b := first.call("lock").Failure, second.call("lock").Failure; a != nil || b.GetType() != "BlockingIOError" || l.Unforked(env) != "" {
		t.Errorf("the workers failed with %v and %v, and the reason against forks is %q", a, b, l.Unforked(env))
	}

	l, env = launcher(t, Limits{}), forkable(t, code+"fcntl.flock(LOCK, fcntl.LOCK_SH)")
	if readyIn(t, l, env); !strings.Contains(l.Unforked(env), "a lock on the file") {
		t.Errorf("after an import that holds a lock, the reason against forks is %q", l.Unforked(env))
	}
}

const opensLock = `
import fcntl, time
LOCK, LEADS = open(os.path.join(os.path.dirname(__file__), "lock"), "a"), True
@elasticcode.task(name="leads")
def leads(): return LEADS
`

func TestForksShareALockThatWouldStopASecondImport(t *testing.T) {
	t.Parallel()
	for name, code := range map[string]string{
		"waits": "fcntl.flock(LOCK, fcntl.LOCK_EX)",
		"posix": "fcntl.lockf(LOCK, fcntl.LOCK_EX)",
		"exits": "try: fcntl.flock(LOCK, fcntl.LOCK_EX | fcntl.LOCK_NB)\nexcept OSError: sys.exit(0)",
		"polls": `
sys.modules["flow_runner.import_locks"].MIN_TIME = 0
while True:
    try: fcntl.flock(LOCK, fcntl.LOCK_EX | fcntl.LOCK_NB); break
    except OSError: time.sleep(0.01)`,
	} {
		l, env := launcher(t, Limits{}), forkable(t, opensLock+code)
		for range 2 {
			s := startIn(t, l, env)
			if ready := expect[Ready](s); !strings.Contains(ready.Manifest, "all workers of a node share that lock") {
				t.Errorf("%s: the manifest has no warning: %s", name, ready.Manifest)
			}
			s.see()
		}
		if imports := importers(t, env.Dir); l.Unforked(env) != "" || len(imports) > 2 || len(imports) == 2 && alive(imports[1]) {
			t.Errorf("%s: imports in %v, and the reason against forks is %q", name, imports, l.Unforked(env))
		}
	}
}

func TestLockAtImportCanChooseOneWorker(t *testing.T) {
	t.Parallel()
	l, env := launcher(t, Limits{}), forkable(t, opensLock+"try: fcntl.flock(LOCK, fcntl.LOCK_EX | fcntl.LOCK_NB)\nexcept OSError: LEADS = False")
	first, second := readyIn(t, l, env), readyIn(t, l, env)
	if a, b := string(first.call("leads").Result), string(second.call("leads").Result); a != "true" || b != "false" {
		t.Errorf("the workers lead: %s and %s", a, b)
	}
}

func TestFailedImportFailsTheWaitingWorkers(t *testing.T) {
	t.Parallel()
	l, env := launcher(t, Limits{}), forkable(t, "raise ValueError('no database')\n")
	for _, s := range []*subject{startIn(t, l, env), startIn(t, l, env)} {
		if e := exited(s, "exited with status 70"); e.Loaded || !strings.Contains(e.Tail, "ValueError: no database") {
			t.Errorf("got %+v", e)
		}
	}
	env, _ = appIn(env.Dir, env.Interpreter, "")
	readyIn(t, l, env).see()
}

func TestHangingImportEndsWithItsLastWorker(t *testing.T) {
	t.Parallel()
	l, env := launcher(t, Limits{}), forkable(t, "open(os.path.dirname(__file__) + '/hangs', 'w').close()\nfamily.hang()\n")
	defer l.Retain(env.Code)()
	first, second := startIn(t, l, env), startIn(t, l, env)
	awaitFile(t, filepath.Join(env.Dir, "hangs"))
	if first.stop(); newestTemplate(l, env) == nil {
		t.Error("the template ended while a worker waited")
	}
	second.Kill()
	exited(second, "was killed")
	mustGo(t, limit, importers(t, env.Dir)...)
}

func TestForksHaveTheirOwnLimits(t *testing.T) {
	groups, err := cgroups.New(cgroups.Bounds{Memory: 256 << 20, Processes: 4}, t.TempDir())
	if err != nil {
		t.Skip("SKIPPED: ", err)
	}
	l, env := launcher(t, Limits{}), forkable(t, `
@elasticcode.task(name="eat")
def eat(): return len(b"x" * (1 << 30))
@elasticcode.task(name="bomb")
def bomb():
    for _ in range(10):
        os.fork() or family.hang()
`)
	l.config.Groups = groups
	s, neighbour := readyIn(t, l, env), readyIn(t, l, env)
	if d := s.call("bomb"); !strings.Contains(d.Failure.GetMessage(), "limit of 4 processes") {
		t.Errorf("got %v", d.Failure)
	}
	s.send("eat")
	expect[Begun](s)
	if e := expect[Exited](s); !strings.Contains(e.Excess, "--worker-memory") {
		t.Errorf("got %+v", e)
	}
	if neighbour.call("shell"); len(importers(t, env.Dir)) != 1 || !alive(importers(t, env.Dir)[0]) {
		t.Errorf("imports in %v, want one that is alive", importers(t, env.Dir))
	}
}

func TestForksCannotSeeTheNodesFiles(t *testing.T) {
	t.Parallel()
	abi, _, _ := unix.Syscall(unix.SYS_LANDLOCK_CREATE_RULESET, 0, 0, unix.LANDLOCK_CREATE_RULESET_VERSION)
	for _, root := range []bool{true, false} {
		t.Run(fmt.Sprintf("root %t", root), func(t *testing.T) {
			data := t.TempDir()
			addFiles(t, data, map[string]string{"network-secret": "key"})
			space := &isolation.Space{Self: []string{template.config.Watchdog[0], "apart"}, Hide: data, Root: root}
			if err := space.CanHide(data); err != nil {
				t.Skip("SKIPPED: ", err)
			}
			l, env := launcher(t, Limits{}), forkable(t, `
def allowed(action, *args):
    try: action(*args)
    except OSError: return False
    return True
@elasticcode.task(name="tries")
def tries(secret, inputs):
    return [allowed(open, secret), allowed(open, "mine", "w"), allowed(os.listdir, inputs), allowed(open, inputs + "/x", "w"), allowed(os.kill, os.getppid(), 0)]
`)
			l.config.Space, l.config.Dir, env.Files = space, filepath.Join(data, "workers"), map[string]string{"KEY": "private"}
			readyIn(t, l, env)
			s := readyIn(t, l, env)
			d := s.call("tries", fmt.Sprintf("%q", filepath.Join(data, "network-secret")), fmt.Sprintf("%q", s.InputsDir()))
			if want := fmt.Sprintf("[false,true,true,false,%t]", root || int(abi) < 6); string(d.Result) != want {
				t.Errorf("got %s %v, want %s", d.Result, d.Failure, want)
			}
			if v := s.see(); v.Dir != s.Dir() || v.Key != "private" || len(importers(t, env.Dir)) != 1 {
				t.Errorf("after imports in %v, the worker sees %+v", importers(t, env.Dir), v)
			}
			pids := s.family()
			s.Kill()
			exited(s, "was killed", pids[2:]...)
		})
	}
}

// forkingNode is the node that TestTemplateEndsWithAKilledNode kills.
func forkingNode(dir, interpreter string) {
	self, _ := os.Executable()
	l, err := New(Config{Watchdog: []string{self, "watchdog"}, Dir: dir + "/workers"})
	env, appErr := appIn(dir, interpreter, "")
	if err != nil || appErr != nil {
		panic(fmt.Sprint(err, appErr))
	}
	p, err := l.Start(context.Background(), env, func(some ...Event) {
		if d, ok := some[len(some)-1].(*Done); ok {
			fmt.Println(strings.NewReplacer("[", "", "]", "", ",", " ").Replace(string(d.Result)))
		}
	})
	if err != nil || p.Send(work("family", "family")) != nil {
		panic(err)
	}
	<-p.Ended()
}

func TestTemplateEndsWithAKilledNode(t *testing.T) {
	if dir := os.Getenv("FORKING_NODE"); dir != "" {
		forkingNode(dir, python(t))
		return
	}
	t.Parallel()
	dir := t.TempDir()
	cmd := exec.Command(template.config.Watchdog[0], "-test.run=^"+t.Name()+"$")
	cmd.Env = append(os.Environ(), "FORKING_NODE="+dir, "TMPDIR="+dir)
	out, _ := cmd.StdoutPipe()
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { cmd.Process.Kill(); cmd.Wait() })
	line, _ := bufio.NewReader(out).ReadString('\n')
	pids := append(parsePIDs(t, line), importers(t, dir)...)
	cmd.Process.Signal(syscall.SIGSTOP) // the node and the worker's watchdog must leave the daemon to the next run
	syscall.Wait4(cmd.Process.Pid, nil, syscall.WUNTRACED, nil)
	syscall.Kill(pids[1], syscall.SIGKILL)
	cmd.Process.Kill()
	if mustGo(t, limit, pids[0], pids[1], pids[5]); !alive(pids[4]) {
		t.Fatal("the daemon was gone already")
	}
	if err := (&Launcher{config: Config{Dir: dir + "/workers", Logger: template.config.Logger}}).endEarlierRun(); err != nil {
		t.Fatal(err)
	}
	mustGo(t, 0, pids...)
	if left, _ := filepath.Glob(dir + "/workers/*" + forksPrefix + "*"); len(left) > 0 {
		t.Errorf("the next run has left %v", left)
	}
}
