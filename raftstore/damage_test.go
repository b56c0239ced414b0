package raftstore_test

import (
	"bytes"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"github.com/elasticcode/flow/raftstore"
	"github.com/elasticcode/flow/raftstore/boltlog"
	"github.com/elasticcode/flow/raftstore/wallog"
)

// The node tells the operator how to recover only if the error is ErrLostState. The bytes around an
// entry's data belong to the log library, whose errors must be classified too.
func TestDamagedFramingIsReportedAsLostState(t *testing.T) {
	for _, c := range []struct {
		logs       raftstore.Logs
		file, near string
	}{
		{boltlog.Logs{}, "log.db", "first entry"},
		{boltlog.Logs{}, "log.db", "last entry"},
		{wallog.Logs{}, "wal/*.wal", "first entry"},
		{wallog.Logs{}, "wal/wal-meta.db", "BaseIndex"},
	} {
		t.Run(c.file+" near "+c.near, func(t *testing.T) {
			a := alone(t, func(n *node) { n.parts.Logs = c.logs })
			a.must("put k first entry")
			a.must("put k last entry")
			a.stop()
			intact, state := readFiles(t, a.path("")), a.kv
			step, detected := 1, 0
			if testing.Short() {
				step = 5
			}
			for offset := -70; offset < 70; offset += step {
				if err := os.RemoveAll(a.path("")); err != nil {
					t.Fatal(err)
				}
				a.kv = state.Crash(0)
				for path, f := range intact {
					if match, _ := filepath.Match(a.path(c.file), path); match {
						f = f.damagedNear(c.near, offset)
					}
					f.write(t, path)
				}
				if err := a.try(true); errors.Is(err, raftstore.ErrLostState) {
					detected++
				} else if err != nil {
					t.Errorf("offset %d: %v", offset, err)
				}
				a.stop()
			}
			if detected == 0 {
				t.Error("no damage was detected")
			}
		})
	}
}

// A sparseFile is a file's size and its data without the trailing zeros, which fill most of a segment.
type sparseFile struct {
	data []byte
	size int
}

// readFiles returns the files below a directory by path.
func readFiles(t *testing.T, dir string) map[string]sparseFile {
	t.Helper()
	files := map[string]sparseFile{}
	err := filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		data, err := os.ReadFile(path)
		files[path] = sparseFile{bytes.TrimRight(data, "\x00"), len(data)}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return files
}

func (f sparseFile) write(t *testing.T, path string) {
	t.Helper()
	if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, f.data, 0o600), os.Truncate(path, int64(f.size))); err != nil {
		t.Fatal(err)
	}
}

// damagedNear returns a copy in which the byte at an offset from each occurrence of text is changed.
func (f sparseFile) damagedNear(text string, offset int) sparseFile {
	damaged := make([]byte, len(f.data)+max(offset, 0))
	copy(damaged, f.data)
	for at := bytes.LastIndex(f.data, []byte(text)); at >= 0; at = bytes.LastIndex(f.data[:at], []byte(text)) {
		damaged[at+offset] ^= 0x41
	}
	return sparseFile{damaged, f.size}
}
