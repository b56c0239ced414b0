package node

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"

	"github.com/elasticcode/flow/internal/archive/bucket"
	"github.com/elasticcode/flow/internal/archive/restore"
	"github.com/elasticcode/flow/internal/blob"
	"github.com/elasticcode/flow/internal/blob/s3store"
	"github.com/elasticcode/flow/internal/connectors/sink/sinktest"
	"github.com/elasticcode/flow/messages"
)

func TestBackupOnSeaweedFSWithVersioning(t *testing.T) {
	if testing.Short() {
		t.Skip("SeaweedFS takes many seconds to start")
	}
	server, _, missing := sinktest.SeaweedFS(t)
	if server == nil {
		sinktest.Skipped(t, missing)
	}
	b, ctx, dir := newBackedUp(t, 1), t.Context(), t.TempDir()
	settings := aws.Config{Region: "us-east-1", Credentials: credentials.NewStaticCredentialsProvider("KEY", sinktest.Password, "")}
	admin := s3store.NewClient(settings, "http://"+server.Address(), &http.Transport{DisableKeepAlives: true}, aws.NopRetryer{})
	_, err := admin.CreateBucket(ctx, &s3.CreateBucketInput{Bucket: new("backups")})
	b.must(err)
	_, err = admin.PutBucketVersioning(ctx, &s3.PutBucketVersioningInput{Bucket: new("backups"), VersioningConfiguration: &types.VersioningConfiguration{Status: types.BucketVersioningStatusEnabled}})
	b.must(err)
	address := "s3://KEY@" + server.Address() + "/backups/flow?tls=false"
	store, err := s3store.OpenArchive(ctx, address, new(sinktest.Password))
	b.must(err)
	remote, folder := restore.Remote{Store: store, Keys: bucket.Identities{b.key}}, bucket.FolderOf(store, b.nodes[0].self.Network())

	// These keys push the real blob beyond the first page of a listing.
	const page = 1000
	for i := range uint64(page) {
		b.must(store.Create(ctx, folder.BlobKey(bucket.Blob{Hash: blob.Hash{}, Number: i + 2, KeyID: "0"}), strings.NewReader("-")))
	}
	b.create(&messages.Object{Kind: messages.Kind_KIND_SECRET, Name: "S3", Spec: &messages.Object_Secret{Secret: &messages.Secret{Value: sinktest.Password}}})
	handle, data := b.upload("blob")
	b.must(b.configure(&messages.Network{BackupTo: address, BackupSecret: "S3", BackupRecipients: []string{b.key.Recipient().String()}}, "to", "secret", "recipients"))
	add := func(queue string) {
		t.Helper()
		createQueue(t, b.nodes[0], queue)
		now := time.Now().UnixMicro()
		b.until("the backup to have "+queue, func() bool {
			s := b.nodes[0].continuous.Status(ctx)
			return s.GetState() == messages.BackupCurrent && s.Position >= now
		})
		if s, err := b.follow(remote, dir); err != nil || s.Waiting || s.Stale != "" {
			t.Fatalf("the standby reports %+v: %v", s, err)
		}
	}
	add("a")
	add("b")
	add("c")
	if v, err := remote.Verify(ctx, nil); err != nil || v.Stale != "" || b.nodes[0].continuous.Status(ctx).GapFrom > 0 {
		t.Fatalf("verification returned %+v, %v; the status is %v", v, err, b.nodes[0].continuous.Status(ctx))
	}

	// With versioning, a deletion leaves a marker, over which the writer must create the next object.
	b.until("the writer to miss its last object", func() bool {
		if b.nodes[0].continuous.Status(ctx).GapFrom > 0 {
			return true
		}
		next, _, err := folder.End(ctx)
		b.must(err)
		b.must(folder.Delete(ctx, folder.LogKey(next-1)))
		return false
	})
	b.until("a new base backup", func() bool { return b.nodes[0].continuous.Status(ctx).GapUntil > 0 })
	add("d")

	promoted, err := b.promote(remote, restore.Options{Dir: dir})
	b.must(err)
	b.until("the network to find the claim", func() bool { return b.nodes[0].model.ReplacedBy() == promoted.Network })
	if _, kept := folder.KeptClaim(ctx, folder.Name()); !kept || len(promoted.Warnings) > 0 {
		t.Errorf("the claim was kept: %t; the promotion warns %q", kept, promoted.Warnings)
	}
	wantBlob(startOn(t, dir, "a", "b", "c", "d"), handle, data)
}
