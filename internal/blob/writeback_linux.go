package blob

import (
	"os"

	"golang.org/x/sys/unix"
)

// startWriteback lets the disk write a range while the next one arrives, which shortens the final sync.
func startWriteback(f *os.File, offset, n int64) {
	_ = unix.SyncFileRange(int(f.Fd()), offset, n, unix.SYNC_FILE_RANGE_WRITE) // only a hint
}

// reserve allocates the blocks of a range together, which is faster than letting the write do it.
func reserve(f *os.File, offset, n int64) {
	_ = unix.Fallocate(int(f.Fd()), unix.FALLOC_FL_KEEP_SIZE, offset, n) // the write reports a full disk
}
