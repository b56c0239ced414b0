package live

import (
	"context"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/conc/wake"
	"github.com/elasticcode/flow/internal/fault/plant"
	"github.com/elasticcode/flow/messages"
)

const (
	runInterval    = time.Second / 20
	storedInterval = time.Second // between the stored calls of a view
	viewLinger     = 2 * time.Second

	firstRetry = time.Second // of a method that has failed
	maxRetry   = 30 * time.Second
)

// caller is what a method can learn about who has called it.
type caller struct {
	owner                    string
	tags, runTags, protected []string
}

// key is equal for callers that a method cannot distinguish. It is never empty.
func (c caller) key() string {
	return strings.Join(slices.Concat([]string{c.owner}, c.tags, []string{""}, c.runTags, []string{""}, c.protected), "\n") // a tag has no control character
}

// A group has the views of one method with the same arguments.
type group struct {
	actor   *actor
	key     string
	request *messages.RunRequest // without a caller

	isPrivate bool             // the method has asked for its caller
	views     map[string]*view // by caller, or one view by ""
}

// A view runs a method for subscribers that can share its results.
type view struct {
	audience
	group   *group
	key     string
	request *messages.RunRequest
	due     chan struct{}
	cancel  context.CancelFunc

	isClosed   bool
	noted      string    // the actor's version before the run that has produced the result
	staleSince time.Time // zero unless a run is due
	emptySince time.Time
	linger     *time.Timer
}

// Subscribe follows the result of a read-only method. The request has a socket, arguments and a caller. The hub calls
// notify after each new result. The caller must close the subscription.
func (h *Hub) Subscribe(ctx context.Context, m *messages.RunRequest, notify func()) (*Subscription, error) {
	socketID, actorID, err := h.config.Runner.FindLive(ctx, m)
	if err != nil {
		return nil, err
	}
	method, err := h.readMethod(ctx, socketID)
	if err != nil {
		return nil, err
	}
	request := &messages.RunRequest{Socket: socketID, Data: m.Data, Positional: m.Positional, Named: m.Named, Order: m.Order, Unset: m.Unset}
	key, err := proto.MarshalOptions{Deterministic: true}.Marshal(request)
	if err != nil {
		return nil, messages.Errorf(messages.Invalid, op, "", "the arguments are not valid UTF-8")
	}
	s := &Subscription{hub: h, notify: notify, caller: caller{m.Owner, m.Tags, m.RunTags, m.ProtectedTags}}
	h.mu.Lock()
	defer h.mu.Unlock()
	a := h.actor(Actor{method.processor, method.class, actorID})
	g := a.groups[string(key)]
	if g == nil {
		g = &group{actor: a, key: string(key), request: request, views: map[string]*view{}}
		a.groups[g.key] = g
		h.followSocket(g, method)
	}
	s.needs = a.requestCheck()
	g.add(s)
	return s, nil
}

// add adds a subscriber to the view that it may share.
func (g *group) add(s *Subscription) {
	key := ""
	if g.isPrivate {
		key = s.caller.key()
	}
	v := g.views[key]
	if v == nil {
		v = &view{group: g, key: key, request: proto.CloneOf(g.request), due: make(chan struct{}, 1)}
		if v.request.Owner = s.caller.owner; g.isPrivate {
			v.request.Tags, v.request.RunTags, v.request.ProtectedTags = s.caller.tags, s.caller.runTags, s.caller.protected
		}
		g.views[key] = v
		ctx, cancel := context.WithCancel(g.actor.hub.ctx)
		v.cancel = cancel
		g.actor.hub.start(func() { v.run(ctx) })
	}
	s.publisher = v
	v.add(s)
}

// restart replaces the group's views. Each new run starts after all results that have been delivered, so no
// subscriber goes back.
func (g *group) restart(isPrivate bool) {
	old := g.views
	g.isPrivate, g.views = isPrivate, map[string]*view{}
	for _, v := range old {
		v.stop()
		for _, s := range v.all() {
			g.add(s)
		}
	}
	for _, v := range g.views {
		v.follow()
	}
	g.closeIfEmpty()
}

func (g *group) closeIfEmpty() {
	if len(g.views) == 0 {
		delete(g.actor.groups, g.key)
		g.actor.hub.leaveSocket(g)
		g.actor.requestCheck() // the actor may no longer be needed
	}
}

// remove keeps an empty view for a moment, because a client that polls is about to return.
func (v *view) remove(s *Subscription) {
	if v.drop(s); !v.isEmpty() {
		return
	}
	v.emptySince = time.Now()
	if v.linger != nil {
		v.linger.Reset(viewLinger)
		return
	}
	v.linger = time.AfterFunc(viewLinger, func() {
		v.group.actor.hub.locked(func() {
			if v.isEmpty() && time.Since(v.emptySince) >= viewLinger {
				v.close()
			}
		})
	})
}

func (v *view) close() {
	if !v.isClosed {
		v.stop()
		delete(v.group.views, v.key)
		v.group.closeIfEmpty()
	}
}

func (v *view) stop() {
	v.isClosed, v.result = true, nil
	v.setStale(time.Time{})
	if v.cancel(); v.linger != nil {
		v.linger.Stop()
	}
}

func (v *view) setStale(since time.Time) { v.group.actor.hub.setUnconfirmed(&v.staleSince, since) }

func (v *view) unconfirmedSince() time.Time {
	return earliest(v.staleSince, v.group.actor.unconfirmedSince())
}

// follow confirms the view's result if the actor still has the noted version. Otherwise it requests a run.
func (v *view) follow() {
	switch a := v.group.actor; {
	case a.version == "" || v.isEmpty():
	case v.noted == a.version:
		v.confirm(a.checked)
	default:
		v.setStale(earliest(v.staleSince, time.Now()))
		wake.Up(v.due)
	}
}

// run runs the method whenever that is due, until the view is closed.
func (v *view) run(ctx context.Context) {
	h, a := v.group.actor.hub, v.group.actor
	var retries backoff
	for pause := time.Duration(0); awaitSignal(ctx, v.due, pause); {
		var version string
		var check uint64
		var isCurrent bool
		var slots uint32
		h.locked(func() {
			version, check, slots = a.version, a.checked, a.stored.GetSlots()
			isCurrent = version == "" || v.noted == version && pause == 0
		})
		if isCurrent {
			continue
		}
		began := time.Now()
		result, shareable, interval := h.runMethod(ctx, a.Processor, slots, v.request)
		h.locked(func() {
			if plant.On(plant.VersionAfterRead) {
				version = a.version
			}
			v.finish(result, shareable, version, check, began)
		})
		switch {
		case result == nil:
			pause = retries.next(retryPause, maxCheckPause)
		case result.Err != nil || result.Call.Error != nil:
			pause = retries.next(firstRetry, maxRetry)
		default:
			pause, retries = 0, 0
		}
		wake.After(ctx, interval-time.Since(began))
	}
}

// finish publishes the result of a run, which began after a check had found a version.
func (v *view) finish(result *Result, shareable bool, version string, check uint64, began time.Time) {
	switch g := v.group; {
	case v.isClosed || result == nil:
	case !g.isPrivate && !shareable && !plant.On(plant.PrivateShared):
		g.restart(true)
	default:
		if v.noted = version; version == g.actor.version {
			v.setStale(time.Time{})
		} else {
			v.setStale(began)
		}
		v.publish(result, check)
		v.follow()
	}
}

// runMethod returns the result of one run, or nil after a temporary error. interval is the least time from its start
// to the next run.
func (h *Hub) runMethod(ctx context.Context, processor string, slots uint32, m *messages.RunRequest) (_ *Result, shareable bool, interval time.Duration) {
	release, ok := h.takeSlot(ctx, processor, slots)
	if !ok {
		return nil, false, runInterval
	}
	outcome, shareable, err := h.config.Runner.RunLive(ctx, m)
	release()
	if interval = runInterval; outcome == nil && err == nil {
		interval = storedInterval
		outcome, shareable, err = h.config.Runner.StoreLive(ctx, m)
	}
	switch size := len(outcome.GetResult()); {
	case isFinal(err): // the method has not run
		return (&Result{Err: err}).sealed(), true, interval
	case err != nil:
		return nil, false, interval
	case size > messages.MaxLiveResult:
		return (&Result{Err: ErrTooLarge}).sealed(), shareable, interval
	}
	// Other fields could describe the subscriber whose request has started a shared view.
	return (&Result{Call: &messages.CallInfo{Id: outcome.Id, State: outcome.State, Result: outcome.Result, Error: outcome.Error}}).sealed(), shareable, interval
}

// ErrTooLarge replaces a result that exceeds the limit.
var ErrTooLarge = messages.Errorf(messages.Invalid, op, "", "the method's result is too large (limit %d KiB)", messages.MaxLiveResult>>10)
