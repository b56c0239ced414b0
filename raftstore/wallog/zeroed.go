package wallog

import (
	"github.com/hashicorp/raft-wal/types"
)

const (
	// zeroAhead is how much of a segment is filled with zeros at once.
	zeroAhead = 128 << 10
	// largeAppend is the size from which writing a block twice costs more than it saves.
	largeAppend = 32 << 10
)

var zeros [zeroAhead]byte

// zeroing makes segments in which small appends overwrite blocks that are on the disk already.
//
// The library allocates a segment with fallocate, which leaves its blocks marked as unwritten
// (fallocate(2)). The sync of an append that reaches a new block then has to store that mark,
// too: a second write to the disk, or a commit of the file system's journal.
type zeroing struct{ types.VFS }

func (z zeroing) Create(dir, name string, size uint64) (types.WritableFile, error) {
	f, err := z.VFS.Create(dir, name, size)
	if err != nil {
		return nil, err
	}
	return &zeroed{WritableFile: f, size: int64(size)}, nil
}

// zeroed is a new segment. One goroutine writes to it.
type zeroed struct {
	types.WritableFile
	size    int64 // as allocated
	written int64 // Invariant: nothing was written from here on, so zeros change nothing there
	synced  bool
}

func (f *zeroed) WriteAt(b []byte, at int64) (int, error) {
	end := at + int64(len(b))
	if end > f.written {
		f.written = end
		if len(b) < largeAppend && end < f.size {
			// An error here is the append's only if its own write or sync fails, too.
			n, _ := f.WritableFile.WriteAt(zeros[:min(zeroAhead, f.size-end)], end)
			f.written += int64(n)
		}
	}
	return f.WritableFile.WriteAt(b, at)
}

// Sync leaves the first time to the library, which then syncs the directory too (raft-wal, fs/file.go).
func (f *zeroed) Sync() error {
	if f.synced {
		return syncData(f.WritableFile)
	}
	err := f.WritableFile.Sync()
	f.synced = err == nil
	return err
}
