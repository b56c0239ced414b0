package raftstore

import (
	"encoding/binary"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/hashicorp/raft"

	"github.com/elasticcode/flow/messages"
)

// Inspector is a Logs that can read a replica's files by their paths, without locking or changing them.
// Its methods return ErrCorrupt for damage that Open would refuse. A concurrent write can cause that too.
// A flaw describes damage that Open would tolerate, and is "" if there is none.
type Inspector interface {
	// ReadValues returns the contents of the stable store.
	ReadValues(dir string) (values map[string][]byte, flaw string, err error)
	// ReadBounds returns the range of entries that Open would find. If brief is set, it may miss damage
	// that ReadEntries finds.
	ReadBounds(group messages.GroupID, dir string, brief bool) (Bounds, error)
	// ReadEntries visits up to a few megabytes of entries in order, starting at an index.
	ReadEntries(group messages.GroupID, dir string, from uint64, visit func(*raft.Log) error) error
}

// Bounds are the first and last index of a log. Both are 0 if it is empty.
type Bounds struct {
	First, Last uint64
	Flaw        string
}

// storedValues is a read-only copy of a stable store, without the checksums.
type storedValues map[string][]byte

func (v storedValues) Get(key []byte) ([]byte, error) {
	if value, ok := v[string(key)]; ok {
		return value, nil
	}
	return nil, errNotFound
}

func (storedValues) Set(_, _ []byte) error { return errors.ErrUnsupported }

func (v storedValues) index(key []byte) uint64 {
	if value := v[string(key)]; len(value) == 8 {
		return binary.BigEndian.Uint64(value)
	}
	return 0
}

// logFiles checks the files of one replica, for a start or for the scrub. Call readValues, then
// checkBounds, and then checkEntries while there are more.
type logFiles struct {
	inspector Inspector
	group     messages.GroupID
	dir       string
	running   bool   // the stores are open, and so have no flaws left from a crash
	end       uint64 // see syncedEnd

	values storedValues
	marker marker
	bounds Bounds
	next   uint64 // the entry to check
}

func (f *logFiles) readValues() error {
	values, flaw, err := f.inspector.ReadValues(f.dir)
	if err != nil {
		return err
	}
	if f.running && flaw != "" {
		return fmt.Errorf("%s: %w", flaw, ErrCorrupt)
	}
	for _, key := range slices.Sorted(maps.Keys(values)) {
		if values[key], err = unsealValue([]byte(key), values[key]); err != nil {
			return fmt.Errorf("read stable store: %w", err)
		}
	}
	f.values = values
	f.marker, err = readMarker(f.values)
	return err
}

// checkBounds compares the log's range with all that the replica has recorded about it.
func (f *logFiles) checkBounds(applied uint64) (err error) {
	if f.bounds, err = f.inspector.ReadBounds(f.group, f.dir, f.running); err != nil {
		return err
	}
	end := max(f.bounds.Last, f.marker.index)
	if err := checkReached(end, max(f.end, f.values.index(markKey))); err != nil {
		return err
	}
	if err := checkStart(f.bounds.First, f.marker); err != nil {
		return err
	}
	return checkApplied(end, max(applied, f.values.index(floorKey)))
}

func (f *logFiles) more() bool { return max(f.next, f.bounds.First, 1) <= f.bounds.Last }

// checkEntries verifies the next entries, and returns their size.
func (f *logFiles) checkEntries() (size int, err error) {
	if !f.more() {
		return 0, nil
	}
	f.next = max(f.next, f.bounds.First, 1)
	from := f.next
	err = f.inspector.ReadEntries(f.group, f.dir, from, func(l *raft.Log) error {
		err := unseal(f.next, l)
		if err == nil {
			f.next, size = f.next+1, size+len(l.Data)
		}
		return err
	})
	if err == nil && f.next == from {
		err = fmt.Errorf("log entry %d is missing: %w", from, ErrCorrupt)
	}
	return size, Healable(err)
}

func checkReached(end, reached uint64) error {
	if end < reached {
		return fmt.Errorf("log entries are missing: the log ends at entry %d, but previously reached entry %d: %w", end, reached, ErrLostState)
	}
	return nil
}

func checkStart(first uint64, m marker) error {
	if first > m.index+1 {
		return fmt.Errorf("corrupt data: Raft log entries are missing: the log starts at entry %d, but the snapshot ends at entry %d: %w", first, m.index, ErrLostState)
	}
	return nil
}

func checkApplied(end, applied uint64) error {
	if end < applied {
		return fmt.Errorf("corrupt data: log entries are missing: this node has applied entry %d, but its Raft log ends at entry %d: %w", applied, end, ErrLostState)
	}
	return nil
}
