package raftstore

import (
	"time"

	"github.com/elasticcode/flow/internal/conc/wake"
)

const (
	busyCommands = 4                     // average commands in an entry from which a log counts as busy
	fillCommands = 64                    // an entry with this many commands does not wait
	fillAppends  = 8                     // an entry waits at most as long as this many appends take
	maxFill      = 20 * time.Millisecond // and never longer than this
)

// pacer decides whether an entry waits for more commands. Each entry costs every replica a disk sync
// and a message, so a small entry of a busy log waits until the previous entry is applied.
//
// The time limit follows the local disk. If commits are slow because the followers are far away,
// several entries are therefore still in flight. Only the batcher's goroutine uses a pacer.
type pacer struct {
	appends  *appendTime
	average  float64       // commands in recent entries
	previous chan struct{} // closed when the latest entry is applied or has failed
}

// proposed records an entry, and returns the channel to close when it is no longer in flight.
func (p *pacer) proposed(commands int) chan<- struct{} {
	p.average += (float64(commands) - p.average) / 8
	p.previous = make(chan struct{})
	return p.previous
}

// limit returns how long an entry with that many commands may wait for the previous entry.
func (p *pacer) limit(commands int) time.Duration {
	if p.average < busyCommands || commands >= fillCommands || wake.Closed(p.previous) {
		return 0
	}
	return min(fillAppends*time.Duration(p.appends.nanoseconds.Load()), maxFill)
}
