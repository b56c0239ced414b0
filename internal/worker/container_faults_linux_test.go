//go:build !portable

package worker

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/elasticcode/flow/internal/worker/cgroups"
	"github.com/elasticcode/flow/internal/worker/container"
	"github.com/elasticcode/flow/internal/worker/proctree"
	"github.com/elasticcode/flow/internal/worker/watchdog"
	"github.com/elasticcode/flow/messages"
)

// startContained returns a ready worker in a container.
func startContained(t *testing.T, l *Launcher, c *messages.Container, env messages.Environment) *subject {
	t.Helper()
	env.Container = c
	s := startIn(t, l, env)
	expect[Ready](s)
	return s
}

func engineLog(c *messages.Container) string {
	text, _ := os.ReadFile(c.Engine + ".log") // it is missing until the first command
	return string(text)
}

func setEngineDown(t *testing.T, c *messages.Container, down bool) {
	t.Helper()
	err := os.RemoveAll(c.Engine + ".down")
	if down {
		err = os.WriteFile(c.Engine+".down", nil, 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
}

// awaitRemoval waits until a worker's container and its record are gone.
func awaitRemoval(t *testing.T, c *messages.Container, s *subject) {
	t.Helper()
	eventually(t, "the container's record is removed", func() bool { return !watchdog.RecordOf(s.dir).Exists() })
	if log := engineLog(c); !strings.Contains(log, "rm --force --volumes flow-worker-"+s.mark.String()+"\n") {
		t.Errorf("the container was not removed with its volumes: %s", log)
	}
}

func TestAWorkerEndsInAContainerAsOutside(t *testing.T) {
	const code = `
import ctypes, os
def segv(): ctypes.string_at(0)
def abort(): os.abort()
def leave(): os._exit(137)
def like_the_engine(): os._exit(125)
`
	l, c := privateLauncher(t, Limits{}), newStandIn(t, "echo WARNING: a note of the engine >&2")
	for function, want := range map[string]string{
		"segv": "killed by signal 11 (SIGSEGV)", "abort": "killed by signal 6 (SIGABRT)", "leave": "exited with status 137", "like_the_engine": "exited with status 125",
	} {
		s := startContained(t, l, c, module(t, code))
		s.send(function)
		expect[Begun](s)
		e := expect[Exited](s)
		output := e.Tail + string(e.Log)
		if e.Reason != want || strings.Contains(output, "goroutine") || strings.Contains(output, "WARNING") || function == "segv" && !strings.Contains(output, "in segv") {
			t.Errorf("%s: %s, want %s; output: %s", function, e.Reason, want, output)
		}
		awaitRemoval(t, c, s)
	}
}

// Logs and flowcli show only the last line.
func TestTheEnginesReasonIsTheLastLineOfAFailedStart(t *testing.T) {
	env := module(t, "")
	env.Container = newStandIn(t, "")
	setEngineDown(t, env.Container, true)
	e := expect[Exited](startIn(t, privateLauncher(t, Limits{}), env))
	if want := "cannot start the container: docker: Cannot connect to the Docker daemon."; strings.TrimSpace(e.Tail) != want || e.Reason != "exited with status 125" {
		t.Errorf("got %+v, want %s", e, want)
	}
}

func TestSecretFilesAreRemovedWhileTheEngineIsDown(t *testing.T) {
	c, env := newStandIn(t, ""), module(t, "")
	env.Files = map[string]string{"KEY": "secret"}
	s := startContained(t, privateLauncher(t, Limits{}), c, env)
	setEngineDown(t, c, true)
	s.Kill()
	expect[Exited](s)
	if _, err := os.Stat(s.dir); err == nil || !watchdog.RecordOf(s.dir).Exists() {
		t.Error("the worker's directory stays, or its container is forgotten")
	}
	setEngineDown(t, c, false)
	awaitRemoval(t, c, s)
}

func TestALauncherStartsWhileTheEngineIsDown(t *testing.T) {
	c, dir := newStandIn(t, ""), t.TempDir()
	left := &subject{Process: &Process{mark: proctree.NewMark()}} // what a power cut leaves
	left.dir = filepath.Join(dir, dirPrefix+left.mark.String())
	if err := errors.Join(os.Mkdir(left.dir, 0o700), watchdog.RecordOf(left.dir).Write(watchdog.Contained{Engine: c.Engine, Name: "flow-worker-" + left.mark.String()})); err != nil {
		t.Fatal(err)
	}
	setEngineDown(t, c, true)
	open := func() *Launcher {
		l, err := New(Config{Watchdog: template.config.Watchdog, Dir: dir})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { l.Close() })
		return l
	}
	open().Close() // the record survives a whole run without an engine
	if _, err := os.Stat(left.dir); err == nil {
		t.Error("the previous worker's directory stays")
	}
	expect[Ready](startIn(t, open(), module(t, "")))
	setEngineDown(t, c, false)
	awaitRemoval(t, c, left)
}

func TestAContainerHasLabelsAndTheHostsSharedMemory(t *testing.T) {
	l, c, env := privateLauncher(t, Limits{}), newStandIn(t, ""), module(t, "import os\ndef size(): s = os.statvfs('/dev/shm'); return s.f_blocks * s.f_frsize\n")
	l.config.Node, env.Processor = "n1", "p1"
	size := startContained(t, l, c, env).call("size").Result
	for _, want := range []string{" --label flow.node=n1 --label flow.processor=p1 ", fmt.Sprintf(" --shm-size %s ", size)} {
		if !strings.Contains(engineLog(c), want) {
			t.Errorf("%s lacks %q", engineLog(c), want)
		}
	}
}

func TestAContainersInitProcessDoesNotCountAsMemory(t *testing.T) {
	s := startContained(t, privateLauncher(t, Limits{}), newStandIn(t, ""), module(t, "import os\ndef pid(): return os.getpid()\n"))
	pid, _ := strconv.Atoi(string(s.call("pid").Result))
	own, _ := proctree.UsageOf([]int{pid})
	if used, _ := s.Used(); own == 0 || max(used-own, own-used) > 2<<20 {
		t.Errorf("the worker uses %d bytes, and its interpreter %d", used, own)
	}
}

const userProbe = `
import getpass, os
def look():
    home = os.path.expanduser("~")
    os.makedirs(home + "/.cache/new")
    setting = home + "/.cache/old/setting"
    secret = os.environ.get("KEY")
    open("/dev/stderr", "w").close()
    open("output", "w").close()
    return {"UID": os.getuid(), "Name": getpass.getuser(), "Home": home, "Setting": os.path.exists(setting) and open(setting).read() or "",
            "Secret": open(secret).read() if secret else ""}
`

type userView struct {
	UID                         int
	Name, Home, Setting, Secret string
}

func lookAtUser(t *testing.T, s *subject) (view userView) {
	t.Helper()
	d := s.call("look")
	if err := json.Unmarshal(d.Result, &view); err != nil {
		t.Fatal(d.Failure, err)
	}
	return view
}

// imageHome returns a home directory that everybody can read.
func imageHome(t *testing.T) string {
	t.Helper()
	home := t.TempDir()
	if err := errors.Join(os.MkdirAll(home+"/.cache/old", 0o755), os.WriteFile(home+"/.cache/old/setting", []byte("baked"), 0o644), os.Chmod(home, 0o755)); err != nil {
		t.Fatal(err)
	}
	return home
}

func TestAWorkerHasItsImagesHome(t *testing.T) {
	l, home := privateLauncher(t, Limits{}), imageHome(t)
	if got := lookAtUser(t, startContained(t, l, newStandIn(t, "export USER=app HOME="+home), module(t, userProbe))); got.Home != home || got.Setting != "baked" || got.Name != "app" {
		t.Errorf("got %+v, want the home %s", got, home)
	}
	s := startContained(t, l, newStandIn(t, "export HOME=/missing"), module(t, userProbe))
	if got := lookAtUser(t, s); got.Home != s.dir {
		t.Errorf("without a home in the image, got %+v", got)
	}
}

// The image's user has no passwd entry here, and cannot write to the image's home.
func TestTheImagesUserGetsTheWorkersFolders(t *testing.T) {
	if _, err := exec.LookPath("setpriv"); err != nil || os.Getuid() != 0 {
		t.Skip("SKIPPED: switching the user requires root and setpriv")
	}
	const user = 54321
	l, env := privateLauncher(t, Limits{}), module(t, userProbe+"def inputs(path): return os.listdir(path)\n")
	c := newStandIn(t, fmt.Sprintf("as='setpriv --reuid %d --regid %[1]d --clear-groups'; export HOME=%s", user, imageHome(t)))
	c.User, env.Interpreter, env.Files = container.ImageUser, "/usr/bin/python3", map[string]string{"KEY": "secret"}
	for _, parent := range []string{l.config.Dir, filepath.Dir(l.config.Dir), filepath.Dir(env.Dir)} { // a container has only the mounts
		if err := os.Chmod(parent, 0o711); err != nil {
			t.Fatal(err)
		}
	}
	s := startContained(t, l, c, env)
	want := userView{UID: user, Name: "flow", Home: filepath.Join(s.dir, ".home"), Setting: "baked", Secret: "secret"}
	if got := lookAtUser(t, s); got != want || strings.Contains(engineLog(c), "--user") {
		t.Errorf("got %+v, want %+v; the engine ran %s", got, want, engineLog(c))
	}
	if d := s.call("inputs", strconv.Quote(s.InputsDir())); d.Failure != nil {
		t.Errorf("the inputs are not readable: %v", d.Failure)
	}
}

// limitedImage makes the fake engine apply its limits, in the cgroups of the first argument.
const limitedImage = `
for dir in %s; do
  for file in memory.max memory.limit_in_bytes; do [ ! -e $dir/$file ] || echo $memory > $dir/$file; done
  [ ! -e $dir/memory.swap.max ] || echo 0 > $dir/memory.swap.max
  [ ! -e $dir/pids.max ] || echo $pids > $dir/pids.max
  echo $$ > $dir/cgroup.procs
done
`

func TestTheNodesLimitsHoldInAContainerAsOutside(t *testing.T) {
	groups, err := cgroups.New(cgroups.Bounds{Memory: 100 << 20, Processes: 16}, t.TempDir())
	if err != nil {
		t.Skip("SKIPPED: ", err)
	}
	name := cgroups.Name(proctree.NewMark())
	if err := groups.Make(name); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = groups.Remove(name) })
	l := privateLauncher(t, Limits{})
	l.config.Groups = groups
	env := module(t, `
import os, threading
def threads(limit):
    release, started = threading.Event(), 0
    try:
        while started < limit:
            threading.Thread(target=release.wait).start()
            started += 1
    except RuntimeError as error:
        raise ValueError(f"after {started} threads") from error
    finally:
        release.set()
def hold(mib): return len(b"x" * (mib << 20)) >> 20
def variables(): return [name for name in ("GOMAXPROCS", "FLOW_INIT") if name in os.environ]
`)
	outside := startIn(t, l, env)
	expect[Ready](outside)
	want := outside.call("threads", "30").Failure.GetMessage()

	t.Setenv("GOMAXPROCS", "") // the fake engine passes on the node's variables
	c := newStandIn(t, fmt.Sprintf(limitedImage, strings.Join(cgroups.DecodeGroupPaths(groups.Paths(name), 0), " ")))
	s := startContained(t, l, c, env)
	if got := s.call("threads", "30").Failure.GetMessage(); got != want || !strings.Contains(got, "limit of 16 processes and threads: --worker-processes") {
		t.Errorf("in a container: %s; outside: %s", got, want)
	}
	if d := s.call("variables"); string(d.Result) != "[]" {
		t.Errorf("the function has the init process's variables %s %v", d.Result, d.Failure)
	}
	if d := s.call("hold", "70"); d.Failure != nil {
		t.Errorf("70 MiB do not fit: %v", d.Failure)
	}
	s.send("hold", "300")
	expect[Begun](s)
	if e := expect[Exited](s); !strings.Contains(e.Excess, "memory limit of 100 MiB (--worker-memory)") {
		t.Errorf("a worker that takes 300 MiB: %+v", e)
	}
}
