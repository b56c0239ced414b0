package topics

import (
	"fmt"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model/store"
	"github.com/elasticcode/flow/messages"
)

// Check checks that the records belong to processors, and that topics were sent the current subscriptions.
func Check(view kv.View) error {
	for _, prefix := range []string{bindingsPrefix, deployersPrefix} {
		for _, id := range store.KeysBelow(view, []byte(prefix)) {
			if o := store.Load(view, messages.Kind_KIND_PROCESSOR, id); o == nil || o.Status == store.Deleting {
				return fmt.Errorf("the record %s%s belongs to a processor that does not exist", prefix, id)
			}
		}
	}
	for _, socket := range store.All(view, messages.Kind_KIND_SOCKET) {
		s := socket.GetSocket()
		if socket.Status == store.Deleting || len(s.Subscriptions) == 0 {
			continue
		}
		for _, subscription := range s.Subscriptions {
			if Named(view, subscription.Topic) == nil {
				return fmt.Errorf("socket %s subscribes to topic %s, which does not exist", socket.Name, subscription.Topic)
			}
		}
		if _, isBound := view.Get(bindingsKey(s.Processor)); !isBound {
			return fmt.Errorf("socket %s has subscriptions, but its processor has no bindings", socket.Name)
		}
	}
	for _, id := range store.KeysBelow(view, []byte(bindingsPrefix)) {
		if err := checkBindings(view, id); err != nil {
			return fmt.Errorf("the bindings of processor %s: %w", id, err)
		}
	}
	return nil
}

func checkBindings(view kv.View, processor string) error {
	r := stored(view, processor)
	if r.Deploying || r.Holds != (len(r.Awaited) > 0) {
		return fmt.Errorf("a deployment cannot continue from {%v}", r)
	}
	if r.Holds {
		return nil
	}
	wanted := wantedBindings(view, processor)
	if len(wanted) != len(r.Topics) {
		return fmt.Errorf("%d topics have some, but its sockets subscribe to %d", len(r.Topics), len(wanted))
	}
	for _, b := range r.Topics {
		if change := difference(b.Queue, b.Bound, wanted[b.Queue]); len(change.Bound)+len(change.Unbound) > 0 {
			return fmt.Errorf("the change {%v} was not sent", change)
		}
	}
	return nil
}
