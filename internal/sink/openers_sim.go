//go:build wasip1

package sink

// openers: a simulated world has nothing outside.
var openers = map[string]opener{}
