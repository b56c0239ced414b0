//go:build !portable

package worker

import "golang.org/x/sys/unix"

// HideProcess keeps the user's other processes from reading this one's memory and initial environment.
// Programs that it starts are not affected. See PR_SET_DUMPABLE(2const).
func HideProcess() error { return unix.Prctl(unix.PR_SET_DUMPABLE, 0, 0, 0, 0) }
