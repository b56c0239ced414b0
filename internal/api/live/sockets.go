package live

import (
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/elasticcode/flow/internal/conc/wake"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/messages"
)

// A method is what the model says about a socket. It is zero if there is no such method.
type method struct {
	processor, class string
	kind             messages.FunctionKind
	override         string
}

// A socket has the groups that run again when its method changes without a new commit.
type socket struct {
	method method
	groups map[*group]struct{}
}

func (h *Hub) readMethod(ctx context.Context, socketID string) (m method, err error) {
	err = h.config.Reads.View(ctx, func(view kv.View, _ uint64) error {
		o, _ := model.Get(view, messages.Kind_KIND_SOCKET, socketID)
		s := o.GetSocket()
		if !s.GetKind().Method() {
			return messages.Errorf(messages.NotFound, op, "socket "+socketID, "the method was removed")
		}
		task, _ := model.TaskOf(view, o)
		m = method{processor: s.Processor, kind: s.Kind, override: task.GetTask().GetCode()}
		m.class, _ = messages.SplitMethod(s.Function)
		return nil
	})
	return m, err
}

// followSocket restarts a group when its socket changes. The caller holds the lock.
func (h *Hub) followSocket(g *group, m method) {
	id := g.request.Socket
	if h.sockets[id] == nil {
		h.sockets[id] = &socket{method: m, groups: map[*group]struct{}{}}
	}
	h.sockets[id].groups[g] = struct{}{}
	if !h.followsModel {
		h.followsModel = true
		h.start(h.followModel)
	}
}

func (h *Hub) leaveSocket(g *group) {
	s := h.sockets[g.request.Socket]
	if delete(s.groups, g); len(s.groups) == 0 {
		delete(h.sockets, g.request.Socket)
	}
}

// followModel compares the sockets with the model after each of its changes, until there are none.
func (h *Hub) followModel() {
	for {
		changed := h.config.Reads.Changed()
		var ids []string
		h.locked(func() {
			ids = slices.Collect(maps.Keys(h.sockets))
			h.followsModel = len(ids) > 0
		})
		for _, id := range ids {
			if current, err := h.readMethod(h.ctx, id); err == nil || errors.Is(err, messages.NotFound) {
				h.locked(func() { h.sockets[id].update(current) })
			}
		}
		if len(ids) == 0 || !awaitSignal(h.ctx, changed, confirmEvery) || !wake.After(h.ctx, retryPause) {
			return
		}
	}
}

// update restarts the groups of a socket, which may be nil, if its method has changed.
func (s *socket) update(current method) {
	if s == nil || s.method == current {
		return
	}
	s.method = current
	for g := range s.groups {
		g.restart(false)
	}
}
