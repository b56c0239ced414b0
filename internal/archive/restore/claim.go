package restore

import (
	"context"
	"errors"

	"github.com/elasticcode/flow/internal/archive/bucket"
	"github.com/elasticcode/flow/messages"
)

// maxClaims limits how often a promotion tries to take the next number before the primary does, and how
// many earlier promotions it follows.
const maxClaims = 100

func errClaimed(claim bucket.Header) *messages.Error {
	return messages.Errorf(messages.Conflict, "follow network", claim.Network, "a standby was already promoted at %s, as network %s", bucket.Format(claim.Time), claim.Successor).
		WithHint("to follow the new network, start again with an empty directory; to replace it with an earlier state, use --promote with --at")
}

// claimLog ends the log of the network that the successor replaces. A rollback to a time before earlier
// promotions follows their claims, and replaces the last network.
func (c *bucketCopy) claimLog(ctx context.Context, successor string) error {
	f, network, first := c.folder, c.Header.Network, c.Next
	for range maxClaims {
		next, last, err := f.EndFrom(ctx, first)
		if claim, found := f.KeptClaim(ctx, network); found {
			last = claim
		}
		switch {
		case err != nil:
			return err
		case last.Kind != bucket.KindClaim:
			if err := c.claimAt(ctx, f, next, last, network, successor); !errors.Is(err, bucket.ErrTaken) {
				return err
			}
			first = next
		case last.Successor == successor:
			c.keepClaim(ctx, f, last)
			return nil
		case c.options.At.IsZero():
			return errClaimed(last)
		case f.Prefix == "":
			return errClaimed(last).WithHint("to replace that network too, remove the network's ID from the address")
		default:
			f, network = bucket.FolderOf(c.Store, last.Successor), last.Successor
			if first, _, err = f.End(ctx); err != nil {
				return err
			}
		}
	}
	return messages.Errorf(messages.Exhausted, "promote the standby", "", "cannot claim the log of network %s in %d attempts", network, maxClaims).WithHint("stop that network, and try again")
}

// claimAt writes a claim after a log's last object, and warns if the network may not find it.
func (c *bucketCopy) claimAt(ctx context.Context, f bucket.Folder, number uint64, last bucket.Header, network, successor string) error {
	stop, err := f.Stopped(ctx, last.Time)
	if err != nil {
		return err
	}
	if stop.Moved && c.options.At.IsZero() {
		return messages.Errorf(messages.Conflict, "promote the standby", "", "%s, so this one lacks the later changes", stop.Ending()).
			WithHint("use the new address; if it is lost, add --at %s", bucket.Format(c.Position))
	}
	claim := bucket.Header{Kind: bucket.KindClaim, Network: network, Former: last.Former, Generation: last.Generation, Time: c.options.now().UnixMicro(), Base: last.Base, Successor: successor}
	if network == c.Header.Network {
		claim.Former = c.Header.Former
	}
	if err := f.Mark(ctx, number, claim); err != nil {
		return err
	}
	c.keepClaim(ctx, f, claim)
	if network != c.Header.Network {
		c.warnf("this replaces network %s, which an earlier promotion created", network)
	}
	if stop.Kind != "" || number == 1 {
		c.warnf("network %s does not back itself up to this address and may not pause itself, so make sure that it stays stopped", network)
	}
	return nil
}

func (c *bucketCopy) keepClaim(ctx context.Context, f bucket.Folder, claim bucket.Header) {
	if err := f.KeepClaim(ctx, claim); err != nil {
		c.warnf("%v; keep the folder of network %s for as long as its nodes could start again", err, claim.Network)
	}
}
