//go:build !portable

package watchdog

import (
	"encoding/json"
	"fmt"
	"net"
	"os"
	"os/exec"
	"runtime"
	"sync"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/elasticcode/flow/internal/worker/cgroups"
	"github.com/elasticcode/flow/internal/worker/isolation"
	"github.com/elasticcode/flow/internal/worker/proctree"
)

// A container's limits include its init process, so they are higher than the worker's by these amounts.
const (
	InitMemory  = 16 << 20 // the pages of its program do not count, because the system can evict them
	InitThreads = 10
)

// initVariable passes InitSettings as JSON. The interpreter does not inherit it.
const initVariable = "FLOW_INIT"

// InitSettings configure a container's init process.
type InitSettings struct {
	UserName string         // for a user that the image does not know
	Limits   cgroups.Bounds // of the worker
	Closed   bool           // as in messages.Environment
}

// Variables returns the variables that pass the settings.
func (s InitSettings) Variables() []string {
	text, err := json.Marshal(s)
	if err != nil {
		panic(err) // only strings and numbers
	}
	variables := []string{initVariable + "=" + string(text)}
	if s.Limits.Processes > 0 { // Go would start a thread for each CPU
		variables = append(variables, "GOMAXPROCS=1")
	}
	return variables
}

// inside is the main function of a container's init process.
func inside(argv []string) int {
	var settings InitSettings
	if err := json.Unmarshal([]byte(take(initVariable)), &settings); err != nil {
		fmt.Fprintln(os.Stderr, "watchdog: this internal command must be started by a node")
		return 2
	}
	if settings.Limits.Processes > 0 {
		take("GOMAXPROCS")
		reserveThreads()
	}
	control, pipes, err := enter()
	if err != nil {
		fmt.Fprintln(os.Stderr, "the container cannot connect to its node:", err)
		return 1
	}
	program, err := exec.LookPath(argv[0])
	if err != nil {
		fmt.Fprintf(os.Stderr, "the image has no program %s\n", argv[0])
		return 127
	}
	if err := setUpUser(settings.UserName); err != nil {
		fmt.Fprintln(os.Stderr, "cannot create the worker's home directory:", err)
		return 1
	}
	own := cgroups.Of(os.Getpid(), settings.Limits)
	killedBefore := own.OOMKills("")
	dir, env := isolation.ProgramSettings()
	pid, err := syscall.ForkExec(program, argv, &syscall.ProcAttr{Dir: dir, Env: env, Files: append([]uintptr{0}, pipes...), Sys: &syscall.SysProcAttr{Setpgid: true}})
	if err != nil {
		fmt.Fprintf(os.Stderr, "start %s: %v\n", program, err)
		return 126
	}
	if settings.Closed || settings.Limits.Memory > 0 { // this process must survive the limit to report it
		isolation.Harden(pid)
	}
	for _, fd := range pipes {
		unix.Close(int(fd))
	}
	status, _ := watch(pid, control, "", proctree.EndDescendants)
	report := exitReport{Status: status, OutOfMemory: settings.Limits.Memory > 0 && own.OOMKills("") > killedBefore}
	_ = json.NewEncoder(control).Encode(report) // fails only if the outer process has exited
	if status.Signaled() {
		return 128 + int(status.Signal())
	}
	return status.ExitStatus()
}

// reserveThreads starts idle threads until this process has InitThreads. The worker then gets exactly its
// own limit. Go would also crash if it needed another thread while the worker is at that limit.
func reserveThreads() {
	var holders sync.WaitGroup
	release := make(chan struct{})
	for i := 0; i < InitThreads && proctree.ThreadsOf(os.Getpid()) < InitThreads; i++ {
		locked := make(chan struct{})
		holders.Go(func() {
			runtime.LockOSThread()
			defer runtime.UnlockOSThread()
			close(locked)
			<-release
		})
		<-locked
	}
	close(release)
	holders.Wait()
}

// enter receives the pipes from the outer process, and also returns the control socket.
func enter() (control *os.File, pipes []uintptr, err error) {
	conn, err := net.DialUnix("unix", nil, &net.UnixAddr{Name: meetingPoint, Net: "unix"})
	if err != nil {
		return nil, nil, err
	}
	defer conn.Close()
	rights := make([]byte, unix.CmsgSpace(4*len(pipesInside)))
	_, n, _, _, err := conn.ReadMsgUnix(make([]byte, 1), rights)
	if err != nil {
		return nil, nil, err
	}
	parts, err := unix.ParseSocketControlMessage(rights[:n])
	if err != nil || len(parts) != 1 {
		return nil, nil, fmt.Errorf("cannot connect to the worker in the container: %v", err)
	}
	got, err := unix.ParseUnixRights(&parts[0])
	if err != nil || len(got) != len(pipesInside) {
		return nil, nil, fmt.Errorf("internal error: the container sent an unexpected number of pipes (%d): %v", len(got), err)
	}
	for _, fd := range got {
		pipes = append(pipes, uintptr(fd))
	}
	control, err = conn.File()
	return control, pipes, err
}
