// Package uncached reads files from the disk instead of the operating system's cache, which can hide
// damage. It falls back to ordinary reads where the system or the file system does not support that.
package uncached

import (
	"errors"
	"io"
	"os"
	"unsafe"
)

const (
	alignment  = 4 << 10 // of the offsets, lengths and memory of direct reads
	windowSize = 256 << 10
)

// File is a file that is read in large windows. Only one goroutine may use it.
type File struct {
	file   *os.File
	size   int64
	pace   func(bytes int) error
	window []byte
	start  int64 // of the window in the file
	err    error
}

// Open opens a file. It calls pace after each read from the disk, and stops reading if pace fails.
func Open(path string, pace func(bytes int) error) (*File, error) {
	file, err := open(path)
	if err != nil {
		return nil, err
	}
	info, err := file.Stat()
	if err != nil {
		return nil, errors.Join(err, file.Close())
	}
	memory := make([]byte, windowSize+alignment)
	skip := int(-uintptr(unsafe.Pointer(&memory[0])) % alignment)
	return &File{file: file, size: info.Size(), pace: pace, window: memory[skip:skip:len(memory)]}, nil
}

// Size returns the size that the file had when it was opened.
func (f *File) Size() int64 { return f.size }

// Err returns the first error of the disk or of pace. Such an error says nothing about the file's content.
func (f *File) Err() error { return f.err }

// ReadAt implements io.ReaderAt.
func (f *File) ReadAt(b []byte, offset int64) (n int, err error) {
	for n < len(b) && f.err == nil {
		at := offset + int64(n)
		if at < 0 || at >= f.size {
			return n, io.EOF
		}
		if at < f.start || at >= f.start+int64(len(f.window)) {
			f.err = f.load(at)
			continue
		}
		n += copy(b[n:], f.window[at-f.start:])
	}
	return n, f.err
}

// load moves the window so that it includes an offset.
func (f *File) load(at int64) error {
	f.start, f.window = at-at%alignment, f.window[:windowSize]
	_, err := f.file.Seek(f.start, io.SeekStart)
	n := 0
	if err == nil {
		n, err = f.file.Read(f.window) // ReadAt would continue after a short read, at an unaligned offset
	}
	if f.window = f.window[:n]; err != nil {
		return err
	}
	if at >= f.start+int64(n) {
		return io.ErrUnexpectedEOF
	}
	return f.pace(n)
}

// Close closes the file.
func (f *File) Close() error { return f.file.Close() }
