package slots

import (
	"slices"
	"time"

	"github.com/elasticcode/flow/actors/agent/workerpool"
	"github.com/elasticcode/flow/messages"
)

// lease is one attempt that the slot holds and has not completed.
type lease struct {
	attempt
	start   *messages.Start
	aborted bool  // cancelled while it was with the worker
	began   int64 // microseconds: its worker was ended while it ran, and it is to run again; 0: it has not begun

	awaitsRestart   bool // the partition has yet to allow the interrupted attempt to start again
	foundDeadWorker bool // it was sent to a worker that died before starting it

	read  *read // nil unless it is a read
	stays bool  // it waits even for a slow read

	offered time.Time // when a step arrived with an offer of its parent's next turn

	received  time.Time // when a call with rate limits reached the node
	spaced    int       // how many of those limits have given it a start time
	notBefore time.Time // the last of those times

	arrived  time.Time // at its actor's home
	leaves   time.Time // when it stops waiting for its actor's home; zero if there is none
	outdated bool      // it is a reader, and this slot has replaced its state

	// Of one with large values: their texts, from when they are here until they
	// are with the worker.
	arguments         *messages.Arguments
	turn              *messages.TurnStart
	state, checkpoint []byte
	taken             func()
	fetching          bool

	named  []messages.Reference // the blobs in those texts
	inputs []messages.Reference // those that were fetched and pinned

	reads *mapReads // of a method that was given to the worker

	missed uint32                 // the first turn that the runner lacked, or 0
	pinned *workerpool.PinnedCode // set once the call's older commit is ready
}

// leaseQueue has the leases of an executor, in the order in which they run.
type leaseQueue struct {
	leases  []*lease // Invariant: the first fed ones are with the worker, in this order
	fed     int
	since   time.Time // when the first call became the running one
	overrun *lease    // the running call, if it takes too long for others to wait behind it
	settled bool      // the fed calls have started or are about to, so they cannot be recalled
}

// insert sorts a lease among those that the worker does not have, and returns its position. A lease
// that was lost and sent again can arrive after later ones.
func (q *leaseQueue) insert(l *lease) (at int) {
	at = len(q.leases)
	for at > q.fed && q.leases[at-1].start.Order > l.start.Order {
		at--
	}
	q.leases = slices.Insert(q.leases, at, l)
	return at
}

func (q *leaseQueue) len() int { return len(q.leases) }

// first returns the lease that is running, or will run first.
func (q *leaseQueue) first() *lease { return q.leases[0] }

// waiting returns the leases that the worker does not have.
func (q *leaseQueue) waiting() []*lease { return q.leases[q.fed:] }

// next returns the first of those.
func (q *leaseQueue) next() *lease { return q.leases[q.fed] }

// clear empties the queue, and returns its reads to their servers.
func (q *leaseQueue) clear() {
	q.refuseReads()
	q.leases, q.fed, q.overrun = nil, 0, nil
}

func (q *leaseQueue) refuseReads() {
	for _, l := range q.leases {
		if l.read != nil {
			l.read.respond(returned(messages.ReadOutcome_REFUSED))
		}
	}
}

// runsRead reports whether the worker has a read.
func (q *leaseQueue) runsRead() bool { return q.fed > 0 && q.leases[0].read != nil }

func (q *leaseQueue) pop() *lease {
	l := q.leases[0]
	q.leases[0], q.leases = nil, q.leases[1:]
	q.fed--
	q.overrun = nil
	return l
}

// forgetOverrun reports whether the slow call has left the queue without running, as it can after a recall. It
// would otherwise keep the window closed.
func (q *leaseQueue) forgetOverrun() bool {
	if q.overrun == nil || q.holds(q.overrun) {
		return false
	}
	q.overrun = nil
	return true
}

// runs reports whether a call is at fault if the worker dies.
func (q *leaseQueue) runs() bool {
	return q.fed > 0 && !q.leases[0].aborted
}

func (q *leaseQueue) holds(l *lease) bool {
	return slices.Contains(q.leases, l)
}

// missed puts a turn back in the queue, to be sent again with the journal that the runner lacks.
func (q *leaseQueue) missed(l *lease, from uint32) {
	l.missed = from
	q.leases = slices.Insert(q.leases, q.fed, l)
}
