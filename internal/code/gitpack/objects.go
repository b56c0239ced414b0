// Package gitpack reads and writes git packs without deltas, as described in gitformat-pack(5). It streams
// the contents of files, whereas go-git's parser and encoder hold them in memory.
package gitpack

import (
	"bufio"
	"compress/zlib"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math"

	"github.com/go-git/go-git/v5/plumbing"
)

const (
	signature  = "PACK\x00\x00\x00\x02" // with the version
	bufferSize = 64 << 10
)

// Objects has the objects of some packs, by the hashes that their contents have.
type Objects map[plumbing.Hash]location

// location is where a pack has the compressed content of an object.
type location struct {
	kind       plumbing.ObjectType
	size       int64 // uncompressed
	pack       io.ReaderAt
	start, end int64
}

// Limits restricts what a pack can contain.
type Limits struct {
	Objects uint32
	Bytes   int64 // uncompressed
}

// Add reads a pack, which must stay open while the objects are used.
func (o Objects) Add(pack io.ReaderAt, limits Limits) error {
	section := io.NewSectionReader(pack, 0, math.MaxInt64)
	r := bufio.NewReaderSize(section, bufferSize) // zlib does not read ahead in an io.ByteReader
	offset := func() int64 {
		read, _ := section.Seek(0, io.SeekCurrent) // it cannot fail
		return read - int64(r.Buffered())
	}
	var header [len(signature) + 4]byte
	if _, err := io.ReadFull(r, header[:]); err != nil || string(header[:len(signature)]) != signature {
		return errors.New("the data is not a git pack")
	}
	count := binary.BigEndian.Uint32(header[len(signature):])
	if count > limits.Objects {
		return fmt.Errorf("the pack has too many objects: %d (limit %d)", count, limits.Objects)
	}
	hasher, left := hasher{buffer: make([]byte, bufferSize)}, limits.Bytes
	for range count {
		kind, size, err := readHeader(r)
		if err != nil {
			return err
		}
		if left -= size; left < 0 {
			return fmt.Errorf("the objects of the pack are too large (limit %d MiB)", limits.Bytes>>20)
		}
		start := offset()
		hash, err := hasher.read(r, kind, size)
		if err != nil {
			return fmt.Errorf("the pack is incomplete or corrupt: %w", err)
		}
		o[hash] = location{kind, size, pack, start, offset()}
	}
	return nil
}

// readHeader reads the type and the uncompressed size of an object.
func readHeader(r io.ByteReader) (kind plumbing.ObjectType, size int64, err error) {
	const maxShift = 53 // a larger size could overflow
	b, err := r.ReadByte()
	kind, size = plumbing.ObjectType(b>>4&7), int64(b&15)
	for shift := 4; err == nil && b&0x80 != 0 && shift <= maxShift; shift += 7 {
		b, err = r.ReadByte()
		size |= int64(b&0x7f) << shift
	}
	switch {
	case err != nil || b&0x80 != 0:
		return 0, 0, errors.New("the pack is incomplete or corrupt")
	case kind != plumbing.CommitObject && kind != plumbing.TreeObject && kind != plumbing.BlobObject:
		return 0, 0, fmt.Errorf("the pack has an object of type %s, but only commits, trees and blobs are supported", kind)
	}
	return kind, size, nil
}

// hasher reuses its buffers for all objects of a pack.
type hasher struct {
	inflater io.Reader
	buffer   []byte
}

// read consumes an object's compressed content, and returns its hash.
func (h *hasher) read(from io.Reader, kind plumbing.ObjectType, size int64) (_ plumbing.Hash, err error) {
	if resetter, ok := h.inflater.(zlib.Resetter); ok {
		err = resetter.Reset(from, nil)
	} else {
		h.inflater, err = zlib.NewReader(from)
	}
	if err != nil {
		return plumbing.ZeroHash, err
	}
	sum := plumbing.NewHasher(kind, size)
	n, err := io.CopyBuffer(sum, io.LimitReader(h.inflater, size+1), h.buffer)
	if err == nil && n != size {
		err = errors.New("an object does not have its stated size")
	}
	return sum.Sum(), err
}

func (l location) compressed() io.Reader { return io.NewSectionReader(l.pack, l.start, l.end-l.start) }

// Read returns the content of an object. The caller must have checked its size.
func (o Objects) Read(hash plumbing.Hash) ([]byte, error) {
	l, ok := o[hash]
	if !ok {
		return nil, fmt.Errorf("the pack lacks object %s", hash)
	}
	r, err := zlib.NewReader(l.compressed())
	if err != nil {
		return nil, err
	}
	content := make([]byte, l.size)
	_, err = io.ReadFull(r, content)
	return content, err
}
