//go:build !linux || portable

package worker

// HideProcess does nothing on this system.
func HideProcess() error { return nil }
