//go:build unix && (!linux || portable)

package watchdog

import (
	"os"
	"strconv"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/elasticcode/flow/internal/worker/isolation"
)

// On macOS, bootClock keeps running while the machine sleeps (clock_gettime(3)).
const bootClock = unix.CLOCK_MONOTONIC

func programAttributes() *syscall.SysProcAttr { return &syscall.SysProcAttr{Setpgid: true} }

// programPath resolves isolation.ProcSelf, which is the interpreter of built-in functions.
func programPath(path string) string {
	if self, err := os.Executable(); err == nil && path == isolation.ProcSelf {
		return self
	}
	return path
}

// closeOnExec keeps the lifeline, and descriptors that the node has inherited, from the interpreter.
func closeOnExec() {
	unix.CloseOnExec(FDControl)
	dir, err := os.Open("/dev/fd")
	if err != nil {
		return
	}
	defer dir.Close()
	names, _ := dir.Readdirnames(-1) // only the lifeline is essential
	for _, name := range names {
		if fd, err := strconv.Atoi(name); err == nil && fd >= FDRequests {
			unix.CloseOnExec(fd)
		}
	}
}

// No worker has a container or a template, so the rest has nothing to do.

func contain() int        { return 2 }
func inside([]string) int { return 2 }
func adopt([]string) int  { return 2 }
