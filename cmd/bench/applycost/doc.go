// Package applycost benchmarks a partition's apply loop over Pebble, with its log in memory. To compare
// releases, copy the folder into each checkout, and run this in turns:
//
//	go test ./cmd/bench/applycost -run '^$' -bench . -benchtime 8192x
package applycost
