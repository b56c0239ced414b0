//go:build !wasip1

package sink

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"github.com/elasticcode/flow/internal/conc/wake"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/sinkurl"
)

// directory is a sink with one subdirectory per socket, one file per UTC day, and one line per
// call. Several nodes can write to the same directory.
type directory struct{ path string }

func openDirectory(_ context.Context, a sinkurl.Address, _ *string) (Target, error) {
	if err := os.MkdirAll(a.Dir(), 0o750); err != nil {
		return nil, err
	}
	return directory{a.Dir()}, nil
}

func (directory) Close() error { return nil }

// Write appends each run of calls that share a file. It reports the runs that it stored before a
// failure, because every retry would otherwise append them again.
func (d directory) Write(ctx context.Context, calls []*messages.Call) error {
	for stored := 0; stored < len(calls); {
		name, end := d.file(calls[stored]), stored
		var lines []byte
		for ; end < len(calls) && d.file(calls[end]) == name; end++ {
			lines = append(append(lines, line(calls[end])...), '\n')
		}
		if err := appendTo(ctx, name, lines); err != nil {
			return &PartialWrite{stored, err}
		}
		stored = end
	}
	return nil
}

// WriteBlob renames a complete copy into place, so that readers never see a partial file.
func (d directory) WriteBlob(ctx context.Context, r messages.Reference, open func() (BlobFile, error)) error {
	name := filepath.Join(d.path, blobName(r))
	if info, err := os.Stat(name); err != nil || uint64(info.Size()) != r.Size {
		data, err := open()
		if err != nil {
			return err
		}
		defer data.Close()
		if err := replaceFile(ctx, name, io.NewSectionReader(data, 0, int64(r.Size)), int64(r.Size)); err != nil {
			if failed, ok := errors.AsType[*os.PathError](err); ok {
				failed.Path = name // a random name would add a log entry for every retry
			}
			return err
		}
	}
	return errors.Join(syncDirectory(filepath.Dir(name)), syncDirectory(d.path))
}

func replaceFile(ctx context.Context, name string, data io.Reader, size int64) error {
	const step = 16 << 20
	if err := os.MkdirAll(filepath.Dir(name), 0o750); err != nil {
		return err
	}
	file, err := os.CreateTemp(filepath.Dir(name), ".partial-")
	if err != nil {
		return err
	}
	defer os.Remove(file.Name())
	for ; size > 0 && err == nil; size -= step {
		if err = ctx.Err(); err == nil {
			_, err = io.CopyN(file, data, min(size, step))
		}
	}
	if err := cmp.Or(err, file.Chmod(0o640), file.Sync(), file.Close()); err != nil {
		return err
	}
	return os.Rename(file.Name(), name)
}

func (d directory) file(c *messages.Call) string {
	return filepath.Join(d.path, folder(c), time.UnixMicro(c.Finished).UTC().Format(time.DateOnly)+".jsonl")
}

// folder returns the subdirectory for a call. All workflows share one, because clients choose their
// names freely.
func folder(c *messages.Call) string {
	if c.Socket == messages.WorkflowSocket {
		return messages.WorkflowSocket
	}
	return fileName(c.Name)
}

// fileName turns a socket name into a file name that cannot escape the directory.
func fileName(socket string) string {
	safe := strings.Map(func(r rune) rune {
		if r == '/' || r == '\\' || r == 0 {
			return '_'
		}
		return r
	}, socket)
	if strings.HasPrefix(safe, ".") {
		safe = "_" + safe[1:]
	}
	return safe
}

// appendTo appends whole lines to a file and syncs it. It first removes any partial line left by a
// crash. That call was never confirmed and will be written again.
func appendTo(ctx context.Context, name string, lines []byte) (err error) {
	file, fresh, err := openLocked(ctx, name)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, file.Close()) }() // also releases the lock
	if err := ctx.Err(); err != nil {                       // the file system hung, and the stream has abandoned this attempt
		return err
	}
	end, err := trimPartialLine(file)
	if err != nil {
		return fmt.Errorf("cannot read the end of %s: %w", name, err)
	}
	if _, err := file.WriteAt(lines, end); err != nil {
		return errors.Join(err, file.Truncate(end))
	}
	if err := file.Sync(); err != nil {
		return err
	}
	if fresh {
		return errors.Join(syncDirectory(filepath.Dir(name)), syncDirectory(filepath.Dir(filepath.Dir(name))))
	}
	return nil
}

func openLocked(ctx context.Context, name string) (file *os.File, fresh bool, err error) {
	if err := os.MkdirAll(filepath.Dir(name), 0o750); err != nil {
		return nil, false, err
	}
	file, err = os.OpenFile(name, os.O_RDWR|os.O_CREATE, 0o640)
	if err != nil {
		return nil, false, err
	}
	if err := lock(ctx, file); err != nil {
		return nil, false, errors.Join(fmt.Errorf("lock %s: %w", name, err), file.Close())
	}
	info, err := file.Stat()
	if err != nil {
		return nil, false, errors.Join(err, file.Close())
	}
	return file, info.Size() == 0, nil
}

// lockRetryDelay is the delay between attempts to lock a file that another process has locked.
const lockRetryDelay = 5 * time.Millisecond

// lock locks a file, or fails when ctx is done. Otherwise a process that never unlocks it would
// block shutdown.
func lock(ctx context.Context, file *os.File) error {
	for {
		err := syscall.Flock(int(file.Fd()), syscall.LOCK_EX|syscall.LOCK_NB)
		if !errors.Is(err, syscall.EWOULDBLOCK) {
			return err
		}
		if !wake.After(ctx, lockRetryDelay) {
			return fmt.Errorf("file is locked by another process: %w", ctx.Err())
		}
	}
}

// trimPartialLine truncates a file after its last complete line and returns the new size.
func trimPartialLine(file *os.File) (end int64, err error) {
	size, err := file.Seek(0, io.SeekEnd)
	if err != nil {
		return 0, err
	}
	block := make([]byte, 64<<10)
	for end = size; end > 0; {
		from := max(0, end-int64(len(block)))
		part := block[:end-from]
		if _, err := file.ReadAt(part, from); err != nil {
			return 0, err
		}
		if at := bytes.LastIndexByte(part, '\n'); at >= 0 {
			end = from + int64(at) + 1
			break
		}
		end = from
	}
	if end < size {
		return end, file.Truncate(end)
	}
	return end, nil
}

func syncDirectory(path string) error {
	d, err := os.Open(path)
	if err != nil {
		return err
	}
	return errors.Join(d.Sync(), d.Close())
}
