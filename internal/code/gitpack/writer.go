package gitpack

import (
	"bufio"
	"compress/zlib"
	"crypto/sha1" //nolint:gosec // the format prescribes it
	"encoding/binary"
	"hash"
	"hash/crc32"
	"io"

	"github.com/go-git/go-git/v5/plumbing"
	"github.com/go-git/go-git/v5/plumbing/format/idxfile"
	"github.com/go-git/go-git/v5/plumbing/storer"
)

// writer writes one pack. Its buffer keeps the first error, which finish returns.
type writer struct {
	to     *bufio.Writer
	sum    hash.Hash
	offset uint64
	crc    uint32 // of the current object
}

func newWriter(to io.Writer, objects int) *writer {
	w := &writer{to: bufio.NewWriterSize(to, bufferSize), sum: sha1.New()} //nolint:gosec // the format prescribes it
	_, _ = w.Write(binary.BigEndian.AppendUint32([]byte(signature), uint32(objects)))
	return w
}

func (w *writer) Write(p []byte) (int, error) {
	w.sum.Write(p)
	w.offset, w.crc = w.offset+uint64(len(p)), crc32.Update(w.crc, crc32.IEEETable, p)
	return w.to.Write(p)
}

// begin writes the header of an object.
func (w *writer) begin(kind plumbing.ObjectType, size int64) {
	header := []byte{byte(kind)<<4 | byte(size&15)}
	if size >>= 4; size > 0 {
		header[0] |= 0x80
		header = binary.AppendUvarint(header, uint64(size))
	}
	w.crc = 0
	_, _ = w.Write(header)
}

func (w *writer) finish() (checksum plumbing.Hash, err error) {
	copy(checksum[:], w.sum.Sum(nil))
	_, _ = w.to.Write(checksum[:])
	return checksum, w.to.Flush()
}

// Encode writes a pack with objects of a repository.
func Encode(to io.Writer, from storer.EncodedObjectStorer, hashes []plumbing.Hash) error {
	w := newWriter(to, len(hashes))
	deflater, buffer := zlib.NewWriter(w), make([]byte, bufferSize)
	for _, h := range hashes {
		o, err := from.EncodedObject(plumbing.AnyObject, h)
		if err != nil {
			return err
		}
		content, err := o.Reader()
		if err != nil {
			return err
		}
		w.begin(o.Type(), o.Size())
		deflater.Reset(w)
		_, err = io.CopyBuffer(deflater, content, buffer)
		if content.Close(); err != nil {
			return err
		}
		if err := deflater.Close(); err != nil {
			return err
		}
	}
	_, err := w.finish()
	return err
}

// Write writes a pack with some of the objects, and its index. It returns the checksum, by which git names
// both files. It does not compress the objects again.
func (o Objects) Write(pack, index io.Writer, hashes []plumbing.Hash) (plumbing.Hash, error) {
	w, entries, buffer := newWriter(pack, len(hashes)), new(idxfile.Writer), make([]byte, bufferSize)
	_ = entries.OnHeader(uint32(len(hashes))) // it cannot fail
	for _, h := range hashes {
		l, offset := o[h], w.offset
		w.begin(l.kind, l.size)
		if _, err := io.CopyBuffer(w, l.compressed(), buffer); err != nil {
			return plumbing.ZeroHash, err
		}
		entries.Add(h, offset, w.crc)
	}
	checksum, err := w.finish()
	if err == nil {
		err = entries.OnFooter(checksum)
	}
	if err != nil {
		return checksum, err
	}
	sorted, err := entries.Index()
	if err == nil {
		_, err = idxfile.NewEncoder(index).Encode(sorted)
	}
	return checksum, err
}
