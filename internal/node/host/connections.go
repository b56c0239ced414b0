//go:build !wasip1

package host

import "syscall"

// fewFiles is what a process may open at least, where it does not hear how much.
const fewFiles = 1024

// connections is how many the API may have open: they leave half of the files that the process
// may open to logs, state, workers and other nodes. Without those it would end.
func connections() int {
	files := syscall.Rlimit{Cur: fewFiles}
	_ = syscall.Getrlimit(syscall.RLIMIT_NOFILE, &files) // then it is that
	return int(files.Cur / 2)
}
