// Package applycost benchmarks a partition's apply loop over Pebble, with its log in memory. To compare
// releases, copy the folder into each checkout, and compile it there with go test -c. Run both programs
// concurrently on one CPU, so that a change of the machine's speed affects both:
//
//	taskset -c 0 ./applycost.test -test.run '^$' -test.bench Apply/three-steps -test.benchtime 8192x
package applycost
