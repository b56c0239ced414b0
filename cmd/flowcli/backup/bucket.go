package backup

import (
	"context"
	"fmt"
	"time"

	"github.com/elasticcode/flow/cmd/flowcli/display"
	"github.com/elasticcode/flow/cmd/flowcli/document"
	"github.com/elasticcode/flow/cmd/flowcli/netinfo"
	"github.com/elasticcode/flow/internal/archive/bucket"
	"github.com/elasticcode/flow/internal/archive/restore"
	"github.com/elasticcode/flow/internal/blob/s3store"
	"github.com/elasticcode/flow/messages"
)

// verifyBucket verifies a continuous backup.
func verifyBucket(ctx context.Context, env Env, address, identity string) (err error) {
	const op = "verify backup"
	if identity == "" {
		return messages.Errorf(messages.Invalid, op, "", "--identity is required, because a backup in S3 is encrypted")
	}
	var remote restore.Remote
	if remote.Keys, err = bucket.ReadIdentities(identity); err != nil {
		return err
	}
	if remote.Store, err = s3store.OpenWithEnvironment(ctx, address); err != nil {
		return messages.Errorf(messages.Invalid, op, "", "invalid address: %v", err)
	}
	v, err := remote.Verify(ctx, env.Logger())
	if err != nil {
		return err
	}
	warnOfLostBlobs(env, v.Header)
	gaps := []document.Object{}
	for _, gap := range v.Gaps {
		from, until := gap.From.UnixMicro(), max(gap.Until.UnixMicro(), 0)
		env.Notef("warning: %s", netinfo.GapText(from, until))
		gaps = append(gaps, document.Object{{Name: "from", Value: display.Clock(from)}, {Name: "until", Value: document.OrNull(display.Clock(until))}})
	}
	if env.Structured() {
		return env.WriteDocument(document.Object{{Name: "address", Value: address}, {Name: "network_id", Value: v.Header.Network}, {Name: "name", Value: v.Header.Name}, {Name: "version", Value: v.Header.Version},
			{Name: "from", Value: display.Clock(v.From.UnixMicro())}, {Name: "until", Value: display.Clock(v.Until.UnixMicro())}, {Name: "gaps", Value: gaps},
			{Name: "objects", Value: v.Objects}, {Name: "calls", Value: v.Calls.Total}, {Name: "stored_objects", Value: v.Stored}, {Name: "lost_blobs", Value: v.Header.LostBlobs}})
	}
	_, err = fmt.Fprintf(env.Stdout(), "%s is valid: network %s from %s to %s, %s, %s\n", address, v.Header.Name, v.From.UTC().Format(time.RFC3339), v.Until.UTC().Format(time.RFC3339),
		display.Counted(int64(v.Objects), "object"), display.Counted(v.Calls.Total, "call"))
	return err
}
