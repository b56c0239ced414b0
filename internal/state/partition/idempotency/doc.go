// Package idempotency recognizes the ID of a call that the partition already knows. It replies to a
// repeated idempotency key, and finds unused IDs for the children of a key that is used again.
//
// # Records
//
// The package writes no records. It reads calls (state/call), arrivals (state/gate) and the IDs that
// package retention remembers (state/dedup).
//
// # Invariants
//
//   - A known key with the same content is a duplicate. With other content or run tags, it is a conflict.
//   - A key has at most one call in each scope, under its ID or under that ID's alternate.
//   - The duplicate of a failed call is redirected to the rerun that a repair has started.
//
// # Scenarios
//
// See calls.txt and durable/reused_keys.txt in internal/state/scenario/testdata.
package idempotency
