package node

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"filippo.io/age"

	"github.com/elasticcode/flow/internal/archive/bucket"
	"github.com/elasticcode/flow/internal/archive/restore"
	"github.com/elasticcode/flow/internal/blob/s3store/s3test"
	"github.com/elasticcode/flow/messages"
)

func (b *backedUp) configure(n *messages.Network, fields ...string) error {
	for i := range fields {
		fields[i] = "network.backup_" + fields[i]
	}
	_, err := b.client.Update(b.t.Context(), &messages.UpdateRequest{Kind: messages.Kind_KIND_NETWORK, Name: "flow", Fields: fields, Object: &messages.Object{Spec: &messages.Object_Network{Network: n}}})
	return err
}

func (b *backedUp) settings() *messages.Network {
	_, err := b.client.Create(b.t.Context(), &messages.Object{Kind: messages.Kind_KIND_SECRET, Name: "S3", Spec: &messages.Object_Secret{Secret: &messages.Secret{Value: s3test.SecretKey}}})
	b.must(err)
	return &messages.Network{BackupTo: b.store.Address("flow"), BackupSecret: "S3", BackupRecipients: []string{b.key.Recipient().String()}}
}

func TestUnusableBackupSettingsAreRejected(t *testing.T) {
	b := newBackedUp(t, 1)
	good := b.settings()
	for want, n := range map[string]*messages.Network{
		"must be encrypted":  {BackupTo: good.BackupTo},
		"age public key":     {BackupTo: good.BackupTo, BackupRecipients: []string{b.key.String()}},
		"recipient 2 is not": {BackupTo: good.BackupTo, BackupRecipients: []string{good.BackupRecipients[0], "age1typo"}},
		"s3://BUCKET/PREFIX": {BackupTo: "/backup", BackupRecipients: good.BackupRecipients},
		"between one hour":   {BackupKeep: 7000},
		"secret":             {BackupSecret: "absent"},
		"InvalidAccessKeyId": {BackupTo: good.BackupTo, BackupRecipients: good.BackupRecipients},
		"NoSuchBucket":       {BackupTo: strings.Replace(good.BackupTo, "/bucket/", "/other/", 1), BackupSecret: "S3", BackupRecipients: good.BackupRecipients},
	} {
		if err := b.configure(n, "to", "secret", "recipients", "keep"); !strings.Contains(fmt.Sprint(err), want) || strings.Contains(fmt.Sprint(err), b.key.String()) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
	b.store.SetOverride(func(r *http.Request) int { r.Header.Del("If-None-Match"); return 0 })
	wantError(t, b.configure(good, "to", "secret", "recipients"), messages.Invalid, "does not support conditional writes")
	if left := b.store.Keys(""); len(left) > 0 {
		t.Errorf("the checks left %v", left)
	}
}

func TestNetworkBacksItselfUpUntilAStandbyIsPromoted(t *testing.T) {
	t.Parallel()
	b, ctx := newBackedUp(t, 2), t.Context()
	b.must(b.configure(b.settings(), "to", "secret", "recipients"))
	reports := func(state string) {
		t.Helper()
		now := time.Now().UnixMicro()
		for _, n := range b.nodes {
			b.until("the backup to be "+state, func() bool {
				s := n.continuous.Status(ctx)
				return s.GetState() == state && (state != messages.BackupCurrent || s.Position >= now)
			})
		}
	}
	b.createEcho()
	reports(messages.BackupCurrent)
	_, err := b.client.Delete(ctx, messages.Kind_KIND_SECRET, "S3", true)
	wantError(t, err, messages.Conflict, "continuous backup")

	// A new key gets a new base, which the old key cannot read.
	old, dir := b.remote(), t.TempDir()
	_, err = b.follow(old, dir)
	b.must(err)
	b.key, err = age.GenerateX25519Identity() //nolint:staticcheck // age-keygen creates such keys
	b.must(errors.Join(err, b.configure(&messages.Network{BackupRecipients: []string{b.key.Recipient().String()}}, "recipients")))
	reports(messages.BackupCurrent)
	_, err = old.Restore(ctx, restore.Options{Dir: t.TempDir()})
	wantError(t, err, messages.Denied, "wrong key")
	if _, err := b.follow(old, dir); !bucket.WrongKey(err) {
		t.Errorf("with the old key, the standby returned %v", err)
	}

	promoted, err := b.promote(b.remote(), restore.Options{Dir: dir})
	b.must(err)
	reports(messages.BackupSuperseded)
	if info, err := b.client.Network(ctx); !info.GetPaused() || info.Backup.SupersededBy != promoted.Network {
		t.Errorf("the old network reports %v: %v", info, err)
	}
	for i, n := range b.nodes {
		b.until("the node not to be ready", func() bool { ready, _ := n.status.Ready(); return !ready && n.model.ReplacedBy() == promoted.Network })
		for method, request := range map[string]string{"Run": `{"socket": "echo", "data": "1"}`, "Submit": `{"socket": "echo", "data": "1"}`, "Publish": `{"queue": "first", "data": "1"}`} {
			response, err := http.Post("http://"+b.addresses[i]+"/flow.v1.Tasks/"+method, "application/json", strings.NewReader(request))
			b.must(err)
			body, err := io.ReadAll(response.Body)
			b.must(errors.Join(err, response.Body.Close()))
			if response.StatusCode != http.StatusServiceUnavailable || !strings.Contains(string(body), promoted.Network) {
				t.Errorf("%s returned %s: %s", method, response.Status, body)
			}
		}
	}
	_, err = b.client.Resume(ctx)
	wantError(t, err, messages.Conflict, promoted.Network)
	b.must(b.configure(&messages.Network{}, "to"))
	_, err = b.client.Resume(ctx)
	b.must(err)
	_, err = b.client.Run(ctx, "echo", 1)
	b.must(err)

	successor := startOn(t, dir, "first")
	if s := successor.nodes[0].continuous.Status(ctx); s.GetState() != messages.BackupHeld || successor.nodes[0].continuous.Writer.Load() != nil {
		t.Errorf("the paused successor reports %v", s)
	}
}
