// Package calls has the benchmarks of submitting and routing plain calls: throughput, latency,
// backpressure, overload, and scaling with sockets and partitions.
package calls
