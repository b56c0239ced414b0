package main

import (
	"context"
	"fmt"
	"time"

	"github.com/elasticcode/flow/cmd/flowcli/document"
	"github.com/elasticcode/flow/internal/archive/bucket"
	"github.com/elasticcode/flow/internal/archive/restore"
	"github.com/elasticcode/flow/internal/blob/s3store"
	"github.com/elasticcode/flow/messages"
)

var backupFields = []field{
	{path: "network.backup_to", long: "backup-to", usage: "back up continuously to s3://BUCKET/PREFIX or s3://KEY@HOST/BUCKET/PREFIX; an empty value stops the backup"},
	{path: "network.backup_secret", long: "backup-secret", usage: "name of the secret that contains the S3 credentials for --backup-to"},
	{path: "network.backup_recipients", long: "backup-recipient", form: asWords, usage: "age public keys for which the backup is encrypted, comma-separated"},
	{path: "network.backup_keep", long: "backup-keep", form: asSeconds, usage: "how far back the backup can be restored, such as 30d; 0 uses the default, 7 days"},
}

// verifyBucket verifies a continuous backup.
func (c *cli) verifyBucket(ctx context.Context, address, identity string) (err error) {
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
	v, err := remote.Verify(ctx, c.logger())
	if err != nil {
		return err
	}
	c.warnOfLostBlobs(v.Header)
	gaps := []document.Object{}
	for _, gap := range v.Gaps {
		from, until := gap.From.UnixMicro(), max(gap.Until.UnixMicro(), 0)
		c.notef("warning: %s", gapText(from, until))
		gaps = append(gaps, document.Object{{Name: "from", Value: clock(from)}, {Name: "until", Value: orNull(clock(until))}})
	}
	if c.structured() {
		return c.write(document.Object{{Name: "address", Value: address}, {Name: "network_id", Value: v.Header.Network}, {Name: "name", Value: v.Header.Name}, {Name: "version", Value: v.Header.Version},
			{Name: "from", Value: clock(v.From.UnixMicro())}, {Name: "until", Value: clock(v.Until.UnixMicro())}, {Name: "gaps", Value: gaps},
			{Name: "objects", Value: v.Objects}, {Name: "calls", Value: v.Calls.Total}, {Name: "stored_objects", Value: v.Stored}, {Name: "lost_blobs", Value: v.Header.LostBlobs}})
	}
	_, err = fmt.Fprintf(c.out, "%s is valid: network %s from %s to %s, %s, %s\n", address, v.Header.Name, v.From.UTC().Format(time.RFC3339), v.Until.UTC().Format(time.RFC3339),
		counted(int64(v.Objects), "object"), counted(v.Calls.Total, "call"))
	return err
}
