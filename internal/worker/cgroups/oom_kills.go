package cgroups

import (
	"fmt"
	"sync"
)

// OOMKills tells the kernel's kills for lack of memory from other uses of SIGKILL. The kernel only counts
// them, so each one explains the death of one process that was running at the time.
type OOMKills struct {
	Container Container

	mu        sync.Mutex
	explained int64 // the kills up to this count are accounted for
}

// Count returns the number of kills so far.
func (k *OOMKills) Count() int64 { return k.Container.oomKills() }

// Explain returns why a process got SIGKILL, or "" if memory was not the cause. atStart is the result of
// Count from when the process started.
func (k *OOMKills) Explain(atStart int64) string {
	k.mu.Lock()
	defer k.mu.Unlock()
	next := max(k.explained, atStart) + 1
	if k.Count() < next {
		return ""
	}
	k.explained = next
	if limit, _ := k.Container.Memory(); limit > 0 {
		return fmt.Sprintf("the node's container ran out of memory (limit %d MiB)", limit>>20)
	}
	return "the node's machine ran out of memory"
}
