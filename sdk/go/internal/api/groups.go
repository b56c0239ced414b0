package api

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"
)

// MaxGrouped limits the arguments of a call that can share a request, in bytes.
const MaxGrouped = 8 << 10

const (
	maxAlone   = 2 // requests in flight to one socket, beyond which calls form groups
	maxMembers = 128

	gatherTimeout = 5 * time.Millisecond // that a group waits for a request in flight
	storeTimeout  = time.Second          // that a node gets for a group
	groupPause    = 10 * time.Second     // without groups, after one has failed
)

// groups combines a socket's concurrent requests of Tasks/Submit, because a request costs more than storing
// a call. A group is one batch if possible, and otherwise makes one attempt with Tasks/Send. A member that it
// has not stored sends its own request with the same key, and so gets the usual retries and errors.
//
// Tasks/Run is not combined. Fetching its result later would need another permission, and a call that
// retention has not dropped yet.
type groups struct {
	mu          sync.Mutex
	inFlight    map[string]int    // requests by socket; a group counts as maxAlone, so that no call goes alone beside it
	open        map[string]*group // that calls can still join, by socket
	pausedUntil time.Time
}

type group struct {
	members []*member
	timer   *time.Timer
}

type member struct {
	Request
	ctx  context.Context
	left chan struct{} // is closed when the caller has stopped waiting
	done chan struct{} // is closed when the following fields are final

	id        string // is set if the call is stored
	err       error  // is set if the call must not be sent again
	uncertain bool   // the call may be stored although id is empty
}

// postGrouped is Post for a call that may share its request.
func (t *Transport) postGrouped(ctx context.Context, r Request, response CallResponse) error {
	if err := cmp.Or(ctx.Err(), t.Resolve()); err != nil {
		return err
	}
	g := &t.groups
	g.mu.Lock()
	if g.inFlight == nil {
		g.inFlight, g.open = map[string]int{}, map[string]*group{}
	}
	if g.inFlight[r.Socket] < maxAlone || time.Now().Before(g.pausedUntil) {
		g.inFlight[r.Socket]++
		g.mu.Unlock()
		defer t.release(r.Socket, 1)
		return t.postAlone(ctx, r, response)
	}
	g.mu.Unlock()
	m := &member{Request: r, ctx: ctx, left: make(chan struct{}), done: make(chan struct{})}
	t.join(r.Socket, m)
	select {
	case <-ctx.Done():
		close(m.left)
		return ctx.Err()
	case <-m.done:
		close(m.left)
	}
	if m.id != "" {
		response.Set(m.id, "", "")
		return nil
	}
	if m.err != nil {
		delete(r.Fields, "id") // no node has seen this key
		return cmp.Or(ctx.Err(), m.err)
	}
	r.HasNewKey = r.HasNewKey && !m.uncertain
	return t.postAlone(ctx, r, response)
}

func (t *Transport) join(socket string, m *member) {
	g := &t.groups
	g.mu.Lock()
	defer g.mu.Unlock()
	open := g.open[socket]
	if open == nil {
		open = new(group)
		g.open[socket], open.timer = open, time.AfterFunc(gatherTimeout, func() { t.runGroup(socket, open) })
	}
	if open.members = append(open.members, m); len(open.members) == maxMembers {
		g.start(socket)
	}
}

// start closes a socket's open group, and runs it without further delay. The caller holds mu.
func (g *groups) start(socket string) {
	if open := g.open[socket]; open != nil && open.timer.Stop() {
		open.timer.Reset(0)
	}
	delete(g.open, socket)
}

// release records that n requests have returned.
func (t *Transport) release(socket string, n int) {
	g := &t.groups
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.inFlight[socket] -= n; g.inFlight[socket] == 0 {
		delete(g.inFlight, socket)
	}
	if g.inFlight[socket] < maxAlone {
		g.start(socket)
	}
}

// runGroup outlives the contexts of its members, but only by an attempt with a short timeout.
func (t *Transport) runGroup(socket string, open *group) {
	g := &t.groups
	g.mu.Lock()
	if g.open[socket] == open {
		delete(g.open, socket)
	}
	g.inFlight[socket] += maxAlone
	g.mu.Unlock()
	members := slices.DeleteFunc(open.members, func(m *member) bool { return m.ctx.Err() != nil })
	if len(members) > 1 {
		t.store(members)
	}
	for _, m := range members {
		close(m.done)
	}
	for _, m := range members { // callers that send another call immediately can then join one group
		<-m.left
	}
	t.release(socket, maxAlone)
}

func (g *groups) pause() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.pausedUntil = time.Now().Add(groupPause)
}

// store sends the members' calls.
func (t *Transport) store(members []*member) {
	if batch, ok := batchOf(members); ok {
		var response batchResponse
		if err := t.postOnce(batch, &response); err == nil {
			response.assignIDs(members)
			return
		} else if !wasRefused(err) {
			t.groups.pause()
			t.resendBatch(batch, members)
			return
		}
	}
	if !t.storeItems(members) {
		t.groups.pause()
	}
}

// postOnce makes one attempt for a group.
func (t *Transport) postOnce(r Request, response any) error {
	ctx, cancel := context.WithTimeout(context.Background(), 2*storeTimeout)
	defer cancel()
	r.Fields = maps.Clone(r.Fields)
	r.Fields["timeout"] = storeTimeout.Milliseconds()
	return t.endpoints[t.preferred.Load()].post(ctx, r, responseTimeout, response)
}

// storeItems sends each member's call with its own key, and reports whether it knows all outcomes.
func (t *Transport) storeItems(members []*member) (ok bool) {
	items := make([]any, len(members))
	for i, m := range members {
		items[i] = struct {
			Run map[string]any `json:"run"`
		}{m.Fields}
	}
	var response struct {
		Results []struct {
			ID    string
			Error *ErrorInfo
		}
	}
	err := t.postOnce(Request{Method: "Tasks/Send", Fields: map[string]any{"items": items}}, &response)
	if err != nil || len(response.Results) != len(members) {
		for _, m := range members {
			m.uncertain = !storedNothing(err) && !isUnauthenticated(err)
		}
		return false
	}
	ok = true
	for i, result := range response.Results {
		if result.Error == nil {
			members[i].id = result.ID
		} else if errors.Is(kinds[result.Error.Kind], ErrUnreachable) && !storedNothing(result.Error.Err(0)) {
			members[i].uncertain, ok = true, false
		}
	}
	return ok
}
