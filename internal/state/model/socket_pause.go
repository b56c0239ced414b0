package model

import (
	"slices"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/messages"
)

const callsPausedField = "socket.calls_paused"

// KnowsRepair returns an error while the network is below the level that a repair operation needs.
func KnowsRepair(level, needed uint32, op, subject string) *messages.Error {
	if level < needed {
		return messages.Errorf(LowLevelKind(level), op, subject, "upgrade required: the network is at feature level %d, but this operation needs level %d", level, needed).
			WithHint("flowcli upgrade check lists the nodes that need an upgrade")
	}
	return nil
}

// checkPauseUpdate rejects a pause while older replicas would reject it.
func checkPauseUpdate(view kv.View, op, subject string, fields []string) *messages.Error {
	if slices.Contains(fields, callsPausedField) {
		return KnowsRepair(FeatureLevel(view), messages.LevelSocketPause, op, subject)
	}
	return nil
}
