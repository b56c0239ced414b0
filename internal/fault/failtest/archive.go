package failtest

import (
	"bytes"
	"cmp"
	"context"
	"io"
	"path/filepath"
	"testing/iotest"

	"github.com/elasticcode/flow/internal/blob"
)

// Archive wraps a bucket. Listings and downloads can also fail after they have begun.
func Archive(r *Run, store blob.Archive) blob.Archive { return failingArchive{store, r} }

type failingArchive struct {
	store blob.Archive
	run   *Run
}

// Writes ignore cancellation, so that none reaches the store during a later run.

func (a failingArchive) Create(ctx context.Context, key string, data io.Reader) error {
	return a.run.Write("create in "+filepath.Dir(key), func() error { return a.store.Create(context.WithoutCancel(ctx), key, data) })
}

func (a failingArchive) Put(ctx context.Context, key string, data io.ReaderAt, size int64) error {
	return a.run.Write("put "+key, func() error { return a.store.Put(context.WithoutCancel(ctx), key, data, size) })
}

func (a failingArchive) Delete(ctx context.Context, key string) error {
	return a.run.Write("delete "+key, func() error { return a.store.Delete(context.WithoutCancel(ctx), key) })
}

func (a failingArchive) Read(ctx context.Context, key string) (io.ReadCloser, error) {
	body, err := Get(a.run, "read in "+filepath.Dir(key), func() (io.ReadCloser, error) { return a.store.Read(ctx, key) })
	if err != nil || a.run.Check("download in "+filepath.Dir(key)) == nil {
		return body, err
	}
	defer body.Close()
	data, err := io.ReadAll(body)
	return io.NopCloser(io.MultiReader(bytes.NewReader(data[:len(data)/2]), iotest.ErrReader(Err))), err
}

func (a failingArchive) Scan(ctx context.Context, prefix, after string, visit func(string) bool) error {
	failure := a.run.Check("list " + prefix)
	if failure != nil {
		return failure
	}
	keys := 0
	err := a.store.Scan(ctx, prefix, after, func(key string) bool {
		if keys++; keys == 2 {
			failure = a.run.Check("continue listing " + prefix)
		}
		return failure == nil && visit(key)
	})
	return cmp.Or(failure, err)
}

func (a failingArchive) Folders(ctx context.Context) ([]string, error) {
	return Get(a.run, "list folders", func() ([]string, error) { return a.store.Folders(ctx) })
}

func (a failingArchive) Parent() (blob.Archive, string) {
	parent, name := a.store.Parent()
	return Archive(a.run, parent), name
}
