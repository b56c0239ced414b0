//go:build unix

package doctor

import "syscall"

// openFiles returns the hard limit on a process's open files.
func openFiles() (most uint64, known bool) {
	var limit syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit); err != nil {
		return 0, false
	}
	return uint64(limit.Max), true //nolint:unconvert // some systems have an int64
}
