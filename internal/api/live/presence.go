package live

import (
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/elasticcode/flow/messages"
)

const (
	presenceInterval = time.Second / 60
	presenceRate     = 1 << 20     // bytes a second that a visitor receives
	presenceRepeat   = time.Second // repairs lost messages
)

// presence is the part of an actor that concerns the presence of its visits.
type presence struct {
	remote  map[string]map[string][]byte // by server and visit
	servers []string                     // the others that have visits

	timer     *time.Timer // nil until the first flush is due
	dueAt     time.Time   // of the timer; zero if it is not set
	restUntil time.Time   // no flush starts before
	sentAt    time.Time   // when the other servers last got this one's values; zero if those have changed
}

// SetPresence replaces the visit's presence with valid JSON. null removes it.
func (v *Visit) SetPresence(value []byte) { v.hub.locked(func() { v.setPresence(value) }) }

func (v *Visit) setPresence(value []byte) {
	if v.presence = value; v.publisher != nil {
		v.actor.sentAt = time.Time{}
		v.actor.flushAt(time.Now())
	}
}

// ReceivePresence handles the values that another server has sent.
func (h *Hub) ReceivePresence(m *messages.Presence) {
	h.locked(func() {
		if a := h.actors[Actor{m.Processor, m.Class, m.ActorId}]; a != nil && len(a.visits) > 0 {
			if a.remote == nil {
				a.remote = map[string]map[string][]byte{}
			}
			a.remote[m.Server] = m.Values
			a.flushAt(time.Now())
		}
	})
}

// visitsChanged adapts the presence to the visits that the last check has found.
func (a *actor) visitsChanged() {
	if len(a.visits) == 0 {
		a.remote = nil
		return
	}
	var servers []string
	for _, v := range a.stored.GetVisits() {
		if v.Server != a.hub.server && !slices.Contains(servers, v.Server) {
			servers = append(servers, v.Server)
		}
	}
	if !slices.Equal(servers, a.servers) {
		maps.DeleteFunc(a.remote, func(server string, _ map[string][]byte) bool { return !slices.Contains(servers, server) })
		a.servers, a.sentAt = servers, time.Time{}
	}
	a.flushAt(time.Now())
}

// flushAt makes a flush due at the given time, or as soon after it as the rate allows.
func (a *actor) flushAt(at time.Time) {
	if at.Before(a.restUntil) {
		at = a.restUntil
	}
	if !a.dueAt.IsZero() && !at.Before(a.dueAt) || a.hub.ctx.Err() != nil {
		return
	}
	if a.dueAt = at; a.timer == nil {
		a.timer = time.AfterFunc(time.Until(at), a.flush)
	} else {
		a.timer.Reset(time.Until(at))
	}
}

// flush gives the visitors the current values, and sends this server's values to the others if that is due.
func (a *actor) flush() {
	var own *messages.Presence
	var servers []string
	a.hub.locked(func() {
		now, result := time.Now(), a.presenceResult()
		a.dueAt, a.restUntil = time.Time{}, now.Add(max(presenceInterval, time.Duration(len(result.Value))*time.Second/presenceRate))
		for _, v := range a.visits {
			if v.isStored {
				v.deliver(result)
			}
		}
		if own = a.ownPresence(); len(own.Values) == 0 || len(a.servers) == 0 {
			return
		}
		if now.Sub(a.sentAt) >= presenceRepeat {
			servers, a.sentAt = a.servers, now
		}
		a.flushAt(a.sentAt.Add(presenceRepeat))
	})
	for _, server := range servers {
		if node, _, _ := strings.Cut(server, "/"); a.hub.config.Send != nil {
			a.hub.config.Send(messages.NodeID(node), own)
		}
	}
}

func (a *actor) ownPresence() *messages.Presence {
	m := &messages.Presence{Server: a.hub.server, Processor: a.Processor, Class: a.Class, ActorId: a.ID, Values: map[string][]byte{}}
	for id, v := range a.visits {
		if v.presence != nil {
			m.Values[id] = v.presence
		}
	}
	return m
}

// presenceResult returns the values of the visits that the partition lists, as a JSON object.
func (a *actor) presenceResult() *Result {
	text := []byte{'{'}
	for _, v := range a.stored.GetVisits() {
		value := a.remote[v.Server][v.Id]
		if own := a.visits[v.Id]; own != nil {
			value = own.presence
		}
		if len(value) == 0 || string(value) == "null" {
			continue
		}
		if len(text) > 1 {
			text = append(text, ',')
		}
		text = append(append(strconv.AppendQuote(text, v.Id), ':'), value...)
	}
	return (&Result{Value: string(text) + "}"}).sealed()
}
