// Package moves moves the actors of a spread class between shards.
//
// # Records
//
// A spread class (state/move) has a route, and a record for each actor that is moving between shards.
//
// # Scenarios
//
// See the folder shards in internal/state/scenario/testdata.
package moves
