//go:build !unix

package diskcache

import "os"

// tryLock always succeeds: between processes there is no lock here, and two
// nodes do not share a directory.
func tryLock(*os.File) (bool, error) { return true, nil }

func unlockFile(*os.File) {}
