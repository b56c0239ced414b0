package bucket

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"

	"filippo.io/age"
	"github.com/google/uuid"

	"github.com/elasticcode/flow/internal/blob"
	"github.com/elasticcode/flow/messages"
)

// Writer encrypts the content of a new object.
type Writer struct {
	key        string
	recipients Recipients
	upload     io.Writer
	content    io.WriteCloser
}

// Begin writes the header. It must be called once, before Write.
func (w *Writer) Begin(h Header) error {
	h.Key, h.Recipients = w.key, w.recipients.labels
	header, err := h.encode()
	if err == nil {
		_, err = w.upload.Write(header)
	}
	if err == nil {
		w.content, err = age.Encrypt(w.upload, w.recipients.keys...)
	}
	return err
}

func (w *Writer) Write(b []byte) (int, error) { return w.content.Write(b) }

// Create stores an object, which appears only after write has succeeded. It returns ErrTaken if the
// key exists.
func (f Folder) Create(ctx context.Context, key string, recipients Recipients, write func(*Writer) error) error {
	from, to := io.Pipe()
	stored := make(chan error, 1)
	go func() {
		err := storeError("write", key, f.Store.Create(ctx, key, from))
		from.CloseWithError(err)
		stored <- err
	}()
	w := &Writer{key: f.relative(key), recipients: recipients, upload: to}
	err := write(w)
	if err == nil {
		err = w.content.Close()
	}
	if err != nil {
		to.CloseWithError(errAbandoned) // err could be io.EOF, which would complete the object
	} else {
		to.Close()
	}
	return cmp.Or(err, <-stored)
}

var errAbandoned = errors.New("the upload was abandoned")

// Mark stores an object of the log that has only a header. It returns ErrTaken if the number is taken.
func (f Folder) Mark(ctx context.Context, number uint64, h Header) error {
	return f.createHeader(ctx, f.LogKey(number), h)
}

func (f Folder) createHeader(ctx context.Context, key string, h Header) error {
	h.Key = f.relative(key)
	header, err := h.encode()
	if err != nil {
		return err
	}
	return storeError("write", key, f.Store.Create(ctx, key, bytes.NewReader(header)))
}

func (f Folder) recreateHeader(ctx context.Context, key string, h Header) error {
	if err := f.Delete(ctx, key); err != nil && !Unusable(err) {
		return err
	}
	return f.createHeader(ctx, key, h)
}

// PutBlob stores a copy of a blob, unless that copy exists. It returns blob.ErrMismatch if the data is
// damaged.
func (f Folder) PutBlob(ctx context.Context, number uint64, recipients Recipients, r messages.Reference, data io.Reader) error {
	err := f.Create(ctx, f.BlobKey(Blob{r.Hash, number, recipients.ID}), recipients, func(w *Writer) error {
		if err := w.Begin(Header{Kind: KindBlob}); err != nil {
			return err
		}
		return blob.CopyVerified(w, data, r)
	})
	if errors.Is(err, ErrTaken) {
		return nil
	}
	return err
}

// Probe checks that the store supports every request that a backup sends.
func (f Folder) Probe(ctx context.Context) error {
	key := f.Prefix + "check-" + uuid.NewString()
	create := func() error {
		return storeError("write", key, f.Store.Create(ctx, key, bytes.NewReader([]byte(key))))
	}
	if err := create(); err != nil {
		return err
	}
	err := create()
	switch {
	case err == nil:
		err = fmt.Errorf("the store does not support conditional writes: it overwrote %s despite If-None-Match", key)
	case errors.Is(err, ErrTaken):
		var data io.ReadCloser
		if data, err = f.Store.Read(ctx, key); err == nil {
			data.Close()
		}
		_, listed := f.Bases(ctx)
		err = cmp.Or(storeError("read", key, err), listed)
	}
	return cmp.Or(err, f.Delete(ctx, key))
}
