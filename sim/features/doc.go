// Package features tests each of Flow's features, and the manual's commands, on real processes.
// The tests need the build tag e2e and the binaries of `make build`.
//
// Package chaos has the harness, and the drills for failures of nodes, disks and networks.
package features
