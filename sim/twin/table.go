package twin

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/elasticcode/flow/raftstore"
)

// TableFile is a file beside the state's journal that stands for cold data. Only the scrub reads it.
const TableFile = "table"

// coldData is the content of an intact TableFile.
var coldData = bytes.Repeat([]byte("cold data "), 16)

// WithTable is a KV with a TableFile.
type WithTable struct {
	*KV
	path string
}

// AddTable creates the TableFile in a store's directory, unless it exists.
func AddTable(store *KV, dir string) (WithTable, error) {
	s := WithTable{store, filepath.Join(dir, TableFile)}
	if _, err := os.Stat(s.path); !errors.Is(err, os.ErrNotExist) {
		return s, err
	}
	f, err := os.Create(s.path + ".new")
	if err != nil {
		return s, err
	}
	_, err = f.Write(coldData)
	if err = errors.Join(err, f.Sync(), f.Close()); err != nil {
		return s, err
	}
	return s, os.Rename(f.Name(), s.path)
}

// Files implements raftstore.Verifiable.
func (s WithTable) Files() ([]raftstore.File, error) {
	return []raftstore.File{{Path: s.path, Size: int64(len(coldData)), Read: func(pace raftstore.Pace) error {
		content, err := os.ReadFile(s.path)
		if err != nil {
			return err
		}
		if !bytes.Equal(content, coldData) {
			return fmt.Errorf("%s does not match its checksum: %w", s.path, raftstore.ErrCorrupt)
		}
		return pace(len(content))
	}}}, nil
}
