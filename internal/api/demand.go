package api

import (
	"net/http"

	"connectrpc.com/connect"

	"github.com/elasticcode/flow/internal/api/guard"
	"github.com/elasticcode/flow/internal/api/metrics"
	"github.com/elasticcode/flow/internal/api/rpc"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/messagesconnect"
)

// demandPath is followed by the name of a scheduler.
const demandPath = "/flow.v1/demand/"

// serveDemand serves a scheduler's or a processor's demand as a flat JSON object. An autoscaler treats
// a missing key as an error, so gpu and each resource named in the query are always present.
func serveDemand(g *guard.Guard, stored *metrics.Service, mapper *rpc.ErrorMapper) http.HandlerFunc {
	const procedure = messagesconnect.MetricsGetDemandProcedure
	writer := connect.NewErrorWriter()
	return func(w http.ResponseWriter, r *http.Request) {
		var amounts map[string]float64
		err := g.Allow(r.Context(), procedure, &messages.GetDemandRequest{})
		switch name, queue := r.URL.Query().Get("processor"), r.URL.Query().Get("queue"); {
		case err != nil:
		case name != "":
			amounts, err = stored.ProcessorDemand(r.Context(), name, queue)
		case queue != "":
			err = messages.Errorf(messages.Invalid, "get demand of", "queue "+queue, "the parameter queue requires the parameter processor")
		default:
			amounts, err = stored.SchedulerDemand(r.Context(), r.PathValue("scheduler"))
		}
		if err != nil {
			_ = writer.Write(w, r, mapper.Wire(r.Context(), procedure, g.Redact(r.Context(), err))) // the client has gone
			return
		}
		for _, name := range append(r.URL.Query()["resource"], "gpu") {
			if _, known := amounts[name]; !known {
				amounts[name] = 0
			}
		}
		w.Header().Set("Cache-Control", "no-store")
		writeJSON(w, http.StatusOK, amounts)
	}
}
