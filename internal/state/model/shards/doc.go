// Package shards gives a processor more partitions, and decides which of its sockets use them.
//
// # Records
//
//   - A processor and its sockets list the partitions of their shards.
//   - m/route/ has each number of owners that a socket has had.
//   - m/classroute/ has the same for a class or a socket's keys, and the former owners that are still sending them.
//   - m/keysathome/ marks the processors whose keys stay at home until their number of shards is repeated.
//   - m/preparing/ has the messages that a processor's new shards must apply before they open.
//
// # States
//
// A new shard is prepared until it has applied its configuration, and is then open. A socket is spread over
// all open shards, unless it has a reason to stay at home.
//
// # Invariants
//
//   - Shards are only appended, and each is in another partition.
//   - No route includes a shard that is not open, so a call never arrives before its socket.
//   - A route keeps its earlier widths, because former owners still have idempotency keys.
//   - A class's route changes only after its previous move has finished.
//   - Only home has a socket's schedule, gate and bounds.
//
// # Scenarios
//
// See shards.txt and the folder shards in internal/state/scenario/testdata.
package shards
