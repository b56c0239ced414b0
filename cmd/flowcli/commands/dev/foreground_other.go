//go:build !unix

package dev

// inBackground reports false, because this system has no job control.
func inBackground() bool { return false }
