package raftstore

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/elasticcode/flow/messages"
)

// pacedReplica applies one entry in each interval.
type pacedReplica struct {
	began    time.Time
	interval time.Duration
}

func (r pacedReplica) Applied() uint64 { return uint64(time.Since(r.began) / r.interval) }

func (r pacedReplica) WaitApplied(ctx context.Context, index uint64) error {
	select {
	case <-time.After(time.Until(r.began.Add(time.Duration(index) * r.interval))):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

func TestOnlyAReplicaWithoutProgressFailsARequest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		expect := func(what string, s *stall, r pacedReplica, index uint64, want error, duration time.Duration) {
			began := time.Now()
			if err := s.await(t.Context(), r, "meta", index); !errors.Is(err, want) || time.Since(began) != duration {
				t.Errorf("%s: got %v after %v", what, err, time.Since(began))
			}
		}
		expect("a slow replica", new(stall), pacedReplica{time.Now(), 7 * time.Second}, 9, nil, 63*time.Second)

		s, stalled := new(stall), pacedReplica{time.Now(), time.Hour}
		expect("the first request", s, stalled, 1, messages.Unavailable, stallLimit)
		expect("the next request", s, stalled, 1, messages.Unavailable, stalledWait)
		expect("an applied index", s, stalled, 0, nil, 0)
		time.Sleep(time.Hour)
		expect("a later stall", s, stalled, 2, messages.Unavailable, stallLimit)
	})
}
