//go:build !linux

package uncached

import "os"

func open(path string) (*os.File, error) { return os.Open(path) }

// Evict does nothing on this system.
func Evict(string) {}
