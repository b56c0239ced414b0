// Package report collects the results of a run, and prints, saves, compares and plots them. It runs
// no benchmarks.
package report
