//go:build unix

package dev

import "golang.org/x/sys/unix"

// inBackground reports whether reading from stdin would make the shell stop this process.
func inBackground() bool {
	group, err := unix.IoctlGetInt(unix.Stdin, unix.TIOCGPGRP)
	return err == nil && group != unix.Getpgrp()
}
