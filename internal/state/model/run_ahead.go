package model

import (
	"slices"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/messages"
)

const runAheadField = "socket.run_ahead"

// knowsRunAhead reports whether all replicas know the setting. Until then it is stored but ignored.
func knowsRunAhead(view kv.View) bool { return FeatureLevel(view) >= messages.LevelRunAhead }

// checkRunAheadUpdate rejects an update of a field that older replicas do not know, as they do.
func checkRunAheadUpdate(view kv.View, op, subject string, fields []string) *messages.Error {
	if level := FeatureLevel(view); level < messages.LevelRunAhead && slices.Contains(fields, runAheadField) {
		return messages.Errorf(LowLevelKind(level), op, subject, "upgrade required: the network is at feature level %d, but --run-ahead needs level %d", level, messages.LevelRunAhead).
			WithHint("flowcli upgrade check lists the nodes that need an upgrade")
	}
	return nil
}

// adoptRunAhead gives sockets the setting that their code declares, because deployments below
// LevelRunAhead could not change it. The caller configures the sockets.
func (c *change) adoptRunAhead() {
	for _, processor := range all(c, messages.Kind_KIND_PROCESSOR) {
		declared := declaredSockets(c, processor.Id)
		for _, o := range referring(c, reference{messages.Kind_KIND_PROCESSOR, processor.Id}, messages.Kind_KIND_SOCKET) {
			if spec, ok := declared[o.Name]; ok && spec.GetRunAhead() != o.GetSocket().RunAhead {
				o.GetSocket().RunAhead = spec.GetRunAhead()
				c.save(o)
			}
		}
	}
}
