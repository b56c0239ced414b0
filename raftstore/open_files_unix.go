//go:build unix

package raftstore

import "syscall"

// maxCopyLogBytes returns the size of a log whose segments use a quarter of the process's open files.
func maxCopyLogBytes() int64 {
	const segmentBytes = 8 << 20 // wallog.SegmentSize
	var limit syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit); err != nil {
		return maxKeptBytes
	}
	return int64(min(limit.Cur, 1<<30)) / 4 * segmentBytes
}
