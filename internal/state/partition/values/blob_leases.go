package values

import (
	"slices"
	"time"

	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/state/value"
	"github.com/elasticcode/flow/messages"
)

// RenewLease is the value of LeaseBlobs.Since that only extends a lease. The command is rejected if
// the lease has expired, because blobs may then have been dropped.
const RenewLease = -1

// leaseRecheck limits how long a blob outlives a lease that is ended early.
const leaseRecheck = 15 * time.Second

// LeaseBlobs starts, renews or ends a backup's lease. It also deletes expired leases.
func LeaseBlobs(ctx *apply.Context, c *messages.LeaseBlobs) (*messages.Reply, *messages.Error) {
	if refusal := checkBlobs(ctx, nil); refusal != nil {
		return nil, refusal
	}
	leases, since := value.Leases(ctx.Tx), c.Since
	if since == RenewLease {
		i := slices.IndexFunc(leases, func(l value.Lease) bool { return l.ID == c.Id && l.Until > ctx.Now })
		if i < 0 {
			return nil, messages.Errorf(messages.Conflict, "lease blobs", "", "the backup was inactive for too long, so files that it needs may have been deleted; start the backup again")
		}
		since = leases[i].Since
	}
	for _, l := range leases {
		if l.ID == c.Id || l.Until <= ctx.Now {
			l.Delete(ctx.Tx)
		}
	}
	if c.Duration > 0 {
		value.Lease{ID: c.Id, Since: since, Until: ctx.Now + c.Duration}.Save(ctx.Tx)
	}
	return &messages.Reply{}, nil
}

// leasedUntil returns a future time if a lease covers a blob without references. A blob that never had
// one counts as released when it was placed, which its ticket approximates.
func leasedUntil(ctx *apply.Context, b *messages.BlobRecord) (until int64) {
	for _, l := range value.Leases(ctx.Tx) {
		if max(b.Released, int64(b.Sealed.GetTicket())) >= l.Since {
			until = max(until, l.Until)
		}
	}
	return min(until, ctx.Now+leaseRecheck.Microseconds())
}
