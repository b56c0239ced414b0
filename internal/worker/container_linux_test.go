//go:build !portable

package worker

import (
	"archive/tar"
	"bytes"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/elasticcode/flow/internal/worker/container"
	"github.com/elasticcode/flow/internal/worker/isolation"
	"github.com/elasticcode/flow/messages"
)

// standIn is a fake engine that runs the program on the host, and logs its commands. It is down while the
// file ENGINE.down exists. The shell script ENGINE.image can set the image's variables, and $as to a command
// that switches to its user.
const standIn = `#!/bin/sh
if [ -e "$0.down" ]; then
  printf "docker: Cannot connect to the Docker daemon.\nSee 'docker $1 --help'.\n" >&2
  exit 125
fi
echo "$*" >> "$0.log"
[ "$1" = run ] || exit 0
unset HOME USER LOGNAME
while [ $# -gt 0 ]; do
  case "$1" in
  --workdir) cd "$2"; shift ;;
  --entrypoint) program="$2"; shift ;;
  --env) export "$2"; shift ;;
  --memory) memory="$2"; shift ;;
  --pids-limit) pids="$2"; shift ;;
  --mount|--name|--label|--network|--security-opt|--log-driver|--user|--cap-drop|--memory-swap|--shm-size) shift ;;
  the-image) shift; break ;;
  esac
  shift
done
[ ! -e "$0.image" ] || . "$0.image"
exec $as "$program" "$@"
`

// newStandIn returns a container of the fake engine. image is the content of ENGINE.image.
func newStandIn(t *testing.T, image string) *messages.Container {
	t.Helper()
	path := filepath.Join(t.TempDir(), "engine")
	if err := errors.Join(os.WriteFile(path, []byte(standIn), 0o700), os.WriteFile(path+".image", []byte(image), 0o600)); err != nil {
		t.Fatal(err)
	}
	return &messages.Container{Engine: path, Image: "the-image", User: "0:0"}
}

// system lists the host directories that tests mount into an empty image.
var system = []string{"/usr", "/bin", "/lib", "/lib64"}

// inEngines runs a test with a fake engine, and with podman if it works.
func inEngines(t *testing.T, test func(t *testing.T, c *messages.Container)) {
	t.Run("stand-in", func(t *testing.T) { test(t, newStandIn(t, "")) })
	t.Run("podman", func(t *testing.T) {
		podman, err := exec.LookPath("podman")
		if err != nil || testing.Short() {
			t.Skip("there is no podman, or the test is to be short")
		}
		var image bytes.Buffer
		w := tar.NewWriter(&image)
		for _, dir := range append([]string{"/tmp", "/etc"}, system...) {
			if err := w.WriteHeader(&tar.Header{Name: dir[1:] + "/", Mode: 0o755, Typeflag: tar.TypeDir}); err != nil {
				t.Fatal(err)
			}
		}
		w.Close()
		const name = "localhost/flow-test-empty"
		load := exec.Command(podman, "import", "-", name)
		load.Stdin = &image
		if out, err := load.CombinedOutput(); err != nil {
			t.Skipf("podman imports no image here: %v: %s", err, out)
		}
		t.Cleanup(func() {
			if out, err := exec.Command(podman, "rmi", "--force", name).CombinedOutput(); err != nil {
				t.Errorf("the image stays: %v: %s", err, out)
			}
		})
		c := &messages.Container{Engine: podman, Image: name, User: "0:0"}
		if out, err := exec.Command(podman, container.Spec{Container: *c, Name: "flow-test", Program: "/bin/true", Dir: "/tmp", ReadOnly: system}.Command()[1:]...).CombinedOutput(); err != nil {
			t.Skipf("podman runs no containers here: %v: %s", err, out)
		}
		test(t, c)
		if left, err := exec.Command(podman, "ps", "--all", "--quiet", "--filter", "name=flow-worker-").CombinedOutput(); err != nil || len(left) > 0 {
			t.Errorf("containers are left: %s %v", left, err)
		}
	})
}

func containedModule(t *testing.T, c *messages.Container, code string) messages.Environment {
	env := module(t, code)
	env.Interpreter, env.Container = "/usr/bin/python3", c
	if _, err := os.Stat(env.Interpreter); err != nil {
		t.Skip("the system has no Python of its own that a container could borrow")
	}
	env.Paths = append(env.Paths, system...)
	return env
}

// Calls, logs, failures and exits behave as on the host, and the container is removed afterwards.
func TestFunctionsInAContainer(t *testing.T) {
	const code = `
import os, sys, time, subprocess

def echo(value):
    print("printed by", os.environ["FLOW_CALL"] != "")
    return value

def number(): return os.getpid()

def program(): return subprocess.run(["/bin/sh", "-c", "echo out; exit 3"]).returncode

def crash(): os.kill(os.getpid(), 9)

def slow():
    try:
        print("begun", flush=True)
        time.sleep(3600)
    finally:
        print("cleaned up")
`
	inEngines(t, func(t *testing.T, c *messages.Container) {
		env := containedModule(t, c, code)
		l := privateLauncher(t, Limits{})
		begin := func() *subject {
			s := startIn(t, l, env)
			expect[Ready](s)
			return s
		}
		s := begin()
		if d := s.call("echo", "9223372036854775809"); string(d.Result) != "9223372036854775809" || string(d.Log) != "printed by True\n" {
			t.Errorf("echo gives %s %v and prints %q", d.Result, d.Failure, d.Log)
		}
		if d := s.call("program"); string(d.Result) != "3" || string(d.Log) != "out\n" {
			t.Errorf("a program gives %s %v and prints %q", d.Result, d.Failure, d.Log)
		}
		if memory, _ := s.Used(); memory < 1<<20 || memory > 1<<30 {
			t.Errorf("it uses %d bytes", memory)
		}
		s.send("slow")
		expect[Begun](s)
		s.printsSomething()
		s.Terminate(limit)
		if d := expect[*Done](s); d.Outcome != messages.Outcome_RELEASED || string(d.Log) != "begun\ncleaned up\n" {
			t.Errorf("a function that is terminated gives %+v", d)
		}
		expect[Exited](s)

		s = begin()
		s.send("crash")
		expect[Begun](s)
		if e := expect[Exited](s); !strings.Contains(e.Reason, "SIGKILL") {
			t.Errorf("a crash is told as %q", e.Reason)
		}
		if _, err := os.Stat(s.Dir()); err == nil {
			t.Error("the worker's directory is left")
		}

		s = begin()
		s.call("echo", "1")
		began := time.Now()
		s.Kill()
		expect[Exited](s)
		if took := time.Since(began); took > 10*time.Second {
			t.Errorf("its end took %v", took)
		}

		s = begin() // node and watchdog are gone: the next start cleans up
		s.call("echo", "1")
		syscall.Kill(s.watchdog.Process.Pid, syscall.SIGKILL)
		expect[Exited](s)
	})
}

// An isolated worker connects to the node in its own directory. Its container's record is elsewhere, because
// that names a program for the node to run.
func TestIsolationInAContainer(t *testing.T) {
	if err := isolation.CanBeApart(); err != nil {
		t.Skip(err)
	}
	data := t.TempDir()
	engine := filepath.Join(data, "engine")
	if err := os.WriteFile(engine, []byte(standIn), 0o700); err != nil {
		t.Fatal(err)
	}
	exe, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	l, err := New(Config{Watchdog: []string{exe, "watchdog"}, Dir: filepath.Join(data, "workers"), Users: &isolation.Users{Self: []string{exe, "apart"}, Hide: data}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	env := module(t, `
import os
def whose():
    return [os.stat(path).st_uid for path in (".", "container.sock", os.getcwd() + ".container")]
`)
	env.Container, env.Apart = &messages.Container{Engine: engine, Image: "the-image", User: "0:0"}, true
	s := startIn(t, l, env)
	expect[Ready](s)
	user, err := l.config.Users.Enter(env.Processor)
	if err != nil {
		t.Fatal(err)
	}
	if d := s.call("whose"); string(d.Result) != fmt.Sprintf("[%d,%[1]d,0]", user) {
		t.Errorf("directory, socket and note belong to %s %v; its user is %d", d.Result, d.Failure, user)
	}
}

func TestContainerGetsItsGPUs(t *testing.T) {
	// This engine passes its --device arguments to the function.
	engine, script := filepath.Join(t.TempDir(), "engine"), strings.Replace(standIn, "  --env)", `  --device) export DEVICES="$DEVICES $2"; shift ;;`+"\n  --env)", 1)
	if err := os.WriteFile(engine, []byte(script), 0o700); err != nil {
		t.Fatal(err)
	}
	env := module(t, "import os\nseen = os.environ['FLOW_RESOURCE_GPU'] + os.environ['DEVICES']\ndef devices(): return seen\n")
	env.Container = &messages.Container{Engine: engine, Image: "the-image", User: "0:0", GPUs: "3,7"}
	env.Env, env.UnitVariables = []string{"FLOW_RESOURCE_GPU=all"}, map[string]string{"FLOW_RESOURCE_GPU": "0,2"}
	s := startIn(t, privateLauncher(t, Limits{}), env)
	expect[Ready](s)
	if d := s.call("devices"); string(d.Result) != `"0,2 nvidia.com/gpu=3 nvidia.com/gpu=7"` {
		t.Errorf("got %s %v", d.Result, d.Failure)
	}
}

func TestAContainerStartsWithTheProcessorsVariables(t *testing.T) {
	inEngines(t, func(t *testing.T, c *messages.Container) {
		checkEarlyPython(t, privateLauncher(t, Limits{}), true, func(env *messages.Environment) {
			env.Interpreter, env.Container, env.Paths = containedModule(t, c, "").Interpreter, c, append(env.Paths, system...)
		})
	})
}
