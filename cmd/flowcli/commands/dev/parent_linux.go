package dev

import (
	"os/exec"
	"runtime"
	"syscall"
)

// stopWithParent makes a command stop if this process is killed. Linux watches the thread that starts
// the command, so the goroutine keeps its thread until it calls release.
func stopWithParent(cmd *exec.Cmd) (release func()) {
	runtime.LockOSThread()
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGTERM}
	return runtime.UnlockOSThread
}
