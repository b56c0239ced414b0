//go:build e2e

package damage

import (
	"bytes"
	"encoding/binary"
	"errors"
	"math/rand/v2"
	"os"
	"path/filepath"
)

const blockSize = 4096

// fault is a kind of damage, and its position if the kind has one.
type fault struct{ kind, position string }

// faultsFor returns the faults that can happen to a file.
func faultsFor(f file) []fault {
	faults := []fault{{kind: "none"}, {kind: "remove"}}
	if f.mode.IsDir() || len(f.data) > 0 {
		faults = append(faults, fault{kind: "empty"}, fault{kind: "older"})
	}
	if len(f.data) == 0 {
		return faults
	}
	positions := []string{"start", "end", "random"}
	if f.size > blockSize {
		positions = append(positions, "header", "call")
	}
	for _, position := range positions {
		faults = append(faults, fault{"truncate", position}, fault{"flip", position}, fault{"zero", position})
	}
	return faults
}

// apply damages a path in dir. now has its current content, and older an earlier copy of dir.
func (f fault) apply(dir, name string, now file, older tree, random *rand.Rand) error {
	path := filepath.Join(dir, name)
	switch f.kind {
	case "none":
		return nil
	case "remove":
		return removeAtomically(path)
	case "empty":
		older = tree{name: {mode: now.mode}}
		fallthrough
	case "older":
		if _, existed := older[name]; now.mode.IsDir() || !existed {
			if err := removeAtomically(path); err != nil {
				return err
			}
		}
		return older.below(name).write(dir)
	}
	if len(now.data) == 0 {
		return nil
	}
	at := f.offset(now.data, random)
	switch f.kind {
	case "truncate":
		return os.Truncate(path, int64(max(at, 1)))
	case "zero":
		at -= at % blockSize
		return overwrite(path, at, make([]byte, min(blockSize, now.size-at)))
	}
	bit := byte(1)
	if bytes.Contains(now.data, []byte("127.0.0.1")) {
		bit = 0x80 // another digit would send the server to an address outside this test
	}
	return overwrite(path, at, []byte{now.data[at] ^ bit})
}

func (f fault) offset(data []byte, random *rand.Rand) int {
	switch f.position {
	case "start":
		return 0
	case "end":
		return len(data) - 1
	case "header":
		all := headers(data)
		return min(all[random.IntN(len(all))]+random.IntN(8), len(data)-1)
	case "call":
		if at := bytes.LastIndex(data, []byte(firstOfBatch)); at >= 0 {
			return at
		}
	}
	return random.IntN(len(data))
}

// headers returns the offsets of the frames in a segment of raft-wal, or else those of a file's blocks.
func headers(data []byte) (offsets []int) {
	const magic, fileHeader, frameHeader, commitFrame = "\x0d\x6b\xeb\x58", 32, 8, 3
	if !bytes.HasPrefix(data, []byte(magic)) {
		for at := 0; at < len(data); at += blockSize {
			offsets = append(offsets, at)
		}
		return offsets
	}
	offsets = []int{0}
	for at := fileHeader; at+frameHeader <= len(data); at += frameHeader {
		offsets = append(offsets, at)
		if data[at] != commitFrame {
			at += (int(binary.LittleEndian.Uint32(data[at+4:])) + 7) &^ 7
		}
	}
	return offsets
}

func overwrite(path string, at int, data []byte) error {
	f, err := os.OpenFile(path, os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	_, err = f.WriteAt(data, int64(at))
	return errors.Join(err, f.Close())
}

// removeAtomically removes a file or folder, even if a server is creating files in it.
func removeAtomically(path string) error {
	trash, err := os.MkdirTemp("", "damage")
	if err != nil {
		return err
	}
	defer os.RemoveAll(trash)
	return os.Rename(path, filepath.Join(trash, "removed"))
}
