package blob

import (
	"context"
	"errors"
	"io"
)

// Bucket is an object store, such as S3. An object appears whole or not at all.
type Bucket interface {
	Put(ctx context.Context, key string, data io.ReaderAt, size int64) error
	// Copy copies an object within the store.
	Copy(ctx context.Context, from, to string, size int64) error
	// Get reads an object from an offset on. It returns fs.ErrNotExist only if the store reports that
	// the key is unknown, or if the object does not have the given size.
	Get(ctx context.Context, key string, offset, size int64) (io.ReadCloser, error)
	Delete(ctx context.Context, key string) error
	// List calls visit for each key that starts with prefix.
	List(ctx context.Context, prefix string, visit func(key string)) error
}

// Archive is an object store for objects that are written once, and whose size is not known in advance.
type Archive interface {
	// Create stores an object when data ends. It returns fs.ErrExist if the key is taken.
	Create(ctx context.Context, key string, data io.Reader) error
	// Put stores or replaces an object.
	Put(ctx context.Context, key string, data io.ReaderAt, size int64) error
	// Read returns fs.ErrNotExist only if the store reports that the key is unknown.
	Read(ctx context.Context, key string) (io.ReadCloser, error)
	Delete(ctx context.Context, key string) error
	// Scan calls visit in order for each key that starts with prefix and sorts after the given key,
	// until visit returns false.
	Scan(ctx context.Context, prefix, after string, visit func(key string) bool) error
	// Folders returns the distinct first path elements of the keys.
	Folders(ctx context.Context) ([]string, error)
	// Parent returns the store without the last element of its path, and that element. The element is
	// empty at the root of a bucket.
	Parent() (Archive, string)
}

// ErrNoBucket means that the store reports that the whole bucket does not exist.
var ErrNoBucket = errors.New("NoSuchBucket")
