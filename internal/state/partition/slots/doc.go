// Package slots opens and ends the sessions of nodes, and records how many calls each slot can hold.
//
// # Records
//
//   - A node's session record (state/slot) has its lowest boot that has not ended, and whether that
//     boot has a session.
//   - A slot (state/slot) has its processor, commit, window and leases.
//   - A processor's credits (state/processor) have the load of each of its slots.
//   - Its loans (state/processor) have the parts of its limits that its shards have lent each other.
//
// # States
//
// The first grant of a boot opens its session. EndSession or a grant of a later boot ends it. A slot
// takes calls while it holds fewer than its window, and exists until it is revoked, expires or loses
// its session. A lease is aborting from the cancellation of its call until the slot has stopped the
// attempt.
//
// # Invariants
//
//   - Only an open session has slots, and a late grant cannot open a session that has ended.
//   - Each lease belongs to one running call, or is aborting. It uses a credit in both cases.
//   - Each slot has one index in the credits of its processor.
//   - Removing a slot queues its calls again, and uses none of their retries. A call that has been
//     lost too often is quarantined instead.
//
// # Scenarios
//
// See calls.txt and placement.txt in internal/state/scenario/testdata.
package slots
