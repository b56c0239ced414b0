//go:build !unix

package code

import (
	"os"
	"os/exec"
)

// tryLock always succeeds: between processes there is no lock here, and two
// nodes do not share a directory.
func tryLock(*os.File) (bool, error) { return true, nil }

func unlockFile(*os.File) {}

// ownGroup leaves a command as it is: its context's end is its own alone.
func ownGroup(*exec.Cmd) {}

func underLock(*exec.Cmd, *os.File) {}

func runGroup(cmd *exec.Cmd) error { return cmd.Run() }
