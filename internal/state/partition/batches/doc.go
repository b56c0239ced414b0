// Package batches has the rules for the calls of a function with the setting batch. Package calls
// applies them when it leases a call, and when a lease ends.
//
// # Records
//
//   - A member is an ordinary call with a mailbox key. The key (state/keyed) is blocked while its batch fills.
//   - A batch is a call of an internal socket. Its parents are its members. It has a copy of their values
//     until its lease ends.
//
// # States
//
// A batch is created with its lease, and ends with it. It is never queued or retried. Its members are RUNNING
// meanwhile, without leases of their own. Each then ends, or returns to its position in its key's queue.
//
// # Invariants
//
//   - A member has the position of its batch exactly while that batch has its lease, even if it was
//     cancelled. It is not dropped or erased meanwhile.
//   - The batch holds the permit of the key and the place in a shared limit.
//   - A member has a permit only while it waits for a retry or has stalled, and only if its key runs one batch
//     at a time.
//   - A member stores nothing that the function has produced for the batch, except the type of its error.
//
// # Scenarios
//
// See batches.txt in internal/state/scenario/testdata, and in its folders calls and shards.
package batches
