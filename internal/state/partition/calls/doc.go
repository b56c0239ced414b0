// Package calls implements the life cycle of a call. A call is accepted, queued, leased to a slot,
// attempted and possibly retried, until it reaches a terminal state.
//
// # Records
//
//   - A call (state/call) has its state, counters and history. Its arguments and its log are stored
//     separately, and the calls of a batch share one block.
//   - A queued call has an entry in a mailbox (state/mailbox), in a ready queue (state/ready) or in
//     the queue of its key (state/keyed).
//   - A key (state/keyed) has its permits, its rate, its followers and its cached result.
//   - An actor (state/actor) has a state and reminders. Packages actordata and actorindex maintain its
//     other records.
//   - A stream (state/item) has the items and the checkpoint of a call.
//
// # States
//
// A call is QUEUED, RUNNING, or in one of the terminal states FINISHED, FAILED, CANCELLED and EXPIRED.
// A retry, a crash, a release or a lost slot returns a running call to QUEUED. A queued call may be
// held (messages.Hold), for example by a delay or because it has stalled.
//
// # Invariants
//
//   - A call reaches exactly one terminal state, and only through Terminate.
//   - A queued call is in exactly one place. It is held, waits for a retry or a workflow, or is in one
//     queue.
//   - A running call has exactly one lease. Attempt numbers are never reused, and only the current
//     attempt can complete the call.
//   - A method's state, reminders and requests are committed together with its result, or not at all.
//   - After each command, no credit is free while a call could use it, unless an immediate timer
//     continues the work.
//   - The counters and indexes of a socket equal a recount of its calls.
//
// # Scenarios
//
// See calls.txt, retries.txt and actors.txt in internal/state/scenario/testdata. The folder calls beside
// them has the cases of each rule, and the folder shards those of relays.
package calls
