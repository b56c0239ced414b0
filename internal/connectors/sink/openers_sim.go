//go:build wasip1

package sink

// openers is empty because the simulator has no external systems.
var openers = map[string]opener{}
