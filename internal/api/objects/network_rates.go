package objects

import (
	"context"
	"slices"
	"sync"
	"time"

	"connectrpc.com/connect"

	"github.com/elasticcode/flow/internal/api/rpc"
	"github.com/elasticcode/flow/messages"
)

// A rate is the mean since an earlier reading of at least and at most this age. Readings are
// kept no closer than the least, which bounds how many there are.
const (
	shortestMean = 900 * time.Millisecond // whoever asks each second is sometimes early
	longestMean  = 10 * time.Second
)

// GetRates reads counters that the partitions keep anyway, so calls pay nothing for it. They are
// part of the replicated state: a new leader goes on counting where the old one stopped.
func (o *Service) GetRates(ctx context.Context, _ *connect.Request[messages.GetRatesRequest]) (*connect.Response[messages.NetworkRates], error) {
	const op, subject = "get", "rates"
	bounded, cancel := context.WithTimeout(ctx, rpc.Patience)
	defer cancel()
	groups, err := o.reads.Partitions(bounded)
	if err != nil {
		return nil, rpc.Annotate(ctx, err, op, subject)
	}
	rates, accepted, known := &messages.NetworkRates{}, int64(0), true
	for _, group := range groups {
		response, err := o.cluster.Query(bounded, &messages.QueryRequest{Group: uint32(group), Query: &messages.QueryRequest_Stats{Stats: &messages.StatsQuery{}}})
		if err != nil {
			return nil, rpc.Annotate(ctx, err, op, subject)
		}
		stats := response.GetStats()
		rates.Queued += stats.GetQueued()
		rates.Running += stats.GetRunning()
		rates.QueuedBytes += stats.GetHeldBytes()
		accepted += int64(stats.GetAccepted())
		known = known && int64(stats.GetAccepted()) >= stats.GetTotal() // a node of an earlier release says 0
	}
	if known {
		rates.Accepted, rates.Ended = o.earlier.compare(reading{at: time.Now(), accepted: accepted, ended: accepted - rates.Queued - rates.Running})
	}
	return connect.NewResponse(rates), nil
}

// reading is how many calls the network had accepted and ended at a time, since it was made.
type reading struct {
	at              time.Time
	accepted, ended int64
}

// readings are the recent ones that this node took for anybody.
type readings struct {
	mu   sync.Mutex
	kept []reading // the oldest first
}

// compare keeps a reading, and gives calls a second since the oldest one; nil: none is old enough.
func (r *readings) compare(now reading) (accepted, ended *float64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.kept = slices.DeleteFunc(r.kept, func(then reading) bool { return now.at.Sub(then.at) > longestMean })
	if len(r.kept) == 0 || now.at.Sub(r.kept[len(r.kept)-1].at) >= shortestMean {
		r.kept = append(r.kept, now)
	}
	then := r.kept[0]
	passed := now.at.Sub(then.at)
	if passed < shortestMean {
		return nil, nil
	}
	perSecond := func(calls int64) *float64 {
		rate := float64(max(calls, 0)) / passed.Seconds() // a replica that lags may have answered
		return &rate
	}
	return perSecond(now.accepted - then.accepted), perSecond(now.ended - then.ended)
}
