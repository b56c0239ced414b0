// Package diskwatch has the rules by which a server reacts to a stalled or full disk.
package diskwatch

import (
	"slices"
	"sync"
	"time"
)

// StalledText starts the error of a server that exits because its disk hangs. The simulator recognizes
// the exit by it.
const StalledText = "disk stalled"

const (
	// CheckInterval is the time between two calls of Stall.Check.
	CheckInterval = time.Second
	// SlowAppend is the average latency from which a disk is too slow. It equals Raft's lease.
	SlowAppend = 400 * time.Millisecond
	// ProofTimeout is how soon another server must complete a write to count as healthy.
	ProofTimeout = SlowAppend / 2

	hungChecks    = 3
	slowChecks    = 6
	suspendProofs = 2 // all disks may have recovered during the first proof
	exitProofs    = 20
)

// Verdict is what a server must do about its disk. Each verdict includes the ones before it.
type Verdict int

const (
	Healthy Verdict = iota
	Report          // report the stall
	Suspend         // stop Raft, so that other servers lead
	Exit            // exit, so that calls that hang on the same disk run elsewhere
)

// Stall detects a stalled disk. It counts checks instead of time, so it ignores a paused machine.
type Stall struct {
	slow       int // consecutive checks with slow appends
	proofs     int // consecutive proofs
	hungProofs int // all proofs since the current write began to hang
}

// Check takes the number of checks that the oldest write has outlasted, and the average latency of
// appends. If the disk is stalled, it calls othersCanWrite for a proof that the cluster can continue
// without this server. Without that proof, a slow voter is better than no quorum.
func (s *Stall) Check(hung int, appendTime time.Duration, othersCanWrite func() bool) Verdict {
	if s.slow++; appendTime < SlowAppend {
		s.slow = 0
	}
	if hung < hungChecks {
		s.hungProofs = 0
	}
	stillSlow := s.proofs >= suspendProofs && s.slow > 0
	if hung < hungChecks && s.slow < slowChecks && !stillSlow {
		s.proofs = 0
		return Healthy
	}
	if !othersCanWrite() {
		s.proofs = 0
		return Report
	}
	s.proofs++
	if hung >= hungChecks {
		s.hungProofs++
	}
	switch {
	case s.proofs < suspendProofs:
		return Report
	case s.hungProofs < exitProofs:
		return Suspend
	}
	return Exit
}

// HaveQuorums probes each voter once, concurrently, and reports whether a quorum of every group
// passes. It ignores a group without voters, whose replica has not joined yet.
func HaveQuorums[Node ~string](groups [][]Node, probe func(Node) bool) bool {
	nodes := slices.Compact(slices.Sorted(slices.Values(slices.Concat(groups...))))
	passed := make([]bool, len(nodes))
	var probes sync.WaitGroup
	for i, node := range nodes {
		probes.Go(func() { passed[i] = probe(node) })
	}
	probes.Wait()
	for _, voters := range groups {
		healthy := 0
		for _, node := range voters {
			if passed[slices.Index(nodes, node)] {
				healthy++
			}
		}
		if len(voters) > 0 && 2*healthy <= len(voters) {
			return false
		}
	}
	return len(nodes) > 0
}
