package restore

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"time"

	"github.com/elasticcode/flow/internal/node/query"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/messages"
)

// Contents is the network in a backup, before it is prepared to run. The messages between its groups have arrived.
type Contents struct {
	Restored
	Time time.Time // the requested time, or the end of the backup if that is earlier

	workspace *workspace
}

// errRead ends a restore that Read has started.
var errRead = errors.New("the backup was read")

// Read restores a backup into a temporary directory, calls read with its contents, and deletes the
// directory. restore is Restore, File or Remote.Restore with its other arguments.
func Read(restore func(Options) (Restored, error), o Options, read func(*Contents) error) (err error) {
	if o.Dir, err = os.MkdirTemp("", "flow-export-*"); err != nil {
		return err
	}
	defer os.RemoveAll(o.Dir)
	var result error
	o.AllowLostBlobs = true // the reader may not need them
	o.inspect = func(b *workspace, r Restored) error {
		c := &Contents{Restored: r, Time: r.Known, workspace: b}
		if !o.At.IsZero() && o.At.Before(c.Time) {
			c.Time = o.At
		}
		if result = b.deliverOutboxes(c.Time); result == nil {
			result = read(c)
		}
		return errRead
	}
	if _, err = restore(o); errors.Is(err, errRead) {
		return result
	}
	return err
}

// Model reads the state of the meta group.
func (c *Contents) Model(read func(kv.View) error) error {
	return c.workspace.groups[messages.Meta].View(read)
}

// Query reads a partition.
func (c *Contents) Query(ctx context.Context, group messages.GroupID, q *messages.QueryRequest) (*messages.QueryResponse, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	if int(group) >= len(c.workspace.groups) {
		return nil, messages.Errorf(messages.NotFound, "read backup", "", "the backup does not have %s", group.Name())
	}
	q.Group = uint32(group)
	response := new(messages.QueryResponse)
	return response, c.workspace.groups[group].View(func(view kv.View) error { return query.Dispatch(view, q, response, c.Time.UnixMicro()) })
}

// OpenBlob reads a blob. It returns an error of kind Gone if the backup has no intact copy.
func (c *Contents) OpenBlob(_ context.Context, _ messages.GroupID, r messages.Reference) (io.ReadCloser, error) {
	file, err := c.workspace.blobs.store.Open(r) // the restore has verified it
	if errors.Is(err, fs.ErrNotExist) {
		return nil, messages.Errorf(messages.Gone, "read backup", "", "blob %x is missing or damaged", r.Hash)
	}
	return file, err
}
