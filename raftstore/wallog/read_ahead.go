package wallog

import (
	"sync/atomic"

	"github.com/hashicorp/raft-wal/types"
)

const readAheadSize = 64 << 10

// readingAhead buffers the reads of the last segment while a log is opened. Recovery reads each
// frame's header separately, and these system calls would dominate a node's start time.
type readingAhead struct {
	types.VFS
	opened atomic.Bool // reads can now be concurrent, so they bypass the buffer
}

func (r *readingAhead) OpenWriter(dir, name string) (types.WritableFile, error) {
	f, err := r.VFS.OpenWriter(dir, name)
	if err != nil {
		return nil, err
	}
	return &bufferedFile{WritableFile: f, bypass: &r.opened, buffer: make([]byte, 0, readAheadSize)}, nil
}

// buffered buffers the small reads of a file that only one goroutine uses.
func buffered(f types.WritableFile) *bufferedFile {
	return &bufferedFile{WritableFile: f, bypass: new(atomic.Bool), buffer: make([]byte, 0, readAheadSize)}
}

type bufferedFile struct {
	types.WritableFile
	bypass *atomic.Bool
	buffer []byte
	start  int64 // the buffer's offset in the file
}

func (f *bufferedFile) ReadAt(b []byte, at int64) (int, error) {
	if f.bypass.Load() || len(b) > frameHeader {
		return f.WritableFile.ReadAt(b, at)
	}
	if at < f.start || at+int64(len(b)) > f.start+int64(len(f.buffer)) {
		// An error beyond the requested bytes does not concern this read.
		n, _ := f.WritableFile.ReadAt(f.buffer[:readAheadSize], at)
		if f.buffer, f.start = f.buffer[:n], at; n < len(b) {
			return f.WritableFile.ReadAt(b, at)
		}
	}
	return copy(b, f.buffer[at-f.start:]), nil
}

func (f *bufferedFile) WriteAt(b []byte, at int64) (int, error) {
	f.buffer = f.buffer[:0]
	return f.WritableFile.WriteAt(b, at)
}
