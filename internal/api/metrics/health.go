package metrics

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"connectrpc.com/connect"

	"github.com/elasticcode/flow/internal/api/rpc"
	"github.com/elasticcode/flow/internal/shardquery"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/internal/state/partition/state/metric"
	"github.com/elasticcode/flow/internal/state/shard"
	"github.com/elasticcode/flow/messages"
)

// The thresholds of health.
const (
	healthMinutes  = 15 // how far back calls are counted
	failingPercent = 5
	failingCalls   = 3
	fewCalls       = 20 // with fewer completed calls, a socket is failing if its latest call failed
	backlogWait    = metric.Minute
)

const (
	defaultHealthRows = 100
	maxHealthRows     = 10_000
)

// worstFirst lists the states in the order of a report.
var worstFirst = []string{messages.HealthFailing, messages.HealthBacklog, messages.HealthPaused, messages.HealthHealthy, messages.HealthIdle}

// judge returns a socket's state and the reason for it. paused is the reason why its calls are not
// being run, or empty. Calls that wait at a paused socket are not a backlog.
func judge(a *messages.SocketActivity, paused string) (state, reason string) {
	switch {
	case a.Failed >= failingCalls && a.Failed*100 >= a.Completed*failingPercent:
		percent := strings.TrimSuffix(strconv.FormatFloat(100*float64(a.Failed)/float64(a.Completed), 'f', 1, 64), ".0")
		return messages.HealthFailing, fmt.Sprintf("%s%% of calls failed in the last %d minutes", percent, healthMinutes)
	case a.LastFailed && a.Completed < fewCalls:
		return messages.HealthFailing, "the latest call failed"
	case paused != "":
		return messages.HealthPaused, paused
	case a.OldestWait > backlogWait:
		return messages.HealthBacklog, fmt.Sprintf("%d queued, the oldest for %s", a.Queued, waitText(a.OldestWait))
	case a.Completed+a.Queued+a.Running > 0:
		return messages.HealthHealthy, ""
	}
	return messages.HealthIdle, ""
}

func waitText(micros int64) string {
	switch {
	case micros < 2*metric.Hour:
		return fmt.Sprintf("%dm", micros/metric.Minute)
	case micros < 2*metric.Day:
		return fmt.Sprintf("%dh", micros/metric.Hour)
	}
	return fmt.Sprintf("%dd", micros/metric.Day)
}

// GetHealth returns the health of the named sockets, or of all that are not idle.
func (s *Service) GetHealth(ctx context.Context, request *connect.Request[messages.GetHealthRequest]) (*connect.Response[messages.HealthReport], error) {
	const op = "get health"
	m := request.Msg
	rows, err := rpc.Rows(op, "", m.Rows, defaultHealthRows, maxHealthRows)
	if err != nil {
		return nil, err
	}
	bounded, cancel := context.WithTimeout(ctx, rpc.Patience)
	defer cancel()
	all, warnings, unserved, err := s.health(bounded, op, m.Sockets)
	if err != nil {
		return nil, rpc.Annotate(ctx, err, op, "")
	}
	report := &messages.HealthReport{Sockets: all, Warnings: warnings[:min(rows, len(warnings))], TotalWarnings: int32(len(warnings)),
		Unserved: unserved[:min(rows, len(unserved))]}
	for _, h := range all {
		switch h.State {
		case messages.HealthFailing:
			report.Failing++
		case messages.HealthBacklog:
			report.Backlog++
		}
	}
	if len(m.Sockets) == 0 {
		all = slices.DeleteFunc(all, func(h *messages.SocketHealth) bool { return h.State == messages.HealthIdle })
		slices.SortFunc(all, func(a, b *messages.SocketHealth) int {
			return cmp.Or(slices.Index(worstFirst, a.State)-slices.Index(worstFirst, b.State), cmp.Compare(b.Completed, a.Completed), cmp.Compare(a.Socket, b.Socket))
		})
		report.Sockets = all[:min(rows, len(all))]
	}
	return connect.NewResponse(report), nil
}

func (s *Service) health(ctx context.Context, op string, names []string) (all []*messages.SocketHealth, warnings []*messages.SocketWarning, unserved []*messages.UnservedQueue, err error) {
	sc, err := s.scopeOf(ctx, op, names)
	if err != nil {
		return nil, nil, nil, err
	}
	r, activity := s.newReader(), map[string]*messages.SocketActivity{}
	since := metric.Floor(now(), metric.Minute) - (healthMinutes-1)*metric.Minute
	response, err := r.gather(ctx, sc, func(ids []string) *messages.QueryRequest {
		return &messages.QueryRequest{Query: &messages.QueryRequest_Activity{Activity: &messages.ActivityQuery{Sockets: ids, Since: since, Minutes: healthMinutes}}}
	})
	if err != nil {
		return nil, nil, nil, err
	}
	for _, a := range response.GetActivity() {
		activity[a.Socket] = a
		if err := r.checkLastFailed(ctx, a); err != nil {
			return nil, nil, nil, err
		}
	}
	if warnings, err = s.webhookWarnings(ctx, sc); err != nil {
		return nil, nil, nil, err
	}
	var subscribers []*messages.Object
	err = s.reads.View(ctx, func(view kv.View, _ uint64) error {
		paused, sockets, queues := pausedProcessors(view), sc.sockets, unservedQueues{}
		if sc.all {
			sockets = activeOrPaused(view, activity, paused)
		}
		for _, socket := range sockets {
			a := cmp.Or(activity[socket.Id], &messages.SocketActivity{})
			h := &messages.SocketHealth{Socket: socket.Name, Completed: a.Completed, Failed: a.Failed, Queued: a.Queued, Running: a.Running, OldestWait: a.OldestWait}
			why := paused[socket.GetSocket().Processor]
			if why == "" && socket.GetSocket().CallsPaused {
				why = "the socket is paused"
			}
			if why == "" && model.IsExpected(view, socket) {
				why = "no version declares the socket yet"
			}
			if why == "" {
				queues.add(view, socket, a)
			}
			h.State, h.Reason = judge(a, why)
			all, warnings = append(all, h), append(warnings, warningsOf(socket, a)...)
			if mayFallBehind(socket, a) {
				subscribers = append(subscribers, socket)
			}
		}
		unserved = queues.report(view, now())
		return nil
	})
	if err != nil {
		return nil, nil, nil, err
	}
	behind, err := r.subscriptionWarnings(ctx, subscribers, activity)
	warnings = append(warnings, behind...)
	slices.SortFunc(warnings, compareWarnings)
	return all, warnings, unserved, err
}

// checkLastFailed clears LastFailed if another shard has had a success since the failure.
func (r *reader) checkLastFailed(ctx context.Context, a *messages.SocketActivity) error {
	if !a.LastFailed || a.Completed >= fewCalls {
		return nil
	}
	var socket *messages.Object
	err := r.reads.View(ctx, func(view kv.View, _ uint64) error {
		socket, _ = model.Get(view, messages.Kind_KIND_SOCKET, a.Socket)
		return nil
	})
	if err != nil || !shard.IsSharded(socket.GetSocket()) {
		return err
	}
	newest, err := shardquery.FirstCalls(ctx, r.ask, socket, &messages.ListCallsRequest{States: []string{"finished", "failed", "expired"}})
	if len(newest) > 1 {
		latest := slices.MaxFunc(newest, func(a, b *messages.Call) int { return cmp.Compare(a.Finished, b.Finished) })
		a.LastFailed = latest.State != messages.CallState_FINISHED
	}
	return err
}

// pausedProcessors returns the IDs of the processors that have been told not to run calls, each
// with the reason.
func pausedProcessors(view kv.View) map[string]string {
	networks, _ := model.List(view, messages.Kind_KIND_NETWORK, model.Filter{}, "", 1)
	paused := map[string]string{}
	for _, p := range listAll(view, messages.Kind_KIND_PROCESSOR, model.Filter{}) {
		if status := p.RequestedStatus; status == model.Paused || status == model.Stopped {
			paused[p.Id] = "the processor is " + status
		} else if len(networks) > 0 && networks[0].GetNetwork().GetPaused() {
			paused[p.Id] = "the network is paused"
		}
	}
	return paused
}

// activeOrPaused returns the sockets that have activity or belong to a paused processor.
func activeOrPaused(view kv.View, activity map[string]*messages.SocketActivity, paused map[string]string) (sockets []*messages.Object) {
	for id := range activity {
		if socket, ok := model.Get(view, messages.Kind_KIND_SOCKET, id); ok && socket.Id == id && paused[socket.GetSocket().Processor] == "" {
			sockets = append(sockets, socket)
		}
	}
	for id := range paused {
		sockets = append(sockets, listAll(view, messages.Kind_KIND_SOCKET, model.Filter{Processor: id})...)
	}
	return sockets
}

func listAll(view kv.View, kind messages.Kind, filter model.Filter) (all []*messages.Object) {
	for after := ""; ; after = all[len(all)-1].Name {
		page, _ := model.List(view, kind, filter, after, messages.MaxPageRows)
		if all = append(all, page...); len(page) < messages.MaxPageRows {
			return all
		}
	}
}
