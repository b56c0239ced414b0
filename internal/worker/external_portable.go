//go:build !linux || portable

package worker

// HideProcess does nothing on this system.
func HideProcess() error { return nil }

// ReapOrphans does nothing, because a node is PID 1 only in a Linux container.
func (l *Launcher) ReapOrphans() (stop func()) { return func() {} }
