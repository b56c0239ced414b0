package main

import (
	"bytes"
	"context"
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/sim/standin"
	"github.com/elasticcode/flow/sim/twin"
)

const (
	healthyOrders, damagedOrders = 2, 6 // of one bad release

	// maxInterruption is the longest that an operator waits before interrupting a repair.
	maxInterruption = 100 * time.Millisecond
)

// A shop submits orders, and repairs them after a bad release.
type shop struct {
	*client.Client
	orders []*messages.RunRequest
}

// repairOrders deploys one bad release after another. Several operators repair each concurrently.
func (l load) repairOrders(ctx context.Context) {
	c := l.connect()
	defer c.Close()
	rng := rand.New(rand.NewPCG(rand.Uint64(), rand.Uint64()))
	for n := 1; time.Now().Before(l.until); n++ {
		s := &shop{Client: c}
		for i := range healthyOrders + damagedOrders {
			if i == healthyOrders {
				s.settle(ctx)
				s.deploy(ctx, standin.BadRelease)
			}
			key := fmt.Sprintf("order-%d-%d", n, i)
			data := "[" + string(bytes.Join(standin.NewOrder(rng, key).Positional, []byte(","))) + "]"
			s.orders = append(s.orders, &messages.RunRequest{Socket: standin.Order, Id: key, Data: &data})
		}
		first := s.settle(ctx)
		for again := true; again && ctx.Err() == nil; {
			s.deploy(ctx, standin.Commit(n))
			again = s.repair(ctx, s.settle(ctx), l.flow.Repairers)
		}
		s.pay(ctx, first)
	}
}

// persist repeats a request until it reports success, or the run ends.
func persist(ctx context.Context, try func(context.Context) bool) {
	for ctx.Err() == nil {
		limited, cancel := context.WithTimeout(ctx, steerTimeout)
		done := try(limited)
		if cancel(); done {
			return
		}
		pause(ctx)
	}
}

func (s *shop) deploy(ctx context.Context, commit string) {
	persist(ctx, func(ctx context.Context) bool {
		_, err := s.Update(ctx, &messages.UpdateRequest{Kind: messages.Kind_KIND_PROCESSOR, Name: standin.Processors[0], Fields: []string{"processor.commit"},
			Object: &messages.Object{Spec: &messages.Object_Processor{Processor: &messages.Processor{Commit: commit}}}})
		return err == nil
	})
	persist(ctx, func(ctx context.Context) bool {
		r, _ := s.Get(ctx, messages.Kind_KIND_PROCESSOR, standin.Processors[0]) // an error has no commit
		p := r.GetObject().GetProcessor()
		return p.GetResolvedCommit() == commit && p.GetServing() == nil
	})
}

// settle submits the orders again, and waits until each awaits its payment or has ended. It returns the
// calls that their keys lead to.
func (s *shop) settle(ctx context.Context) []string {
	ids := make([]string, len(s.orders))
	var waiting sync.WaitGroup
	for i, order := range s.orders {
		waiting.Go(func() {
			persist(ctx, func(ctx context.Context) bool {
				sent, err := s.Submit(ctx, order)
				if err != nil {
					return false
				}
				ids[i] = sent.GetId()
				call, _ := s.GetCall(ctx, ids[i], false) // an error is neither
				return call.GetFinished() != 0 || len(call.GetAwaits()) > 0
			})
		})
	}
	waiting.Wait()
	return ids
}

// repair lets each operator start a repair, interrupt it, and repeat it. It reports whether a call may
// still need one.
func (s *shop) repair(ctx context.Context, ids []string, operators int) bool {
	var again atomic.Bool
	var working sync.WaitGroup
	for range operators {
		working.Go(func() {
			for _, limit := range []time.Duration{rand.N(maxInterruption), steerTimeout} {
				limited, cancel := context.WithTimeout(ctx, limit)
				results, err := s.RepairCalls(limited, &messages.RepairCallsRequest{Ids: ids, Step: standin.Price, Code: standin.BadRelease, From: standin.Reserve})
				cancel()
				twin.Note("repaired " + outcome("", err))
				if err != nil && limit == steerTimeout {
					again.Store(true)
				}
				for _, result := range results {
					if result.Outcome != messages.CallRepair_CALL_REPAIR_UNAFFECTED {
						again.Store(true)
					}
				}
			}
		})
	}
	working.Wait()
	return again.Load()
}

// pay answers each order under its first ID, and notes where its key leads in the end.
func (s *shop) pay(ctx context.Context, first []string) {
	for _, id := range first {
		persist(ctx, func(ctx context.Context) bool {
			_, err := s.Answer(ctx, &messages.AnswerRequest{Id: id, Event: standin.Paid, AnswerId: "payment"})
			return err == nil
		})
	}
	for i, id := range s.settle(ctx) {
		persist(ctx, func(ctx context.Context) bool {
			call, _ := s.Result(ctx, id, steerTimeout) // an error has no end
			return call.GetFinished() != 0
		})
		twin.Note(fmt.Sprintf("order %s %s", s.orders[i].Id, id))
	}
}
