package model

import (
	"slices"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/messages"
)

// IsPaused reports whether the network is paused, so that it assigns no slots and fires no
// schedules.
func IsPaused(view kv.View) bool { return networkSettings(view).GetPaused() }

// checkNetwork validates a change to the network. All nodes must reject fields of a later level, or
// their states would diverge.
func (c *change) checkNetwork(op string, o *messages.Object, m *messages.Update) *messages.Error {
	if refusal := c.checkAccess(op, o, m); refusal != nil {
		return refusal
	}
	if slices.Contains(m.Fields, "network.requested_partitions") {
		if refusal := c.checkPartitionCount(op, o); refusal != nil {
			return refusal
		}
	}
	if refusal := c.checkOIDC(op, o, m); refusal != nil {
		return refusal
	}
	if SetsBlobStore(m.Fields) {
		if refusal := CheckBlobStore(c, op, o.Name, o.GetNetwork()); refusal != nil {
			return refusal
		}
	}
	if refusal := c.checkBackupUpdate(op, o, m.Fields); refusal != nil {
		return refusal
	}
	later := slices.Contains(m.Fields, "network.paused") || slices.Contains(m.Fields, "network.backup_at")
	if level := FeatureLevel(c); later && level < messages.LevelPause {
		return messages.Errorf(LowLevelKind(level), op, o.Name, "upgrade required: the network is at feature level %d, but this operation needs level %d", level, messages.LevelPause).
			WithHint("upgrade all nodes to this version; flowcli network shows which are older")
	}
	return within(op, o.Name, append(amountsKept(o.GetNetwork()), amount{"backup_at", o.GetNetwork().GetBackupAt(), 1 << 53},
		amount{"keep_bytes", networkKeepBytes(c, o.GetNetwork()), maxAmount}))
}
