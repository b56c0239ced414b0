package metrics

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/elasticcode/flow/internal/api/rpc"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/internal/state/partition/state/metric"
	"github.com/elasticcode/flow/messages"
)

// The thresholds of warnings.
const (
	failedAttempts = 3
	blockedWait    = 5 * metric.Minute
)

// warningGate is the kind of warning for a gate that has stalled.
const warningGate = "gate"

// warningOrder lists the kinds of warnings in the order of a report.
var warningOrder = []string{messages.WarningNodeLoss, warningRejecting, messages.WarningNoMethod, messages.WarningNoVersion, warningGate, messages.WarningBlocked, messages.WarningRetrying,
	messages.WarningStalled, messages.WarningPaused, messages.WarningSubscription, messages.WarningExpected, messages.WarningSnoozing}

func compareWarnings(a, b *messages.SocketWarning) int {
	return cmp.Or(slices.Index(warningOrder, a.Kind)-slices.Index(warningOrder, b.Kind), cmp.Compare(a.Socket, b.Socket))
}

// warningsOf returns the problems of a socket's unfinished calls, which its state does not show.
func warningsOf(socket *messages.Object, a *messages.SocketActivity) (all []*messages.SocketWarning) {
	add := func(kind, format string, args ...any) {
		all = append(all, &messages.SocketWarning{Socket: socket.Name, Kind: kind, Reason: fmt.Sprintf(format, args...)})
	}
	if a.BlockedWait >= blockedWait {
		what := "a call"
		if socket.GetSocket().GetKind().Method() {
			what = "an actor's next call"
		}
		add(messages.WarningBlocked, "%s has waited for %s behind a retry", what, waitText(a.BlockedWait))
	}
	if a.Retrying > 0 && a.FailedAttempts >= failedAttempts {
		add(messages.WarningRetrying, "%d attempts in a row have failed, and %s will be retried", a.FailedAttempts, rpc.Count(a.Retrying, "call"))
	}
	if len(a.StrandedCall) > 0 {
		id := messages.CallIDFrom(a.StrandedCall).String()
		add(messages.WarningNoVersion, "call %s blocks its actor, because the current code lacks this method and no node runs %s", id, cmp.Or(a.StrandedVersion, "a version that has it"))
		all[len(all)-1].Call = id
	}
	if a.GateStall != "" {
		add(warningGate, "its gate has stalled, because %s", a.GateStall)
		all[len(all)-1].Call = messages.CallIDFrom(a.GateStallCall).String()
	}
	if a.MethodMissing {
		add(messages.WarningNoMethod, "%s cannot run, because the current code lacks this method", rpc.Count(a.Stalled, "stalled call"))
	} else if a.Stalled > 0 {
		add(messages.WarningStalled, "%s cannot continue", rpc.Count(a.Stalled, "stalled call"))
	}
	if socket.GetSocket().GetCallsPaused() && a.Queued > 0 {
		add(messages.WarningPaused, "paused with %s", rpc.Count(a.Queued, "queued call"))
	}
	if socket.GetSocket().GetExpected() && a.Queued > 0 {
		add(messages.WarningExpected, "%s waiting for a version that declares this socket", rpc.Count(a.Queued, "call"))
	}
	if a.Snoozes > 0 {
		id := messages.CallIDFrom(a.SnoozingCall).String()
		add(messages.WarningSnoozing, "call %s has snoozed %d times", id, a.Snoozes)
		all[len(all)-1].Call = id
	}
	if a.Losses > 0 {
		id := messages.CallIDFrom(a.LostCall).String()
		add(messages.WarningNodeLoss, "call %s has lost its node %d times, and may be the cause", id, a.Losses)
		all[len(all)-1].Call = id
	}
	return all
}

// ExportWarnings returns a collector for the warnings about retries. Sockets that the caller may not
// see are counted without a name, so that the alert fires with any token.
func (s *Service) ExportWarnings(ctx context.Context, problems []*messages.SocketActivity) (prometheus.Collector, error) {
	gauge := prometheus.NewGaugeVec(prometheus.GaugeOpts{Name: "flow_retry_warnings",
		Help: "Sockets whose attempts keep failing, or whose calls wait behind a retry. Reported by the partition's leader."}, []string{"socket", "kind"})
	kinds := []string{messages.WarningRetrying, messages.WarningBlocked}
	for _, kind := range kinds {
		gauge.WithLabelValues("", kind)
	}
	if len(problems) == 0 {
		return gauge, nil
	}
	sight, err := s.guard.Sight(ctx)
	if err != nil {
		return nil, err
	}
	return gauge, s.reads.View(ctx, func(view kv.View, _ uint64) error {
		for i, a := range problems {
			socket, ok := model.Get(view, messages.Kind_KIND_SOCKET, a.Socket)
			if !ok {
				continue
			}
			for _, w := range warningsOf(socket, a) {
				if i >= messages.MaxMetricSockets || sight != nil && !slices.Contains(sight.Sockets, a.Socket) {
					w.Socket = ""
				}
				if slices.Contains(kinds, w.Kind) {
					gauge.WithLabelValues(w.Socket, w.Kind).Inc()
				}
			}
		}
		return nil
	})
}
