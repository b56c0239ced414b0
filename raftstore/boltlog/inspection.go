package boltlog

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"path/filepath"

	"github.com/hashicorp/go-msgpack/v2/codec"
	"github.com/hashicorp/raft"

	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/raftstore"
)

// The buckets of raft-boltdb.
const (
	logBucket    = "logs"
	stableBucket = "conf"
)

// chunkBytes is the size after which ReadEntries returns.
const chunkBytes = 1 << 20

// errEnough ends a scan early.
var errEnough = errors.New("the scan has read enough")

// checkBucket rejects an unknown bucket. The library would create an empty one instead.
func checkBucket(key []byte, isBucket bool) error {
	if name := string(key); isBucket && name != logBucket && name != stableBucket {
		return damaged("unknown bucket %q", name)
	}
	return nil
}

// scan runs a checker on a file that must exist.
func scan(path string, c *checker) (flaw string, err error) {
	switch err := c.run(path); {
	case errors.Is(err, fs.ErrNotExist):
		return "", fmt.Errorf("cannot open %s: file is missing: %w", path, raftstore.ErrCorrupt)
	case err != nil && !errors.Is(err, errEnough):
		return "", err
	case c.metas < 2:
		return "a meta page of " + path + " is damaged", nil
	}
	return "", nil
}

// ReadBucket checks a bbolt file and returns one of its buckets, as raftstore.Inspector describes.
func ReadBucket(path, bucket string) (values map[string][]byte, flaw string, err error) {
	return readBucket(path, &checker{wanted: bucket})
}

func readBucket(path string, c *checker) (values map[string][]byte, flaw string, err error) {
	values = map[string][]byte{}
	c.pair = func(key, value []byte) error { values[string(key)] = value; return nil }
	flaw, err = scan(path, c)
	return values, flaw, err
}

// ReadValues implements raftstore.Inspector.
func (Logs) ReadValues(dir string) (values map[string][]byte, flaw string, err error) {
	return readBucket(filepath.Join(dir, "stable.db"), &checker{wanted: stableBucket, visit: checkBucket})
}

// scanLog visits the log's entries, starting with the page that would contain an index.
func scanLog(dir string, from uint64, visit func(index uint64, entry []byte) error) (flaw string, err error) {
	c := &checker{wanted: logBucket, from: binary.BigEndian.AppendUint64(nil, from), visit: checkBucket}
	c.pair = func(key, value []byte) error {
		if len(key) != 8 {
			return damaged("the key of a log entry has %d bytes", len(key))
		}
		return visit(binary.BigEndian.Uint64(key), value)
	}
	return scan(filepath.Join(dir, "log.db"), c)
}

// ReadBounds implements raftstore.Inspector.
func (Logs) ReadBounds(_ messages.GroupID, dir string, brief bool) (b raftstore.Bounds, err error) {
	var from uint64
	if brief {
		from = math.MaxUint64
	}
	if b.Flaw, err = scanLog(dir, from, func(index uint64, _ []byte) error { b.Last = index; return nil }); err != nil {
		return b, err
	}
	_, err = scanLog(dir, 0, func(index uint64, _ []byte) error { b.First = index; return errEnough })
	return b, raftstore.Healable(err) // appends need only the pages that the first scan has read
}

// ReadEntries implements raftstore.Inspector.
func (Logs) ReadEntries(_ messages.GroupID, dir string, from uint64, visit func(*raft.Log) error) error {
	size, decoder := 0, codec.NewDecoder(nil, new(codec.MsgpackHandle))
	_, err := scanLog(dir, from, func(index uint64, entry []byte) error {
		if index < from {
			return nil
		}
		if size >= chunkBytes {
			return errEnough
		}
		size += len(entry)
		var l raft.Log
		decoder.Reset(bytes.NewReader(entry))
		if err := decoder.Decode(&l); err != nil || l.Index != index {
			return damaged("cannot decode log entry %d", index)
		}
		return visit(&l)
	})
	return err
}
