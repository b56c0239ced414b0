package archive

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/elasticcode/flow/internal/blob"
	"github.com/elasticcode/flow/messages"
)

// blobsPerRecord is how many blobs one record of the list has.
const blobsPerRecord = 4096

// ListBlobs writes the blobs that the backup needs. It must be the first write, and Header.Blobs must
// be their number.
func (w *Writer) ListBlobs(refs []messages.Reference) error {
	for batch := range slices.Chunk(refs, blobsPerRecord) {
		if err := w.record(blobListKind, 0, messages.PackBlobs(batch)); err != nil {
			return err
		}
	}
	return nil
}

// Blob writes a blob's data. It returns blob.ErrMismatch if the data is damaged.
func (w *Writer) Blob(r messages.Reference, data io.Reader) error {
	if err := w.record(blobKind, 0, messages.PackBlobs([]messages.Reference{r})); err != nil {
		return err
	}
	return blob.CopyVerified(chunkWriter{w, blobDataKind, 0}, data, r)
}

func (r *Reader) readBlobList() error {
	for len(r.Blobs) < r.Header.Blobs {
		k, _, payload, err := r.record()
		if err != nil && !errors.Is(err, io.EOF) {
			return err
		}
		if k != blobListKind {
			return fmt.Errorf("read backup: the list of stored files (blobs) is incomplete: %w", ErrDamaged)
		}
		r.Blobs = append(r.Blobs, messages.UnpackBlobs(payload)...)
	}
	return nil
}

// recordAfterBlobs passes the blobs at the current position to OnBlob, and returns the next record.
func (r *Reader) recordAfterBlobs() (kind, messages.GroupID, []byte, error) {
	for {
		k, group, payload, err := r.record()
		if err != nil || k != blobKind {
			return k, group, payload, err
		}
		refs := messages.UnpackBlobs(payload)
		if len(refs) != 1 || refs[0].Size > messages.MaxBlob {
			return 0, 0, nil, fmt.Errorf("read backup: a stored file (blob) has an invalid header: %w", ErrDamaged)
		}
		data := &blobReader{file: r, left: refs[0].Size}
		if r.OnBlob != nil {
			err = r.OnBlob(refs[0], data)
		}
		if err == nil {
			_, err = io.Copy(io.Discard, data)
		}
		if errors.Is(err, blob.ErrMismatch) {
			err = r.fault(err)
		}
		if err != nil {
			return 0, 0, nil, err
		}
	}
}

// blobReader reads the consecutive chunks of one blob.
type blobReader struct {
	file  *Reader
	chunk []byte
	left  uint64 // the bytes after chunk
}

func (b *blobReader) Read(p []byte) (int, error) {
	for len(b.chunk) == 0 {
		if b.left == 0 {
			return 0, io.EOF
		}
		k, _, payload, err := b.file.record()
		if err != nil && !errors.Is(err, io.EOF) {
			return 0, err
		}
		if k != blobDataKind || uint64(len(payload)) > b.left {
			return 0, fmt.Errorf("read backup: a stored file (blob) has the wrong size: %w", ErrDamaged)
		}
		b.chunk, b.left = payload, b.left-uint64(len(payload))
	}
	n := copy(p, b.chunk)
	b.chunk = b.chunk[n:]
	return n, nil
}

// ExtractBlobs copies a backup without the data of its blobs, which it passes to take. It returns
// all blobs that the backup needs.
func ExtractBlobs(to io.Writer, from io.Reader, take func(messages.Reference, io.Reader) error) ([]messages.Reference, error) {
	in := bufio.NewReader(from)
	magic, err := in.Peek(len(BlobMagic))
	if err != nil {
		return nil, err
	}
	if !bytes.Equal(magic, []byte(BlobMagic)) {
		_, err := io.Copy(to, in)
		return nil, err
	}
	r, err := NewReader(in)
	if err != nil {
		return nil, err
	}
	defer r.Close()
	r.OnBlob = take
	w, err := newWriter(to, r.line)
	if err != nil {
		return nil, err
	}
	if err := w.ListBlobs(r.Blobs); err != nil {
		return nil, err
	}
	for {
		k, group, payload, err := r.recordAfterBlobs()
		if r.ended && errors.Is(err, io.EOF) {
			return r.Blobs, w.Close()
		}
		if err == nil {
			err = w.record(k, group, payload)
		}
		if err != nil {
			return nil, err
		}
	}
}
