// Package yardstick measures the machine without a node: its disk, a bare Raft log and a bare pipe to
// a worker. These are the baselines for the other benchmarks.
package yardstick
