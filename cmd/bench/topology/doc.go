// Package topology has the benchmarks that vary the number of nodes and the way in which they connect.
package topology
