package retention

import (
	"github.com/elasticcode/flow/internal/fault/plant"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/dedup"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/messages"
)

// The key of a repaired call leads to its rerun, whose ID derives from the original's. Retention drops
// both records as usual, but remembers each ID for as long as the other record can exist.

// LatestRepair returns the ID that a call's key leads to. It is id itself unless a repair has rerun the
// call. The rerun's record may have been dropped.
func LatestRepair(view kv.View, id messages.CallID) messages.CallID {
	for !plant.On(plant.KeyIgnoresRepair) {
		next := id.Repaired()
		if _, stored := call.Find(view, next); !stored {
			if _, remembered := dedup.Find(view, next); !remembered {
				break
			}
		}
		id = next
	}
	return id
}

// repairTie says how a repair extends the time for which the ID of a dropped call is remembered.
type repairTie struct {
	original bool  // the ID stays until its rerun's ID is forgotten
	extra    int64 // for a rerun, the microseconds for which its original can outlive it
}

func tieOf(ctx *apply.Context, k *socket.Socket, rec *call.Record) (tie repairTie) {
	if !rec.Kind.Durable() || ctx.Partition.Level < messages.LevelBulkRepair {
		return tie
	}
	if rec.ID().IsRepair() {
		tie.extra = orElse(k.Config.GetRetention().GetDeadAge(), KeepDeadAge)
	}
	tie.original = rec.State == messages.CallState_FAILED && LatestRepair(ctx.Tx, rec.ID()) != rec.ID()
	return tie
}
