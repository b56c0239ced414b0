//go:build !plant

package boltlog

// noSync leaves fsync on. An injected bug turns it off, for the test that
// must fail then.
const noSync = false
