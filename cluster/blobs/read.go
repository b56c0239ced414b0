package blobs

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"slices"
	"strings"
	"sync"

	"golang.org/x/sync/errgroup"

	"github.com/elasticcode/flow/internal/blob"
	"github.com/elasticcode/flow/messages"
)

// Fetch copies a partition's blobs into this node's store, and replaces copies that are damaged. The
// caller should pin the blobs first.
func (s *Service) Fetch(ctx context.Context, group messages.GroupID, refs []messages.Reference) error {
	refs = slices.DeleteFunc(slices.Clone(refs), s.Store.Recheck)
	records, err := s.lookup(ctx, group, refs)
	if err != nil {
		return err
	}
	if !slices.ContainsFunc(refs, func(r messages.Reference) bool { return records[r.Hash].GetSealed().GetStore() != "" }) {
		return s.fetch(ctx, group, refs, records)
	}
	fetches, ctx := errgroup.WithContext(ctx) // S3 has a high latency
	for batch := range slices.Chunk(refs, (len(refs)+concurrentObjects-1)/concurrentObjects) {
		fetches.Go(func() error { return s.fetch(ctx, group, batch, records) })
	}
	return fetches.Wait()
}

func (s *Service) fetch(ctx context.Context, group messages.GroupID, refs []messages.Reference, records map[blob.Hash]*messages.BlobRecord) error {
	peers := s.session(ctx)
	defer peers.Close()
	for _, r := range refs {
		p := records[r.Hash].GetSealed()
		if err := s.copyHere(peers, r, p); err != nil {
			return s.confirmLoss(ctx, group, r, p, err)
		}
	}
	return nil
}

// copyHere copies a blob from another server or S3, unless this node has it.
func (s *Service) copyHere(peers *session, r messages.Reference, p *messages.BlobPlacement) error {
	return s.flights.do(peers.ctx, s.Store, r, func() error {
		return s.fromAny(peers, r, p, 0, func(data io.Reader) error { return s.Store.Receive(r, data) })
	})
}

// probe returns nil if a copy of a blob is reachable.
func (s *Service) probe(peers *session, r messages.Reference, p *messages.BlobPlacement) error {
	local := s.Store.Check(r)
	if local == nil {
		return nil
	}
	err := s.fromAny(peers, r, p, r.Size, func(io.Reader) error { return nil })
	if err != nil && !errors.Is(local, fs.ErrNotExist) {
		return temporary(local) // this node's copy may become readable again
	}
	return err
}

// fromAny passes a blob's data from an offset to use, from S3 or from a server. It returns Gone if
// neither has the blob.
func (s *Service) fromAny(peers *session, r messages.Reference, p *messages.BlobPlacement, offset uint64, use func(io.Reader) error) error {
	t, err := s.Topology(peers.ctx, false)
	if err != nil {
		return temporary(err)
	}
	first, second := s.fromObject, s.fromServers
	switch {
	case p.GetStore() == "":
		return s.fromServers(peers, t, r, p, offset, use)
	case t.inherited(p):
		first, second = second, first
	}
	if err = first(peers, t, r, p, offset, use); err == nil || errors.Is(err, messages.Exhausted) {
		return err
	}
	if other := second(peers, t, r, p, offset, use); other == nil || errors.Is(err, messages.Gone) && !errors.Is(other, messages.Gone) {
		return other
	}
	return err
}

// fromServers tries each holder, and then the other servers. After a restore, any server can have the
// only copy, so one that is down counts until it is dead.
func (s *Service) fromServers(peers *session, t Topology, r messages.Reference, p *messages.BlobPlacement, offset uint64, use func(io.Reader) error) (err error) {
	var silent []string
	up := slices.DeleteFunc(slices.Clone(p.GetHolders()), func(id string) bool { return !t.up(id) })
	sources := slices.Concat(up, slices.DeleteFunc(slices.Clone(p.GetHolders()), t.up)) // dialing a stopped machine is slow
	for _, server := range t.Servers {
		switch {
		case slices.Contains(sources, server.ID):
		case server.Up:
			sources = append(sources, server.ID)
		case !server.Dead && p != nil && t.orphaned(p):
			silent = append(silent, server.ID)
		}
	}
	for _, id := range slices.DeleteFunc(sources, func(id string) bool { return id == s.Self }) {
		data, err := peers.get(id, request{Op: opGet, Hash: r.Hash, Size: r.Size, Offset: offset})
		if errors.Is(err, messages.NotFound) {
			continue
		}
		if err == nil {
			if err = use(data); err == nil {
				return nil
			}
			peers.drop(id)
		}
		if errors.Is(err, messages.Exhausted) {
			return err
		}
		silent = append(silent, id)
	}
	if t, err = s.Topology(peers.ctx, true); err != nil {
		return temporary(err)
	}
	var names []string
	for _, id := range silent {
		if server, member := t.server(id); member {
			names = append(names, server.Name)
		}
	}
	if len(names) == 0 {
		return lost(r)
	}
	return messages.Errorf(messages.Unavailable, "read blob", subject(r), "cannot get the blob from these servers: %s", strings.Join(names, ", "))
}

// confirmLoss returns a Gone error only if the blob has not moved during the search, and this node's
// own copy is really absent.
func (s *Service) confirmLoss(ctx context.Context, group messages.GroupID, r messages.Reference, searched *messages.BlobPlacement, err error) error {
	if !errors.Is(err, messages.Gone) {
		return err
	}
	records, failed := s.lookup(ctx, group, []messages.Reference{r})
	if failed != nil {
		return failed
	}
	if records[r.Hash].GetSealed().GetTicket() != searched.GetTicket() || !errors.Is(s.Store.Check(r), fs.ErrNotExist) {
		return messages.Errorf(messages.Unavailable, "read blob", subject(r), "the blob is being moved, or this server's copy is unreadable").WithHint("try again")
	}
	if searched != nil { // otherwise the blob has expired, or was never stored
		s.losses.Add(1)
	}
	return err
}

// flights lets concurrent readers of a blob share one transfer.
type flights struct{ running sync.Map }

// do calls fetch unless the store has the blob, or gets it from a transfer that is already running.
func (f *flights) do(ctx context.Context, store *blob.Store, r messages.Reference, fetch func() error) error {
	for !store.Has(r) {
		done := make(chan struct{})
		other, busy := f.running.LoadOrStore(r.Hash, done)
		if !busy {
			err := fetch()
			f.running.Delete(r.Hash)
			close(done)
			return err
		}
		select {
		case <-other.(chan struct{}):
		case <-ctx.Done():
			return temporary(ctx.Err())
		}
	}
	return nil
}

// Open reads a partition's blob. If this node has no copy, the data is streamed from a holder.
// The caller must verify the hash.
func (s *Service) Open(ctx context.Context, group messages.GroupID, r messages.Reference) (io.ReadSeekCloser, error) {
	if f, err := s.Store.Open(r); err == nil {
		return f, nil
	}
	records, err := s.lookup(ctx, group, []messages.Reference{r})
	if err != nil {
		return nil, err
	}
	reader := &remoteReader{service: s, session: s.session(ctx), ref: r, placement: records[r.Hash].GetSealed()}
	if err := reader.connect(); err != nil {
		reader.Close()
		return nil, s.confirmLoss(ctx, group, r, reader.placement, err)
	}
	return reader, nil
}

// remoteReader reads a blob from other servers or S3. It changes to another holder if one fails.
type remoteReader struct {
	*session
	service   *Service
	ref       messages.Reference
	placement *messages.BlobPlacement

	offset uint64    // of the next Read
	data   io.Reader // nil if there is no connection
	at     uint64    // the offset of data
}

func (r *remoteReader) connect() error {
	r.Close()
	r.data = nil
	return r.service.fromAny(r.session, r.ref, r.placement, r.offset, func(data io.Reader) error {
		r.data, r.at = data, r.offset
		return nil
	})
}

func (r *remoteReader) Read(p []byte) (n int, err error) {
	if r.offset >= r.ref.Size {
		return 0, io.EOF
	}
	for range maxRounds {
		if r.data == nil || r.at != r.offset || err != nil {
			if err := r.connect(); err != nil {
				return 0, err
			}
		}
		if n, err = r.data.Read(p); n > 0 || err == nil {
			r.offset += uint64(n)
			r.at = r.offset
			return n, nil
		}
	}
	return 0, temporary(err)
}

func (r *remoteReader) Seek(offset int64, whence int) (int64, error) {
	switch whence {
	case io.SeekCurrent:
		offset += int64(r.offset)
	case io.SeekEnd:
		offset += int64(r.ref.Size)
	}
	if offset < 0 {
		return 0, errors.New("cannot seek to a position before the start of the blob")
	}
	r.offset = uint64(offset)
	return offset, nil
}
