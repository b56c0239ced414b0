// Package visits keeps the list of each actor's visits, and calls the hooks of its class.
//
// A command states all visits that one server has to an actor, so repeating it changes nothing. Hooks follow
// from the difference between two lists: the connect hook when a subject appears, and the disconnect hook when
// it vanishes. They therefore alternate, whatever the order of the commands.
//
// The list moves with its actor, and no command changes it while two partitions have a copy. A server that has
// died sends nothing, so each partition's leader proposes the expiry of its visits.
//
// The scenarios are in visits.txt and shards/visits.txt.
package visits
