package backup

import (
	"context"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/elasticcode/flow/internal/conc/wake"
	"github.com/elasticcode/flow/internal/fault/plant"
	"github.com/elasticcode/flow/internal/state/partition/values"
	"github.com/elasticcode/flow/messages"
)

const (
	leaseDuration = 2 * time.Minute
	leaseRenewal  = leaseDuration / 6
	// leaseEndTimeout limits the attempt to end a lease, which would expire anyway.
	leaseEndTimeout = 2 * time.Second
)

// lease keeps all partitions from dropping blobs.
type lease struct {
	blobs  Blobs
	groups int
	id     string
	stop   func() // stops the renewals
}

// startLease starts a lease on the blobs that are released from since on, and keeps it renewed. The
// caller must stop or end the lease, even if there is an error.
func startLease(ctx context.Context, blobs Blobs, groups int, id string, since int64) (*lease, error) {
	ctx, cancel := context.WithCancel(ctx)
	var renewing sync.WaitGroup
	l := &lease{blobs, groups, id, func() { cancel(); renewing.Wait() }}
	renewing.Go(func() {
		for wake.After(ctx, leaseRenewal); ctx.Err() == nil; wake.After(ctx, leaseRenewal) {
			attempt, cancel := context.WithTimeout(ctx, leaseRenewal)
			_ = l.renew(attempt) // if a blob is dropped, copying it fails
			cancel()
		}
	})
	return l, l.propose(ctx, since, leaseDuration)
}

// renew extends the lease. It fails if the lease has expired.
func (l *lease) renew(ctx context.Context) error {
	return l.propose(ctx, values.RenewLease, leaseDuration)
}

func (l *lease) end(ctx context.Context) {
	l.stop()
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), leaseEndTimeout)
	defer cancel()
	_ = l.propose(ctx, 0, 0)
}

func (l *lease) propose(ctx context.Context, since int64, duration time.Duration) error {
	var all errgroup.Group
	for group := messages.GroupID(1); int(group) < l.groups && !plant.On(plant.BackupWithoutLease); group++ {
		all.Go(func() error {
			return l.blobs.Lease(ctx, group, &messages.LeaseBlobs{Id: l.id, Since: since, Duration: duration.Microseconds()})
		})
	}
	return all.Wait()
}
