// Package moves moves actors and mailbox keys between shards. Package calls decides in which shard a call
// runs, and reaches this package through apply.Moves.
//
// # Records
//
// A spread class (state/move) has a route, and a messages.ActorTransit for each actor that is on its way.
// A socket's keys have the same records, as a class with the name from shard.KeysOf.
//
// # States
//
// [StateOf] derives an actor's state in a partition from that record:
//
//	State      Field          Transitions
//	Here       none           The sweep of a new route, or a request of its new owner: Leaving
//	Leaving    leaves         It has calls: HeldBack. It is idle, and need not wait for space or its turn: Frozen
//	HeldBack   reported_busy  It is idle, and need not wait: Frozen
//	Frozen     frozen         All its pieces are acknowledged: Absent
//	Absent     none           A call or a busy report: Awaited. A piece: Receiving
//	Awaited    awaited        A piece: Receiving. A release: as for Receiving
//	Receiving  receiving      A release: Here, or Leaving under a later route
//
// A key counts as idle once keyed.Key.CanLeave allows it. With busy, debounce or cache, it has three more states:
//
//	Hosting    invited        It replaces HeldBack. It is idle: Recalled
//	Recalled   recalled       The next owner confirms: Leaving
//	Relaying   invitations    An invitation leads here from Absent or Awaited. A recall: Awaited
//
// A removal of the class deletes the actor's data in every state, but the actor still takes these steps, because
// calls may wait for its release. After a recovery, the other partitions repeat their messages to the emptied one.
//
// # Invariants
//
//   - At most one partition runs an actor's methods, and each sender's calls run in order.
//   - An actor visits the owners of all routes in order.
//   - A key grants a permit only in one partition, which counts those of its calls in all the others.
//   - A former owner deletes its copy only after the new owner has all of it.
//
// # Scenarios
//
// See moves.txt, move_waits.txt and mailbox_keys.txt in internal/state/scenario/testdata/shards. In package scenario,
// move_states_test.go and key_states_test.go have the rule for each state and event.
package moves
