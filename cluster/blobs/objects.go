package blobs

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/google/uuid"
	"golang.org/x/sync/errgroup"

	"github.com/elasticcode/flow/internal/blob"
	"github.com/elasticcode/flow/messages"
)

// The store of an S3 placement is ADDRESS#NETWORK/PARTITION, and the key of its object is
// NETWORK/PARTITION/TICKET-HASH. No two placements share an object, even across networks.

const concurrentObjects = 16

// folder returns the store for a partition's new placements.
func (t Topology) folder(group messages.GroupID) string {
	return fmt.Sprintf("%s#%s/%d", t.Store, t.Network, uint32(group))
}

func addressOf(p *messages.BlobPlacement) string {
	address, _, _ := strings.Cut(p.GetStore(), "#")
	return address
}

func keyPrefix(p *messages.BlobPlacement) string {
	_, folder, _ := strings.Cut(p.Store, "#")
	return folder + "/"
}

func objectKey(p *messages.BlobPlacement, hash []byte) string {
	return fmt.Sprintf("%s%d-%x", keyPrefix(p), p.Ticket, hash)
}

// inherited reports whether a placement's object belongs to a network from which this one was
// restored or recovered. Such an object can vanish, and must never be written or deleted.
func (t Topology) inherited(p *messages.BlobPlacement) bool {
	return p.GetStore() != "" && !strings.HasPrefix(keyPrefix(p), t.Network+"/")
}

// openedBucket is a client, and the value of the secret that it was opened with.
type openedBucket struct {
	blob.Bucket
	secret string
}

// bucket returns a client for a placement's store. The current store always uses the current secret.
func (s *Service) bucket(ctx context.Context, t Topology, p *messages.BlobPlacement) (_ blob.Bucket, err error) {
	if s.OpenBucket == nil {
		return nil, errors.New("this node does not support S3")
	}
	address, name := addressOf(p), p.Secret
	if address == t.Store {
		name = t.Secret
	}
	var opened openedBucket
	var secret *string
	if name != "" {
		if opened.secret, err = s.Secret(ctx, name); err != nil {
			return nil, err
		}
		secret = &opened.secret
	}
	key := [2]string{address, name}
	if cached, ok := s.buckets.Load(key); ok && cached.(openedBucket).secret == opened.secret {
		return cached.(openedBucket).Bucket, nil
	}
	if opened.Bucket, err = s.OpenBucket(ctx, address, secret); err == nil {
		s.buckets.Store(key, opened)
	}
	return opened.Bucket, err
}

// CheckStore writes, reads, lists and deletes a test object in an S3 store.
func (s *Service) CheckStore(ctx context.Context, address, secret string) error {
	t, err := s.Topology(ctx, true) // the secret may be new
	if err != nil {
		return err
	}
	b, err := s.bucket(ctx, Topology{}, &messages.BlobPlacement{Store: address, Secret: secret})
	if err != nil {
		return err
	}
	failed := func(action string, err error) error {
		if err != nil {
			return fmt.Errorf("cannot %s a test object in the S3 bucket: %w", action, err)
		}
		return nil
	}
	key := t.Network + "/check-" + uuid.NewString()
	if err := b.Put(ctx, key, strings.NewReader(key), int64(len(key))); err != nil {
		return failed("write", err)
	}
	data, err := b.Get(ctx, key, 1, int64(len(key)))
	if err == nil {
		data.Close()
	}
	return cmp.Or(failed("read", err), failed("list", b.List(ctx, key, func(string) {})), failed("delete", b.Delete(ctx, key)))
}

// ProbeStore reads the last byte of a blob's object. It logs and returns an error if the store refuses
// the request or does not respond. A missing object is no error, because the blob may have just been
// collected.
func (s *Service) ProbeStore(ctx context.Context, b *messages.BlobRecord) error {
	t, err := s.Topology(ctx, false)
	if err != nil {
		return temporary(err)
	}
	peers := s.session(ctx)
	defer peers.Close()
	err = s.fromObject(peers, t, b.Reference(), b.Sealed, b.Size, func(io.Reader) error { return nil })
	if err == nil || errors.Is(err, messages.Gone) {
		return nil
	}
	s.Logger.Warn("cannot read blobs from S3", "event", "blob_store_unreadable", "error", err)
	return err
}

// fromObject is like fromAny for a placement's object. The data is readable until the session's next
// object is requested.
func (s *Service) fromObject(peers *session, t Topology, r messages.Reference, p *messages.BlobPlacement, offset uint64, use func(io.Reader) error) error {
	peers.closeObject()
	key := objectKey(p, r.Hash[:])
	b, err := s.bucket(peers.ctx, t, p)
	if err == nil {
		if peers.object, err = b.Get(peers.ctx, key, int64(offset), int64(r.Size)); objectIsGone(peers.ctx, err) {
			return lost(r)
		}
	}
	if err == nil {
		err = use(peers.object)
	}
	switch {
	case err == nil || errors.Is(err, messages.Exhausted):
		return err
	case errors.Is(err, blob.ErrMismatch):
		return messages.Errorf(messages.Gone, "read blob", subject(r), "the S3 object %s is damaged", key).WithHint("delete the object, and upload the same data again")
	}
	return messages.Errorf(messages.Unavailable, "read blob", subject(r), "cannot get the blob from %s: %v", addressOf(p), err)
}

// putObjects writes the object of each write's newest placement, or sets the write's error.
func (s *Service) putObjects(ctx context.Context, t Topology, writes []*write) {
	var puts errgroup.Group
	puts.SetLimit(concurrentObjects)
	for _, w := range writes {
		puts.Go(func() error {
			if w.err = s.putObject(ctx, t, w); w.err != nil && !errors.Is(w.err, messages.Exhausted) {
				w.err = messages.Errorf(messages.Unavailable, "store blob", subject(w.Reference), "cannot write the blob to %s: %v", addressOf(w.record.Newest()), w.err)
			}
			return nil
		})
	}
	_ = puts.Wait()
}

func (s *Service) putObject(ctx context.Context, t Topology, w *write) error {
	from, to := w.source.GetSealed(), w.record.Newest()
	b, err := s.bucket(ctx, t, to)
	if err != nil {
		return err
	}
	defer s.Store.Pin(w.Reference)()
	peers := s.session(ctx)
	defer peers.Close()
	if w.record.Pending == nil { // a sealed object is written again only if it is missing
		if err := s.fromObject(peers, t, w.Reference, to, w.Size, func(io.Reader) error { return nil }); !errors.Is(err, messages.Gone) {
			return err
		}
	}
	// An inherited object is not copied within the store, because its hash would not be verified
	// before the restored file is deleted.
	key := objectKey(to, w.Hash[:])
	if addressOf(from) == addressOf(to) && !t.inherited(from) && b.Copy(ctx, objectKey(from, w.Hash[:]), key, int64(w.Size)) == nil {
		return nil
	}
	if err := s.copyHere(peers, w.Reference, from); err != nil {
		return err
	}
	f, err := s.Store.OpenVerified(w.Reference)
	if err != nil {
		return err
	}
	defer f.Close()
	return b.Put(ctx, key, f, int64(w.Size))
}
