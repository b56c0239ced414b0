package controller

import (
	"context"
	"log/slog"
	"time"

	"github.com/elasticcode/flow/cluster"
	"github.com/elasticcode/flow/internal/node/replica"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/messages"
)

// expiryLook is how often queues are looked at although nothing has changed: by
// then another node may lead the meta group.
const expiryLook = 5 * time.Second

// expiryRest is how long queues are left alone after a look: changes of the model
// may come by the thousand a second.
const expiryRest = 200 * time.Millisecond

// QueueExpirer deletes expired queues.
type QueueExpirer struct {
	Model    *replica.Model
	Replicas *replica.Set
	Router   *cluster.Router
	Now      func() time.Time
	Log      *slog.Logger
}

// Run removes queues that have been unused for as long as they are to
// stay, where the meta group is led. It asks without force: one that is used
// again meanwhile stays.
func (e *QueueExpirer) Run(ctx context.Context) { runExpiry(ctx, e.Model, e.expireNext) }

// runExpiry calls expireNext after each change of the model, and after the time that it returns.
func runExpiry(ctx context.Context, m *replica.Model, expireNext func(context.Context) time.Duration) {
	for ctx.Err() == nil {
		changed := m.Changed()
		pause := time.NewTimer(expireNext(ctx))
		select {
		case <-changed:
		case <-pause.C:
		case <-ctx.Done():
		}
		pause.Stop()
		select {
		case <-time.After(expiryRest):
		case <-ctx.Done():
		}
	}
}

// expireNext removes a queue whose time is over, and gives when to look again.
func (e *QueueExpirer) expireNext(ctx context.Context) time.Duration {
	if !e.Replicas.LeadsMeta() {
		return expiryLook
	}
	now, next := e.Now().UnixMicro(), int64(0)
	id, err := replica.Read(e.Model, func(v kv.View) (id string) {
		id, next = model.ExpiredQueue(v, now)
		return id
	})
	switch {
	case err != nil || id == "" && next == 0:
		return expiryLook
	case id == "":
		return min(expiryLook, time.Duration(next-now)*time.Microsecond)
	}
	limited, cancel := context.WithTimeout(ctx, expiryLook)
	defer cancel()
	reply, _, err := e.Router.Propose(limited, messages.Meta, &messages.Delete{Kind: messages.Kind_KIND_QUEUE, Name: id})
	if err == nil {
		err = reply.GetError().Err()
	}
	if err != nil {
		e.Log.Warn("cannot remove an expired queue", "queue", id, "error", err)
	}
	return expiryLook
}
