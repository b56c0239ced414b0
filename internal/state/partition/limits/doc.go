// Package limits maintains shared limits, with their places, pauses, timers and overrides. Package
// calls moves calls into and out of their queues.
//
// # Records
//
//   - A limit (state/limit) has its declaration, its overrides, its usage, and a queue for each socket
//     with waiting calls.
//   - A key (state/limit) has the usage and the waiting calls of one value of the tag that the limit
//     is per. It is absent while it is idle.
//   - A socket's estimates (state/limit) are the recent real costs of its attempts that declare none.
//
// # States
//
// A limit or a key is open, or is blocked by its concurrency, its rate or a pause. A call waits in a
// queue of the limit, or has a place in it.
//
// # Shards
//
// Only a processor's home counts a limit. A call in another shard has a stand-in in home's queues. Its
// shard sends ChangePlaces, and home sends GrantPlaces:
//
//	State at home  Event in the shard                       Next state
//	none           the call enters a queue (wanted)         waiting
//	waiting        none; it is the stand-in's turn          granted
//	granted        the call gets a slot in time (started)   running
//	granted        it gets none, or may not start (declined) waiting, in a parked queue
//	parked         its first call has a slot (resumed)      waiting
//	any            the call or its attempt ends (ended)     none
//
// Home frees a place only on its shard's report or in a recovery, so a lost shard keeps its places.
//
// # Invariants
//
//   - An attempt gets its place together with its lease, and keeps it until that lease ends. A call
//     that waits for a retry has no place.
//   - A socket has at most one trial, which is an attempt with neither a declared nor a recent cost.
//   - The counts of places equal the leases of the calls that have one, plus the grants at home.
//   - A key that is not blocked offers the first call of each of its lanes. A blocked key offers none.
//   - A pause or a rest that ends at a certain time has a timer.
//
// # Scenarios
//
// See limits.txt and shards/limits.txt in internal/state/scenario/testdata.
package limits
