package repair

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/elasticcode/flow/raftstore"
)

// The files and folders of this package in a data directory.
const (
	damageFile  = "damage-report"
	parkedFile  = "parked"
	scrubFile   = "scrub"
	planFile    = "repair"
	requestFile = "repair-request"
	replyFile   = "repair-reply"

	damagedDir = "damaged" // old files, until the repair ends
	foreignDir = "foreign" // the files of another network, which only an operator deletes
)

// readRecord decodes a file, and reports whether it exists. A damaged file is a raftstore.ErrCorrupt.
func readRecord(dir, name string, record any) (found bool, err error) {
	path := filepath.Join(dir, name)
	content, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	} else if err != nil {
		return false, err
	}
	text, sum, _ := bytes.Cut(content, []byte("\n"))
	if string(sum) != checksum(text) || json.Unmarshal(text, record) != nil {
		return true, fmt.Errorf("%s does not match its checksum: %w", path, raftstore.ErrCorrupt)
	}
	return true, nil
}

func checksum(text []byte) string { return fmt.Sprintf("crc32 %08x\n", crc32.ChecksumIEEE(text)) }

// writeRecord replaces a file atomically and durably.
func writeRecord(dir, name string, record any) error {
	text, err := json.Marshal(record)
	if err != nil {
		return err
	}
	path := filepath.Join(dir, name)
	f, err := os.OpenFile(path+".new", os.O_CREATE|os.O_WRONLY|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	_, err = fmt.Fprintf(f, "%s\n%s", text, checksum(text))
	if err = errors.Join(err, f.Sync(), f.Close()); err == nil {
		err = os.Rename(f.Name(), path)
	}
	if err != nil {
		os.Remove(f.Name())
		return err
	}
	return syncDir(dir)
}

// remove durably deletes a file or folder, if it exists.
func remove(dir, name string) error {
	if !exists(dir, name) {
		return nil
	}
	if err := os.RemoveAll(filepath.Join(dir, name)); err != nil {
		return err
	}
	return syncDir(dir)
}

// exists also returns true if the file cannot be examined.
func exists(dir, name string) bool {
	_, err := os.Lstat(filepath.Join(dir, name))
	return !errors.Is(err, fs.ErrNotExist)
}

func syncDir(dir string) error {
	f, err := os.Open(dir)
	if err != nil {
		return err
	}
	return errors.Join(f.Sync(), f.Close())
}
