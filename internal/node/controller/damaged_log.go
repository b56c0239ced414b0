package controller

import (
	"context"
	"fmt"
	"time"

	"github.com/elasticcode/flow/internal/node/replica"
)

// dropStepTimeout limits each step of DropDamage that depends on other nodes.
const dropStepTimeout = 15 * time.Second

// DropDamage removes the applied entries from a replica's log, and with them any damage. It needs a quorum.
func (p *Purger) DropDamage(ctx context.Context, rep *replica.Replica) error {
	sealing, cancel := context.WithTimeout(ctx, dropStepTimeout)
	defer cancel()
	if err := untilCancelled(ctx, rep.SnapshotState); err != nil { // a restart then skips the damaged entries
		return fmt.Errorf("cannot take a snapshot of %s: %w", rep.ID().Name(), err)
	}
	through, err := rep.SealLog(sealing, func(ctx context.Context) (uint64, error) { return p.padLog(ctx, rep.ID()) })
	if err != nil {
		return fmt.Errorf("cannot append to the log of %s: %w", rep.ID().Name(), err)
	}
	waiting, cancel := context.WithTimeout(ctx, dropStepTimeout)
	defer cancel()
	p.awaitLiveMembers(waiting, rep, through)
	p.awaitBackupProgress(waiting)
	if err := untilCancelled(ctx, func() error { return rep.DropDamage(through) }); err != nil {
		return fmt.Errorf("cannot truncate the log of %s: %w", rep.ID().Name(), err)
	}
	return nil
}
