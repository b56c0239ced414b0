package raftstore

import (
	"encoding/binary"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"sync/atomic"

	"github.com/elasticcode/flow/internal/fault/plant"
)

const (
	endFile = "end"
	endSize = 12 // an index and its checksum
)

// syncedEnd records the log's last index after each sync of the log, before the entries are acknowledged.
// Its file is synced only when the index decreases, so a power loss can leave it behind the log, but
// never ahead. The zero value has no file.
type syncedEnd struct {
	file *os.File
	// Invariant: the log's files contain this entry. It is 0 after a truncation of the log's end.
	last atomic.Uint64
}

// readEnd returns the recorded index of the replica in dir, or 0 if the file is missing or invalid.
func readEnd(dir string) (uint64, error) {
	stored, err := os.ReadFile(filepath.Join(dir, endFile))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return 0, err
	}
	if len(stored) < endSize || plant.On(plant.LogEndIgnored) {
		return 0, nil
	}
	if index, err := unsealValue([]byte(endFile), stored[:endSize]); err == nil {
		return binary.BigEndian.Uint64(index), nil
	}
	return 0, nil
}

// open opens or creates the file. An earlier release may have truncated the log of an unlisted replica,
// so its file is removed first.
func (e *syncedEnd) open(dir string, listed bool) (err error) {
	path := filepath.Join(dir, endFile)
	if !listed {
		if err := removeFile(path); err != nil {
			return err
		}
	}
	e.file, err = os.OpenFile(path, os.O_CREATE|os.O_WRONLY, 0o600)
	return err
}

// raise records that the log is synced up to an index.
func (e *syncedEnd) raise(index uint64) error {
	e.last.Store(index)
	if e.file == nil {
		return nil
	}
	return e.write(index)
}

// lower must return before the entries after an index are deleted.
func (e *syncedEnd) lower(index uint64) error {
	e.last.Store(0)
	if e.file == nil {
		return nil
	}
	if err := e.write(index); err != nil {
		return err
	}
	return e.file.Sync()
}

func (e *syncedEnd) write(index uint64) error {
	_, err := e.file.WriteAt(sealValue([]byte(endFile), binary.BigEndian.AppendUint64(nil, index)), 0)
	return err
}

func (e *syncedEnd) close() error {
	if e.file == nil {
		return nil
	}
	return e.file.Close()
}
