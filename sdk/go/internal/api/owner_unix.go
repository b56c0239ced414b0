//go:build unix

package api

import (
	"os"
	"syscall"
)

func isOwn(path string) bool {
	info, err := os.Stat(path)
	return err == nil && int(info.Sys().(*syscall.Stat_t).Uid) == os.Getuid()
}

func isRunning(pid int) bool { return pid > 0 && syscall.Kill(pid, 0) == nil }
