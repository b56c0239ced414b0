// Package reruns repeats an ended call as a new one. It has the rules that the reruns of package durable
// share with the redrives of package letters.
//
// # Records
//
// A rerun is an ordinary call. If it is relayed to another shard, the pieces of its journal (state/journal) wait
// there for the call.
//
// # Invariants
//
//   - A repeated call goes to its original socket. If that was deleted, it goes to a successor with the
//     same name.
//   - A rerun on the same code is rejected if that code can no longer run.
package reruns
