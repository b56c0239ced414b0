package live

import (
	"context"
	"errors"
	"time"

	"github.com/elasticcode/flow/internal/shardquery"
	"github.com/elasticcode/flow/internal/state/shard"
	"github.com/elasticcode/flow/messages"
)

const maxClockSkew = time.Minute

// ErrErased ends the subscriptions of an actor that was erased.
var ErrErased = messages.Errorf(messages.NotFound, op, "", "the actor was erased")

// wasErased reports whether the actor was erased since the last check. The time of an erasure can belong to another
// actor, so this one must also have lost its state or its visits.
//
// That time stays in the partition that has erased the actor. So wasErased also asks each one that the actor has left.
func (a *actor) wasErased(ctx context.Context, class shardquery.Class, found *messages.ActorVersion) (bool, error) {
	var last *messages.ActorVersion
	var since int64
	var isLost bool
	a.hub.locked(func() {
		last, since = a.stored, a.checkedAt.Add(-maxClockSkew).UnixMicro()
		isLost = found.Tag == "" && len(found.Visits) == 0 || a.hasLostVisits(found.Visits)
	})
	if last == nil || !isLost {
		return false, nil
	}
	isNew := func(erased int64) bool { return erased != last.Erased && erased >= since }
	if isNew(found.Erased) {
		return true, nil
	}
	for stay := last.Stay; stay < found.Stay; stay++ {
		if stay >= shard.Version(class.Route) { // this node's model is behind
			return false, shard.Moving(a.Class, a.ID)
		}
		former := shard.ForActor(class.Route.Partitions[:class.Route.Widths[stay]], a.ID)
		response, err := a.hub.query(ctx, class.Address(former, false, a.versionQuery(true)))
		if err != nil && !errors.Is(err, messages.NotFound) { // a recovery may have emptied the partition
			return false, err
		}
		if isNew(response.GetActorVersion().GetErased()) {
			return true, nil
		}
	}
	return false, nil
}
