package export

import (
	"context"
	"errors"
	"io/fs"
	"strings"
	"time"

	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/cli/flagvalue"
	"github.com/elasticcode/flow/internal/archive/bucket"
	"github.com/elasticcode/flow/internal/archive/export"
	"github.com/elasticcode/flow/internal/archive/restore"
	"github.com/elasticcode/flow/internal/blob/s3store"
	"github.com/elasticcode/flow/messages"
)

// instant is an absolute time. A duration would mean another time when a command is repeated.
type instant struct{ flagvalue.Time }

func (v *instant) Set(s string) error {
	if v.Time.Set(s) != nil {
		return errors.New(`value must be a date and time, such as "2027-01-05 09:00" (UTC) or 2027-01-05T09:00:00+01:00`)
	}
	return nil
}

// backup has the flags that choose a backup.
type backup struct {
	name, identity string
	at             instant
}

func (b *backup) inBucket() bool { return strings.HasPrefix(b.name, "s3://") }

// problem describes a wrong combination of flags, or returns "".
func (b *backup) problem() string {
	switch {
	case b.at.Micros != 0 && (b.name == "" || b.name == "-"):
		return "--at needs --from with the path or address of a backup"
	case b.inBucket() && b.identity == "":
		return "--identity is required, because a backup in S3 is encrypted"
	case !b.inBucket() && b.identity != "":
		return "--identity needs --from with an s3:// address"
	}
	return ""
}

func (b *backup) restore(ctx context.Context, c *cli.CLI, o restore.Options) (r restore.Restored, err error) {
	if b.name == "-" {
		return restore.Restore(c.In, o)
	}
	if !b.inBucket() {
		return restore.File(b.name, o)
	}
	var remote restore.Remote
	if remote.Keys, err = bucket.ReadIdentities(b.identity); err != nil {
		return r, err
	}
	if remote.Store, err = s3store.OpenWithEnvironment(ctx, b.name); err != nil {
		return r, err
	}
	return remote.Restore(ctx, o)
}

func (b *backup) export(ctx context.Context, c *cli.CLI, request *messages.ExportDataRequest, receive func(*messages.ExportPiece) error) error {
	o, restored := restore.Options{Logger: c.Logger()}, false
	if b.at.Micros != 0 {
		o.At = time.UnixMicro(b.at.Micros)
	}
	err := restore.Read(func(o restore.Options) (restore.Restored, error) { return b.restore(ctx, c, o) }, o, func(contents *restore.Contents) error {
		restored = true
		for _, warning := range contents.Warnings {
			c.Notef("warning: %s", warning)
		}
		if o.At.After(contents.Known) {
			c.Notef("warning: the backup ends at %s, so later changes are missing", contents.Known.UTC().Format(time.RFC3339))
		}
		return export.FromBackup(ctx, contents, contents.Time.UnixMicro(), request, receive)
	})
	switch {
	case err == nil || restored || ctx.Err() != nil || errors.As(err, new(*messages.Error)):
		return err
	case errors.Is(err, fs.ErrNotExist):
		return messages.Errorf(messages.NotFound, "read backup", b.name, "%v", err)
	}
	return messages.Errorf(messages.Invalid, "read backup", b.name, "%v", err)
}
