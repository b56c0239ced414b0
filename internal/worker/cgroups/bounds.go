package cgroups

import "fmt"

// Bounds are what the system lets each worker take, with all that it starts. A zero field is no bound.
type Bounds struct {
	Memory    int64 // bytes
	Processes int   // and threads
}

// MemoryExcess returns the message for a worker that was killed at the memory limit.
func (b Bounds) MemoryExcess() string {
	return fmt.Sprintf("the worker exceeded this node's memory limit of %d MiB (--worker-memory)", b.Memory>>20)
}
