// Package harness starts networks of real nodes, sends loads to them, and measures their latency, CPU
// time and memory. Families of benchmarks do not import each other, so what two of them need belongs here.
package harness
