package objects

import (
	"context"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/elasticcode/flow/internal/kv"
	"github.com/elasticcode/flow/internal/model"
	"github.com/elasticcode/flow/messages"
)

// ratesPatience is how long a picture waits for a node that may have just died.
const ratesPatience = time.Second

// addRates adds up what each node counted while it led a partition. If one does not tell, rates stay
// absent: a sum without it would show busy sockets as idle.
func (o *Service) addRates(ctx context.Context, sockets []*messages.FlowSocket) {
	ctx, cancel := context.WithTimeout(ctx, ratesPatience)
	defer cancel()
	var nodes []*messages.Object
	err := o.reads.View(ctx, func(view kv.View, _ uint64) error {
		nodes = slices.DeleteFunc(listed(view, messages.Kind_KIND_NODE, model.Filter{}), func(node *messages.Object) bool { return node.Status != model.Up })
		return nil
	})
	if err != nil {
		return
	}
	told := make([]*messages.Rates, len(nodes))
	var asking sync.WaitGroup
	for i, node := range nodes {
		asking.Go(func() {
			// A node of an earlier release answers with minutes: Since leaves it none.
			h, _ := o.network.History(ctx, messages.NodeID(node.Id), &messages.HistoryQuery{Rates: true, Since: math.MaxInt64})
			told[i] = h.GetRates()
		})
	}
	asking.Wait()
	if slices.Contains(told, nil) {
		return
	}
	for _, s := range sockets {
		sum := 0.0
		for _, rates := range told {
			sum += rates.Sockets[s.Id]
		}
		s.Rate = &sum
	}
}
