package controller

import (
	"context"
	"time"

	"github.com/elasticcode/flow/cluster/gossip"
	"github.com/elasticcode/flow/internal/node/config"
	"github.com/elasticcode/flow/internal/node/membership"
	"github.com/elasticcode/flow/internal/node/replica"
	"github.com/elasticcode/flow/internal/state/model"
)

// refusalGrace is how long a node that was refused may take to find its own.
const refusalGrace = 3 * time.Second

// RefusalWatcher stops a node that tries to join the wrong network.
type RefusalWatcher struct {
	Self   *membership.Self
	Config config.Config
	Model  *replica.Model
	Gossip *gossip.Membership
	Fail   func(error) // stops the node
}

// Run ends a node that was told to join a network and cannot, since it
// belongs to another one. Where others of its own live, a wrong address among
// those to join is no reason to stop.
func (w *RefusalWatcher) Run(ctx context.Context) {
	select {
	case <-time.After(refusalGrace):
	case <-ctx.Done():
		return
	}
	for _, m := range w.Gossip.Members() {
		if m.Alive && m.Info.GetId() != string(w.Self.Node) {
			return
		}
	}
	// The servers that a recovery has replaced must stop, not this one.
	if replaced, _ := replica.Read(w.Model, model.RecoveredFrom); len(w.Gossip.Foreign(replaced, time.Minute)) > 0 {
		return
	}
	if err := w.Gossip.Refusal(); err != nil && len(w.Config.Join) > 0 {
		w.Fail(err)
	}
}
