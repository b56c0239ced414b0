//go:build !unix

package build

import (
	"os"
	"os/exec"
)

// SetProcessGroup leaves a command as it is: its context's end is its own alone.
func SetProcessGroup(*exec.Cmd) {}

func InheritLock(*exec.Cmd, *os.File) {}

func RunGroup(cmd *exec.Cmd) error { return cmd.Run() }
