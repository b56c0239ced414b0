package cluster

import (
	"context"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/elasticcode/flow/internal/state/outbox"
	"github.com/elasticcode/flow/messages"
)

// wantCounts checks the number of proposals so far, and of messages in the outbox, once the courier is idle.
func (l *link) wantCounts(proposals, pending int) {
	l.t.Helper()
	synctest.Wait()
	l.mu.Lock()
	defer l.mu.Unlock()
	if left := len(slices.Collect(outbox.Pending(l.from))); l.proposals != proposals || left != pending {
		l.t.Errorf("%d proposals and %d messages in the outbox, want %d and %d", l.proposals, left, proposals, pending)
	}
}

func TestOneEntryAcknowledgesTheDeliveriesOfAnInterval(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLink(t)
		c := l.startCourier()
		const n = 10
		for round := range 2 {
			for i := range n {
				l.send(1, 1)
				c.Kick()
				l.wantCounts(round*(n+1)+i+1, i+1)
				<-time.After(ackDelay / n)
				synctest.Wait()
			}
			l.wantCounts((round+1)*(n+1), 0)
		}
	})
}

func TestAFullBatchIsAcknowledgedImmediately(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLink(t)
		c := l.startCourier()
		for range courierBatch {
			l.send(1, 1)
			c.Kick()
			synctest.Wait()
		}
		l.wantCounts(courierBatch+1, 0)
	})
}

func TestAFailedDeliveryDoesNotDelayAnAcknowledgement(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLink(t)
		l.fault, l.failAt = requestLost, 2
		l.send(1, 1)
		c := l.startCourier()
		l.wantCounts(1, 1)
		l.send(2, 1)
		c.Kick()
		l.wantCounts(3, 1)
		l.wantDelivered(1, 2)
	})
}

func TestTheNextLeaderAcknowledgesWhatTheLastOneDelivered(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLink(t)
		l.send(1, 1)
		leading, resign := context.WithCancel(t.Context())
		go NewCourier(sender, l, l, nil).Run(leading)
		synctest.Wait()
		resign()
		l.wantCounts(1, 1)
		l.startCourier()
		l.wantDelivered(1)
	})
}

func TestTheMetaGroupAcknowledgesImmediately(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLink(t)
		l.send(1, 1)
		var running sync.WaitGroup
		running.Go(func() { NewCourier(messages.Meta, l, l, nil).Run(t.Context()) })
		t.Cleanup(running.Wait)
		l.wantCounts(2, 0)
	})
}
