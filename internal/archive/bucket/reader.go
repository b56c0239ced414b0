package bucket

import (
	"bufio"
	"context"
	"errors"
	"io"
	"slices"
	"strings"

	"filippo.io/age"

	"github.com/elasticcode/flow/internal/archive"
	"github.com/elasticcode/flow/internal/blob"
	"github.com/elasticcode/flow/messages"
)

// watched records a reader's error, which shows whether the store or the object is at fault.
type watched struct {
	from io.Reader
	err  error
}

func (w *watched) Read(b []byte) (int, error) {
	n, err := w.from.Read(b)
	if err != nil && !errors.Is(err, io.EOF) {
		w.err = err
	}
	return n, err
}

// Header reads only the header of an object.
func (f Folder) Header(ctx context.Context, key string) (Header, error) {
	return f.Read(ctx, key, nil, nil)
}

// optionalHeader returns an empty header for an object that is missing or damaged.
func (f Folder) optionalHeader(ctx context.Context, key string) (Header, error) {
	h, err := f.Header(ctx, key)
	if Unusable(err) {
		return Header{}, nil
	}
	return h, err
}

// Read passes an object's decrypted content to use, unless the object is a start or a claim. The error
// is of kind NotFound for a missing object, Invalid for a damaged one, Denied for a wrong key, and
// Unavailable if the store fails.
func (f Folder) Read(ctx context.Context, key string, keys Identities, use func(io.Reader) error) (Header, error) {
	body, err := f.Store.Read(ctx, key)
	if err != nil {
		return Header{}, storeError("read", key, err)
	}
	defer body.Close()
	download := &watched{from: body}
	in := bufio.NewReaderSize(download, maxHeader)
	h, err := decodeHeader(in)
	switch {
	case err != nil:
		err = Damaged(key, err)
	case h.Key != f.relative(key):
		err = Damaged(key, "it is a copy of "+h.Key)
	case use != nil && h.Kind != KindStart && h.Kind != KindClaim:
		err = decrypt(key, h, in, keys, use)
	}
	if err != nil && download.err != nil {
		err = storeError("read", key, download.err)
	}
	return h, err
}

type keyError struct{ error }

func (e keyError) Unwrap() error { return e.error }

// WrongKey reports whether an error is about an object that is encrypted for other keys.
func WrongKey(err error) bool { return errors.As(err, new(keyError)) }

func decrypt(key string, h Header, in io.Reader, keys Identities, use func(io.Reader) error) error {
	plain, err := age.Decrypt(in, keys...)
	if err != nil && !keys.matches(h.Recipients) {
		return keyError{messages.Errorf(messages.Denied, "read", key, "wrong key: the object is encrypted for %s", strings.Join(h.Recipients, " and ")).
			WithHint("add a matching private key to the --identity file")}
	}
	if err != nil {
		return Damaged(key, "it cannot be decrypted")
	}
	content := &watched{from: plain}
	if err = use(content); err == nil {
		_, err = io.Copy(io.Discard, content)
	}
	switch {
	case content.err != nil:
		return Damaged(key, "it was changed or truncated")
	case errors.Is(err, archive.ErrDamaged), errors.Is(err, blob.ErrMismatch), errors.Is(err, io.ErrUnexpectedEOF):
		return Damaged(key, err)
	}
	return err
}

// ReadBlob passes a blob's data to use, which must verify it. It tries each copy, newest first.
func (f Folder) ReadBlob(ctx context.Context, hash blob.Hash, keys Identities, use func(io.Reader) error) error {
	var copies []Blob
	if err := f.Blobs(ctx, hash[:], func(b Blob) { copies = append(copies, b) }); err != nil {
		return err
	}
	var failure error = Missing(f.blobPrefix(hash) + ".*")
	for _, b := range slices.Backward(copies) {
		_, err := f.Read(ctx, f.BlobKey(b), keys, use)
		if !Unusable(err) && !errors.Is(err, messages.Denied) {
			return err
		}
		if errors.Is(failure, messages.NotFound) {
			failure = err
		}
	}
	return failure
}
