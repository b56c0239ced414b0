package scoped

import (
	"context"
	"encoding/json"
	"errors"
	"time"

	"google.golang.org/protobuf/encoding/protojson"

	"github.com/elasticcode/flow/internal/api/guard"
	"github.com/elasticcode/flow/internal/api/live"
	"github.com/elasticcode/flow/messages"
)

// After each read, a query of metrics rests for ten times as long as the read took, within these limits.
const (
	minMetricsRest = time.Second
	maxMetricsRest = 10 * time.Second
)

// status is what an end user may know of a call.
type status struct {
	State    string          `json:"state"`
	Progress json.RawMessage `json:"progress,omitempty"`
	Result   json.RawMessage `json:"result,omitempty"`
	Error    string          `json:"error,omitempty"` // the type
}

// followStatus follows the status of the holder's call. Its last value has the outcome.
func (s *Service) followStatus(ctx context.Context, holder *guard.Holder, notify func()) *live.Subscription {
	id := holder.Call
	return s.backend.Hub.Follow(ctx, "call "+holder.Credential()+id, func(ctx context.Context) (string, bool, time.Duration, error) {
		call, err := s.backend.GetCall.call(ctx, &messages.GetCallRequest{Id: id, Progress: true})
		if err != nil {
			return "", false, progressInterval, err
		}
		current := status{State: call.State, Progress: json.RawMessage(progressJSON(call.Progress))}
		if call.Finished == 0 {
			return toJSON(current), false, progressInterval, nil
		}
		if call, err = s.backend.Result.call(ctx, &messages.ResultRequest{Id: id}); err != nil {
			return "", false, progressInterval, err
		}
		text, ok := outcome(call)
		if current.State, current.Error = call.State, call.Error.GetType(); len(text) > messages.MaxLiveResult {
			return "", true, progressInterval, live.ErrTooLarge
		} else if ok {
			current.Result = json.RawMessage(text)
		}
		return toJSON(current), true, progressInterval, nil
	}, notify)
}

// followMetrics follows the result of the holder's query, with the permissions of the token's creator.
func (s *Service) followMetrics(ctx context.Context, holder *guard.Holder, notify func()) *live.Subscription {
	return s.backend.Hub.Follow(ctx, "metrics "+holder.Credential()+string(holder.Metrics), func(ctx context.Context) (string, bool, time.Duration, error) {
		began := time.Now()
		report, err := s.backend.Metrics.call(ctx, holder.MetricsQuery())
		rest := min(max(10*time.Since(began), minMetricsRest), maxMetricsRest)
		if errors.Is(err, messages.Invalid) {
			return "", true, rest, errors.Join(errQuery, err)
		} else if err != nil {
			return "", false, rest, err
		}
		text, err := protojson.Marshal(report)
		return string(text), false, rest, err
	}, notify)
}
