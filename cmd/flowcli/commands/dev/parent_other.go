//go:build !linux

package dev

import "os/exec"

// stopWithParent does nothing here. The next flowcli dev uses a node that has outlived its parent.
func stopWithParent(*exec.Cmd) (release func()) { return func() {} }
