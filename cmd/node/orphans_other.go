//go:build !linux

package main

// reapingOrphans only calls run, because a node is process 1 only in a Linux container.
func reapingOrphans(run func() int) int { return run() }
