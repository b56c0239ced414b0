// Package queues implements publishing. A message that is sent to a queue becomes a call of each
// socket that matches its routing key.
//
// # Records
//
//   - A queue's home partition stores its configuration and one binding for each socket (state/queue).
//   - The queue is also stored as a socket, and each publish as a call of that socket. Its result
//     lists the copies.
//
// # States
//
// A queue accepts publishes from ConfigureQueue until RemoveQueue. A publish is FINISHED as soon as it
// is accepted, and its copies are ordinary calls.
//
// # Invariants
//
//   - A publish reaches all matching sockets or none. It is refused if none matches, or if one is
//     known to be full.
//   - A topic makes a dead letter of a message that matches nobody. It never refuses one that a method or a
//     turn has committed. If a command has too many, the rest wait in the partition's outbox to itself.
//   - A copy goes to the shard that a direct call from this partition would go to.
//   - The ID of a copy is derived from the publish and the socket, so a repeated publish creates no
//     call.
//   - A copy from another partition is not refused for its socket. It waits if the socket is not
//     configured yet, and becomes a dead letter if the socket was deleted.
//
// # Scenarios
//
// See queues.txt, topics.txt and the folder routing in internal/state/scenario/testdata.
package queues
