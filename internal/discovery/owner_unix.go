//go:build unix || wasip1

package discovery

import (
	"io/fs"
	"syscall"
)

// ownerOf is the user who a file belongs to, where the system says so.
func ownerOf(file fs.FileInfo) (uid int, known bool) {
	s, known := file.Sys().(*syscall.Stat_t)
	if !known {
		return 0, false
	}
	return int(s.Uid), true
}
