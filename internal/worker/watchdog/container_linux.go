//go:build !portable

package watchdog

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"strconv"
	"syscall"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"

	"github.com/elasticcode/flow/internal/worker/container"
)

// A worker in a container has two extra processes. The outer one runs below the watchdog, instead
// of the interpreter, and starts the container. The inner one is the container's init process, and
// starts the interpreter. The outer one passes the worker's pipes to the inner one over a socket,
// and receives an exitReport. When either side closes that socket, the other exits.

const (
	meetingPoint = "container.sock"

	// maxEngineOutput limits how much of the engine's output is searched for its error.
	maxEngineOutput = 16 << 10
)

// exitReport describes how the interpreter ended. A container's exit code cannot tell a signal from an exit code.
type exitReport struct {
	Status      syscall.WaitStatus
	OutOfMemory bool
}

// pipesInside are the file descriptors that the interpreter inherits.
var pipesInside = []int{1, 2, FDRequests, FDAnswers, FDLive, FDTurn}

// contain is the main function of the outer process. It exits as the interpreter did, with the same
// signal.
func contain() int {
	status, err := runContainer()
	if err != nil {
		fmt.Fprintln(os.Stderr, "cannot start the container:", err)
		return max(status.ExitStatus(), 1)
	}
	if status.Signaled() {
		raise(status.Signal())
	}
	return status.ExitStatus()
}

// raise ends this process with a signal. It bypasses package signal, because Go handles signals such as
// SIGSEGV itself even after signal.Reset.
func raise(number syscall.Signal) {
	const signalSetSize = 8
	var defaultAction [4]uint64 // a struct sigaction with SIG_DFL
	_ = unix.Setrlimit(unix.RLIMIT_CORE, &unix.Rlimit{})
	_, _, _ = unix.RawSyscall6(unix.SYS_RT_SIGACTION, uintptr(number), uintptr(unsafe.Pointer(&defaultAction)), 0, signalSetSize, 0, 0) // fails for SIGKILL
	_ = syscall.Kill(os.Getpid(), number)
	time.Sleep(time.Second) // until the signal arrives
}

// runContainer returns how the interpreter ended. With an error, the status is the engine's, if it has one.
func runContainer() (syscall.WaitStatus, error) {
	dir, err := os.Getwd()
	if err != nil {
		return 0, err
	}
	record := RecordOf(dir)
	c, err := record.Read()
	if err != nil {
		return 0, err
	}
	closeOnExec() // the engine must not inherit the pipes
	terminate := make(chan os.Signal, 1)
	signal.Notify(terminate, syscall.SIGTERM)
	listener, err := listen(c)
	if err != nil {
		return 0, err
	}
	defer listener.Close()

	var output engineOutput
	run := exec.Command(c.Run[0], c.Run[1:]...)
	run.Stdout, run.Stderr, run.WaitDelay = &output, &output, time.Second
	run.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} // the engine must not forward signals
	if err := run.Start(); err != nil {
		return 0, err
	}
	ended := make(chan syscall.WaitStatus, 1)
	go func() {
		_ = run.Wait() // the status is checked instead
		listener.Close()
		ended <- run.ProcessState.Sys().(syscall.WaitStatus)
	}()
	conn, err := listener.AcceptUnix()
	if err != nil {
		status := <-ended
		return status, errors.New(cmp.Or(output.reason(), filepath.Base(c.Engine)+" "+describe(status)))
	}
	defer conn.Close()
	if err := admit(conn, record, c); err != nil {
		return 0, err
	}
	for {
		select {
		case <-terminate:
			_, _ = conn.Write([]byte{ControlSignal}) // fails only if it has already exited
		case status := <-ended:
			return interpreterStatus(conn, record, status, output.reason()), nil
		}
	}
}

// engineOutput has the end of what the engine and the inner process have printed.
type engineOutput struct{ text []byte }

func (o *engineOutput) Write(b []byte) (int, error) {
	o.text = append(o.text, b...)
	o.text = o.text[max(0, len(o.text)-maxEngineOutput):]
	return len(b), nil
}

func (o *engineOutput) reason() string { return container.Reason(string(o.text)) }

// listen creates the socket, which the container's user must be able to reach.
func listen(c Contained) (*net.UnixListener, error) {
	// Use a relative name, since the full path may exceed the limit for socket paths.
	listener, err := net.ListenUnix("unix", &net.UnixAddr{Name: meetingPoint, Net: "unix"})
	if err != nil {
		return nil, err
	}
	if c.ImageUser { // its ID is not known yet, and the parent directory excludes the host's other users
		return listener, errors.Join(os.Chmod(".", 0o711), os.Chmod(meetingPoint, 0o666))
	}
	info, err := os.Stat(".") // under isolation, it belongs to the container's user
	if err != nil {
		return nil, err
	}
	owner := info.Sys().(*syscall.Stat_t)
	return listener, os.Lchown(meetingPoint, int(owner.Uid), int(owner.Gid))
}

// admit records the inner process, and passes it the pipes. It closes them here, so that EOF tells the
// node that the interpreter has exited.
func admit(conn *net.UnixConn, record Record, c Contained) error {
	raw, err := conn.SyscallConn()
	if err != nil {
		return err
	}
	var peer *unix.Ucred
	if e := raw.Control(func(fd uintptr) { peer, err = unix.GetsockoptUcred(int(fd), unix.SOL_SOCKET, unix.SO_PEERCRED) }); e != nil || err != nil {
		return errors.Join(e, err)
	}
	user, group := int(peer.Uid), int(peer.Gid)
	if c.ImageUser {
		if err := giveFolders(c.Inputs, user, group); err != nil {
			return err
		}
	}
	_ = unix.Fchown(1, user, group) // or another user could not open /dev/stdout and /dev/stderr
	if err := os.WriteFile(record.file(pidFile), []byte(strconv.Itoa(int(peer.Pid))), 0o600); err != nil {
		return err
	}
	if _, _, err := conn.WriteMsgUnix([]byte{0}, unix.UnixRights(pipesInside...), nil); err != nil {
		return err
	}
	for _, fd := range pipesInside[2:] {
		unix.Close(fd)
	}
	return nil
}

// giveFolders makes a user the owner of the worker's directory, and lets its group read the inputs.
func giveFolders(inputs string, user, group int) error {
	var paths []string
	err := filepath.WalkDir(".", func(path string, _ fs.DirEntry, err error) error {
		paths = append(paths, path)
		return err
	})
	for i := len(paths) - 1; i >= 0; i-- { // each directory last, because its new owner could replace its entries
		err = errors.Join(err, os.Lchown(paths[i], user, group))
	}
	return errors.Join(err, os.Chmod(".", 0o700), os.Chown(inputs, -1, group), os.Chmod(inputs, 0o750))
}

// interpreterStatus reads the exitReport after the engine has exited. Without one, the inner process has
// failed or was killed, and the engine's status and reason describe that.
func interpreterStatus(conn *net.UnixConn, record Record, engine syscall.WaitStatus, reason string) syscall.WaitStatus {
	var report exitReport
	_ = conn.SetReadDeadline(time.Now().Add(time.Second)) // the container can outlive the engine's command
	if json.NewDecoder(conn).Decode(&report) == nil {
		if report.OutOfMemory {
			_ = os.WriteFile(record.file(oomFile), nil, 0o600) // without it, the exit counts as a crash
		}
		return report.Status
	}
	if reason != "" {
		fmt.Fprintln(os.Stderr, reason)
	}
	if number := syscall.Signal(engine.ExitStatus() - 128); number > 0 && unix.SignalName(number) != "" {
		return syscall.WaitStatus(number)
	}
	return engine
}
