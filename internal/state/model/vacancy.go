package model

import (
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model/external"
	"github.com/elasticcode/flow/internal/state/model/placement"
	"github.com/elasticcode/flow/internal/state/model/pools"
	"github.com/elasticcode/flow/internal/state/model/servers"
	"github.com/elasticcode/flow/messages"
)

// VacancyOf reports whether no running node can take a processor's calls. queue selects a Celery queue
// of an external processor.
func VacancyOf(view kv.View, processor *messages.Object, queue string) (v external.Vacancy, vacant bool) {
	if p := processor.GetProcessor(); p == nil || p.RunsExternally() {
		return external.VacancyOf(view, processor, queue)
	}
	lack, nodes := pools.BestNodes(view, processor)
	if lack != placement.Fits {
		return v, true
	}
	var last *messages.Object
	drained := false
	for _, node := range nodes {
		if pools.TakesWork(node) {
			return v, false
		}
		if drained = drained || node.Status == Up; node.Status == Down && node.GetNode().DownSince >= v.Since {
			last, v.Since = node, node.GetNode().DownSince
		}
	}
	if last != nil && last.Enabled && last.Message != servers.ReasonLeaving && !drained {
		v.LostNode = last.Name
	}
	return v, true
}
