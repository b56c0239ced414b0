// Package topics creates the topics that code declares, and binds their subscribers.
//
// # Records
//
//   - m/subscribed/ has a processor's bindings, as they were last sent to the partitions of its topics.
//   - m/deployer/ has the user who deployed a processor's requested code, if that user's permissions are limited.
//
// # States
//
// A manifest that changes subscriptions or creates a topic is applied like any other, but its processor is then
// held, and starts no calls. Its shards first acknowledge their new sockets. Its topics then acknowledge their
// new bindings, which ends the hold.
//
// # Invariants
//
//   - New code runs only after its topics know its subscriptions, and old code gets no call of a new one.
//   - A topic receives all changes of one deployment in one Bind, so a renamed subscriber has no gap or overlap.
//     If the old name is pruned, its shards pass the messages that still arrive to the new one.
//   - Unless a processor is held, its bindings equal the subscriptions of its sockets.
//   - Each subscription names an existing topic.
//
// # Scenarios
//
// See topics.txt and the folder topics in internal/state/scenario/testdata.
package topics
