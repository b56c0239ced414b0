package continuous

import (
	"context"
	"io"
	"sync"

	"github.com/elasticcode/flow/internal/archive"
	"github.com/elasticcode/flow/internal/blob"
	"github.com/elasticcode/flow/messages"
)

// sink uploads the blobs of one base or segment. It implements backup.Sink.
type sink struct {
	Destination
	number uint64
	begin  func(archive.Header, []messages.Reference) error
	has    func(blob.Hash) bool
	stored func(blob.Hash) // optional
}

func (s *sink) Begin(h archive.Header, blobs []messages.Reference) error { return s.begin(h, blobs) }

func (s *sink) Has(h blob.Hash) bool { return s.has(h) }

func (s *sink) Put(ctx context.Context, r messages.Reference, data io.Reader) error {
	err := s.Folder.PutBlob(ctx, s.number, s.Recipients, r, data)
	if err == nil && s.stored != nil {
		s.stored(r.Hash)
	}
	return err
}

func hashes(blobs []messages.Reference) (all []blob.Hash) {
	for _, r := range blobs {
		all = append(all, r.Hash)
	}
	return all
}

// maxRecentBlobs limits the memory of recentBlobs. A blob that it has forgotten is uploaded again.
const maxRecentBlobs = 1 << 16

// recentBlobs holds the blobs that segments have uploaded since the latest base started. Later segments
// may rely only on those, because pruning can delete older copies.
type recentBlobs struct {
	mu     sync.Mutex
	hashes map[blob.Hash]bool
}

func (r *recentBlobs) has(h blob.Hash) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.hashes[h]
}

func (r *recentBlobs) add(h blob.Hash) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.hashes == nil || len(r.hashes) == maxRecentBlobs {
		r.hashes = map[blob.Hash]bool{}
	}
	r.hashes[h] = true
}

func (r *recentBlobs) clear() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.hashes = nil
}
