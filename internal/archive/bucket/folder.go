// Package bucket defines how a continuous backup is stored in an S3 bucket. DESIGN.md in the parent
// directory describes the objects.
package bucket

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"strconv"
	"strings"

	"github.com/elasticcode/flow/internal/blob"
	"github.com/elasticcode/flow/messages"
)

const (
	logFolder  = "log/"
	baseFolder = "base/"
	blobFolder = "blobs/"
)

// Folder holds the objects of one network. Keys are relative to the store.
type Folder struct {
	Store  blob.Archive
	Prefix string // empty, or ends with a slash
}

// FolderOf returns the folder to which a network writes.
func FolderOf(store blob.Archive, network string) Folder { return Folder{store, network + "/"} }

// Name returns the folder's name, which is its network's ID. It is empty if the store is the folder.
func (f Folder) Name() string { return strings.TrimSuffix(f.Prefix, "/") }

// Base names a base backup.
type Base struct {
	// Number is the first object of the log that a restore applies to the base. It is 0 for no base.
	Number uint64 `json:"number"`
	// Time is when the base started, in Unix microseconds.
	Time int64 `json:"time"`
}

// BaseKey returns the key of a base backup.
func (f Folder) BaseKey(b Base) string {
	return fmt.Sprintf("%s%s%012d.%d", f.Prefix, baseFolder, b.Number, b.Time)
}

// LogKey returns the key of an object of the log. The first object has the number 1.
func (f Folder) LogKey(number uint64) string {
	return fmt.Sprintf("%s%s%012d", f.Prefix, logFolder, number)
}

// Blob names one copy of a blob.
type Blob struct {
	Hash   blob.Hash
	Number uint64 // that of the base or segment that uploaded it
	KeyID  string // see Recipients.ID
}

// BlobKey returns the key of a copy of a blob.
func (f Folder) BlobKey(b Blob) string {
	return fmt.Sprintf("%s.%012d.%s", f.blobPrefix(b.Hash), b.Number, b.KeyID)
}

func (f Folder) blobPrefix(h blob.Hash) string {
	return f.Prefix + blobFolder + hex.EncodeToString(h[:])
}

// Bases returns the base backups, oldest first.
func (f Folder) Bases(ctx context.Context) (all []Base, err error) {
	err = f.scan(ctx, baseFolder, "", func(key string) bool {
		var b Base
		if _, err := fmt.Sscanf(strings.TrimPrefix(key, f.Prefix+baseFolder), "%d.%d", &b.Number, &b.Time); err == nil && key == f.BaseKey(b) {
			all = append(all, b)
		}
		return true
	})
	return all, err
}

// Log returns the numbers of the log's objects that are at least first and less than end, in order.
func (f Folder) Log(ctx context.Context, first, end uint64) (all []uint64, err error) {
	err = f.scan(ctx, logFolder, f.LogKey(max(first, 1)-1), func(key string) bool {
		number, err := strconv.ParseUint(strings.TrimPrefix(key, f.Prefix+logFolder), 10, 64)
		if err != nil || key != f.LogKey(number) {
			return true
		}
		if number < end {
			all = append(all, number)
		}
		return number < end
	})
	return all, err
}

// Blobs calls visit for each copy of each blob whose hash starts with the given bytes.
func (f Folder) Blobs(ctx context.Context, hash []byte, visit func(Blob)) error {
	return f.scan(ctx, blobFolder+hex.EncodeToString(hash), "", func(key string) bool {
		var b Blob
		var hash []byte
		_, err := fmt.Sscanf(strings.TrimPrefix(key, f.Prefix+blobFolder), "%x.%d.%s", &hash, &b.Number, &b.KeyID)
		if copy(b.Hash[:], hash); err == nil && key == f.BlobKey(b) {
			visit(b)
		}
		return true
	})
}

// scan lists the keys after a given one. Some stores include the key at which a page starts, as SeaweedFS
// does with versioning.
func (f Folder) scan(ctx context.Context, prefix, after string, visit func(key string) bool) error {
	var previous string
	return storeError("list", f.Prefix+prefix, f.Store.Scan(ctx, f.Prefix+prefix, after, func(key string) bool {
		repeated := key <= after || key == previous
		previous = key
		return repeated || visit(key)
	}))
}

// Delete deletes an object.
func (f Folder) Delete(ctx context.Context, key string) error {
	return storeError("delete", key, f.Store.Delete(ctx, key))
}

// ErrTaken means that an object could not be created because its key exists.
var ErrTaken = errors.New("another node has written the object")

// storeError converts an error of the store.
func storeError(action, key string, err error) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, fs.ErrExist):
		return fmt.Errorf("%s %s: %w", action, key, ErrTaken)
	case errors.Is(err, fs.ErrNotExist):
		return Missing(key)
	}
	return messages.Errorf(messages.Unavailable, action, key, "the request to the bucket failed: %v", err)
}

// Missing returns the error for an object that does not exist.
func Missing(key string) *messages.Error {
	return messages.Errorf(messages.NotFound, "read", key, "the object is missing from the bucket")
}

// Damaged returns the error for an object whose content is wrong.
func Damaged(key string, why any) *messages.Error {
	return messages.Errorf(messages.Invalid, "read", key, "the object is damaged (%v)", why)
}

// Unusable reports whether an error is about a missing or damaged object.
func Unusable(err error) bool {
	return errors.Is(err, messages.NotFound) || errors.Is(err, messages.Invalid)
}
