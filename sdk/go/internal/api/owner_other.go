//go:build !unix

package api

// No node runs on this system.

func isOwn(string) bool  { return false }
func isRunning(int) bool { return false }
