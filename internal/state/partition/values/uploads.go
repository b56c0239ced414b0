package values

import (
	"time"

	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/state/timer"
	"github.com/elasticcode/flow/internal/state/partition/state/value"
	"github.com/elasticcode/flow/messages"
)

// UploadKept is how long an upload is retained unless its owner deletes it.
const UploadKept = 24 * time.Hour

// SetUpload creates or deletes an upload.
func SetUpload(ctx *apply.Context, c *messages.SetUpload) (*messages.Reply, *messages.Error) {
	refs := messages.UnpackBlobs(c.Blobs)
	refusal := checkBlobs(ctx, nil)
	if refusal == nil {
		refusal = CheckPresent(ctx, "upload", messages.CallIDFrom(c.Id).String, refs)
	}
	if refusal != nil {
		return nil, refusal
	}
	switch u := value.LoadUpload(ctx.Tx, c.Id); {
	case u == nil && len(refs) > 0:
		u = &messages.SetUpload{Id: c.Id, Owner: c.Owner, Blobs: c.Blobs, Created: ctx.Now}
		value.SaveUpload(ctx.Tx, u)
		AddNames(ctx, refs)
		ctx.SetTimer(uploadTimer(u))
	case u != nil && len(refs) == 0:
		timer.Drop(ctx.Tx, uploadTimer(u))
		deleteUpload(ctx, u)
	}
	return &messages.Reply{}, nil
}

func uploadTimer(u *messages.SetUpload) timer.Timer {
	return timer.Timer{At: u.Created + UploadKept.Microseconds(), Kind: timer.DropUpload, Target: string(u.Id)}
}

// DropUpload deletes an expired upload, and returns the amount of work.
func DropUpload(ctx *apply.Context, t timer.Timer) int {
	u := value.LoadUpload(ctx.Tx, []byte(t.Target))
	if u == nil {
		return 1 // it was deleted after a clock gap had postponed its timer
	}
	if t.At = ctx.Gaps().Due(u.Created, UploadKept.Microseconds()); t.At > ctx.Now {
		ctx.SetTimer(t)
		return 1
	}
	return deleteUpload(ctx, u)
}

func deleteUpload(ctx *apply.Context, u *messages.SetUpload) int {
	refs := messages.UnpackBlobs(u.Blobs)
	value.DeleteUpload(ctx.Tx, u.Id)
	DropNames(ctx, refs)
	return len(refs)
}
