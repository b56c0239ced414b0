//go:build !unix

package build

import (
	"os"
	"os/exec"
)

// SetProcessGroup leaves a command as it is: its context's end is its own alone.
func SetProcessGroup(*exec.Cmd) {}

func InheritLock(*exec.Cmd, *os.File) {}

// IsOwn reports false, because files have no user IDs on this system.
func IsOwn(string) bool { return false }

func RunGroup(cmd *exec.Cmd) error { return cmd.Run() }
