package wallog

import (
	"encoding/json"
	"fmt"
	"path/filepath"

	wal "github.com/hashicorp/raft-wal"
	"github.com/hashicorp/raft-wal/metadb"
	"github.com/hashicorp/raft-wal/types"

	"github.com/elasticcode/flow/raftstore"
	"github.com/elasticcode/flow/raftstore/boltlog"
)

// readList returns the segments of the log in dir, without locking or changing a file.
func readList(dir string) (segments []types.SegmentInfo, flaw string, err error) {
	path := filepath.Join(dir, metadb.FileName)
	values, flaw, err := boltlog.ReadBucket(path, metadb.MetaBucket)
	if err != nil {
		return nil, "", err
	}
	var list types.PersistentState
	if err = json.Unmarshal(values[metadb.MetaKey], &list); err == nil {
		err = checkList(list)
	}
	if err != nil {
		return nil, "", fmt.Errorf("%s: %w: %w", path, err, raftstore.ErrCorrupt)
	}
	return list.Segments, flaw, nil
}

func checkList(list types.PersistentState) error {
	if len(list.Segments) == 0 { // the library would delete the files and start an empty log
		return fmt.Errorf("corrupt data: the list of Raft log files is empty: %w", types.ErrCorrupt)
	}
	for i, s := range list.Segments {
		if s.BaseIndex == 0 || s.MinIndex < s.BaseIndex || s.Codec != wal.CodecBinaryV1 || s.SealTime.IsZero() != (i == len(list.Segments)-1) {
			return fmt.Errorf("corrupt data: entry %d in the list of Raft log files is invalid: %w", i, types.ErrCorrupt)
		}
	}
	return nil
}

// checkedList stores the list of segments. The library updates it on its own goroutine, where bbolt's
// panic about a damaged file would end the process.
type checkedList struct {
	metadb.BoltMetaDB
	path   string
	failed func(error)
}

func (l *checkedList) CommitState(list types.PersistentState) (err error) {
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("%s: %v: %w", l.path, p, raftstore.ErrCorrupt)
		}
		if err != nil {
			l.failed(err)
		}
	}()
	if _, _, err := boltlog.ReadBucket(l.path, metadb.MetaBucket); err != nil {
		return err
	}
	return l.BoltMetaDB.CommitState(list)
}
