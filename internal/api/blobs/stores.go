package blobs

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/elasticcode/flow/messages"
)

// probeTimeout is how long an S3 store has to respond before its blobs count as unavailable.
const probeTimeout = 5 * time.Second

// storeSamples has one record of each S3 address that stores blobs.
type storeSamples map[string]*messages.BlobRecord

// countUnreadable returns the number of blobs in the S3 stores that this server cannot read.
func (s *Service) countUnreadable(ctx context.Context, samples storeSamples, holders map[string]*messages.BlobShare) int64 {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	var unreadable atomic.Int64
	var probes sync.WaitGroup
	for address, b := range samples {
		probes.Go(func() {
			if s.store.ProbeStore(ctx, b) != nil {
				unreadable.Add(holders[address].Blobs)
			}
		})
	}
	probes.Wait()
	return unreadable.Load()
}
