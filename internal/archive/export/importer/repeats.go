package importer

import (
	"bufio"
	"encoding/binary"
	"errors"
	"hash/maphash"
	"io"
	"os"
	"slices"
)

const (
	maxInMemory = 1 << 16 // hashes
	buckets     = 64      // temporary files
	maxSuspects = 1000
)

// hashes finds the texts that may have been added twice. It moves their hashes to temporary files, so
// that a large input needs little memory.
type hashes struct {
	seed   maphash.Seed
	recent []uint64
	files  []*os.File
}

func (h *hashes) of(text string) uint64 { return maphash.String(h.seed, text) }

func (h *hashes) add(text string) error {
	if h.recent = append(h.recent, h.of(text)); len(h.recent) < maxInMemory {
		return nil
	}
	return h.spill()
}

func (h *hashes) spill() error {
	for len(h.files) < buckets {
		f, err := os.CreateTemp("", "flow-import-*")
		if err != nil {
			return err
		}
		h.files = append(h.files, f)
	}
	var parts [buckets][]byte
	for _, hash := range h.recent {
		parts[hash%buckets] = binary.LittleEndian.AppendUint64(parts[hash%buckets], hash)
	}
	h.recent = h.recent[:0]
	for i, part := range parts {
		if _, err := h.files[i].Write(part); err != nil {
			return err
		}
	}
	return nil
}

// repeated returns up to maxSuspects hashes that were added more than once.
func (h *hashes) repeated() (map[uint64]bool, error) {
	found := map[uint64]bool{}
	search := func() {
		slices.Sort(h.recent)
		for i := 1; i < len(h.recent) && len(found) < maxSuspects; i++ {
			if h.recent[i] == h.recent[i-1] {
				found[h.recent[i]] = true
			}
		}
	}
	if len(h.files) == 0 {
		search()
		return found, nil
	}
	err := h.spill()
	for i := 0; i < len(h.files) && err == nil; i++ {
		err = h.load(h.files[i])
		search()
	}
	return found, err
}

func (h *hashes) load(f *os.File) error {
	_, err := f.Seek(0, io.SeekStart)
	h.recent = h.recent[:0]
	var hash [8]byte
	for r := bufio.NewReader(f); err == nil; {
		if _, err = io.ReadFull(r, hash[:]); err == nil {
			h.recent = append(h.recent, binary.LittleEndian.Uint64(hash[:]))
		}
	}
	if errors.Is(err, io.EOF) {
		return nil
	}
	return err
}

func (h *hashes) close() {
	for _, f := range h.files {
		f.Close()
		os.Remove(f.Name())
	}
}
