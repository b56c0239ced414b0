package blob

import (
	"fmt"
	"hash/crc32"
	"io"
	"os"
	"sync"
	"time"

	"github.com/elasticcode/flow/messages"
)

// Reader reads a blob, and verifies each block before it returns any of its bytes. A read of a
// damaged block returns ErrMismatch, and the next use of the blob deletes the file.
type Reader struct {
	*io.SectionReader
	io.Closer
}

// OpenVerified is like Open, for callers that do not verify the blob's hash themselves.
func (s *Store) OpenVerified(r messages.Reference) (*Reader, error) {
	defer s.Pin(r)()
	opened, err := s.Open(r)
	if err != nil {
		return nil, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	blocks := &blockReader{store: s, ref: r, file: opened, sums: s.files[r.Hash].sums}
	return &Reader{io.NewSectionReader(blocks, 0, int64(r.Size)), opened}, nil
}

// blockReader reads a file in whole blocks. It caches the last block, because most reads are smaller.
type blockReader struct {
	store *Store
	ref   messages.Reference
	file  *os.File
	sums  []uint32

	mu    sync.Mutex
	block []byte // empty if no block is cached
	start int64  // the offset of block
}

// ReadAt must not be asked for bytes after the end of the blob.
func (b *blockReader) ReadAt(p []byte, offset int64) (n int, err error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for n < len(p) {
		at := offset + int64(n)
		if err := b.load(at - at%blockSize); err != nil {
			b.store.distrust(b.ref.Hash)
			return n, err
		}
		n += copy(p[n:], b.block[at-b.start:])
	}
	return n, nil
}

func (b *blockReader) load(start int64) error {
	if len(b.block) > 0 && b.start == start {
		return nil
	}
	if b.block == nil {
		b.block = make([]byte, min(blockSize, b.ref.Size))
	}
	block := b.block[:min(blockSize, int64(b.ref.Size)-start)]
	b.block = block[:0]
	n, err := b.file.ReadAt(block, start)
	if err != nil && err != io.EOF {
		return err
	}
	if n < len(block) || crc32.ChecksumIEEE(block) != b.sums[start/blockSize] {
		return fmt.Errorf("blob %x: %w", b.ref.Hash, ErrMismatch)
	}
	b.block, b.start = block, start
	return nil
}

// distrust makes the next use of a blob verify its hash.
func (s *Store) distrust(h Hash) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if f := s.files[h]; f != nil {
		f.verified = time.Time{}
	}
}
