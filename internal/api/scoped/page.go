package scoped

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"sync"
	"sync/atomic"
	"time"
	"unicode/utf8"

	"github.com/coder/websocket"

	"github.com/elasticcode/flow/internal/api/guard"
	"github.com/elasticcode/flow/internal/api/rpc"
	"github.com/elasticcode/flow/internal/conc/wake"
	"github.com/elasticcode/flow/messages"
)

const (
	unusedTimeout  = 5 * time.Second  // without a subscription, which needs a valid token
	blockedTimeout = 30 * time.Second // of one frame
	silentTimeout  = 30 * time.Second
	pingAfter      = 10 * time.Second
	// A page counts its results as stale after five seconds without a frame.
	pageHeartbeat = 3 * time.Second

	// A page that sends more frames is read more slowly.
	frameInterval = time.Second / 500
	frameBurst    = 2 * time.Second
)

// A page is the client of one WebSocket.
type page struct {
	service *Service
	conn    *websocket.Conn
	out     outbox
	ctx     context.Context
	cancel  context.CancelFunc

	heard     atomic.Int64 // when the last frame or pong arrived, as the time since opened
	opened    time.Time
	isPinging atomic.Bool
	isSilent  atomic.Bool // it was closed for that reason

	handles map[uint32]*handle // only the reading goroutine uses it

	// mu is locked before the hub's lock. The hub's notifications must therefore not take it.
	mu            sync.Mutex
	subscriptions map[uint32]*subscription
	visits        map[visitKey]*visit
	unusedSince   time.Time     // zero while there are subscriptions
	grace         time.Duration // of the visits that end from now on
	hasStale      bool          // a subscription was stale at the last check
}

// A handle is the current token of one open() in the page.
type handle struct {
	holder   *guard.Holder
	scope    string
	presence []byte // the last value, which each of its visits gets
}

func newPage(s *Service, conn *websocket.Conn) *page {
	now := time.Now()
	p := &page{service: s, conn: conn, opened: now, unusedSince: now, grace: leaveGrace, handles: map[uint32]*handle{}, subscriptions: map[uint32]*subscription{}}
	p.ctx, p.cancel = context.WithCancel(context.Background())
	p.out.page, p.out.began = p, now
	conn.SetReadLimit(maxFrame)
	return p
}

// close closes the WebSocket in the background.
func (p *page) close() { p.cancel() }

// serve handles the page's requests until its WebSocket is closed, and then ends its subscriptions.
func (p *page) serve() {
	defer func() {
		p.cancel()
		_ = p.conn.CloseNow() // it may be closed already
		for _, s := range p.subscriptionsOf(nil) {
			p.unsubscribe(s)
		}
	}()
	defer context.AfterFunc(p.ctx, func() { _ = p.conn.CloseNow() })()
	for allowed := time.Now(); ; {
		_, data, err := p.conn.Read(context.Background())
		if err != nil {
			grace := p.graceAfter(err)
			p.mu.Lock()
			p.grace = grace
			p.mu.Unlock()
			return
		}
		now := time.Now()
		p.heard.Store(int64(now.Sub(p.opened)))
		var r request
		if json.Unmarshal(data, &r) != nil || !utf8.Valid(data) {
			_ = p.conn.Close(websocket.StatusInvalidFramePayloadData, "a frame must be a JSON object with the fields of a request") // the page may be gone
			return
		}
		if r.Op == opSetPresence {
			p.setPresence(&r)
		} else {
			var handling sync.WaitGroup // this goroutine would otherwise keep a large stack
			handling.Go(func() { p.handle(&r) })
			handling.Wait()
		}
		if allowed.Before(now) {
			allowed = now
		}
		if allowed = allowed.Add(frameInterval); allowed.Sub(now) > frameBurst {
			wake.After(p.ctx, allowed.Sub(now)-frameBurst)
		}
	}
}

func (p *page) handle(r *request) {
	defer func() { // as net/http does for a request, so that no page can end the node
		if cause := recover(); cause != nil {
			p.service.logger.Error("request failed", "procedure", guard.ScopedPath, "error", cause)
			p.close()
		}
	}()
	ctx, cancel := context.WithTimeout(p.ctx, rpc.Patience)
	defer cancel()
	switch r.Op {
	case opToken:
		p.out.send(toJSON(p.setToken(ctx, r)))
	case opRelease:
		p.release(r.Handle)
	case opClose:
		p.closeSubscription(r.ID)
	default:
		p.subscribe(ctx, r)
	}
}

// setToken gives a handle its first or next token. The subscriptions continue only if the scope stays the same.
func (p *page) setToken(ctx context.Context, r *request) handleFrame {
	holder, err := p.service.guard.HolderOf(ctx, r.Token)
	h := p.handles[r.Handle]
	if err == nil && h == nil && len(p.handles) >= maxSubscriptions {
		err = errSubscriptions
	}
	if err != nil {
		return handleFrame{Handle: r.Handle, Error: forPage(refusalOf(err))}
	}
	scope := scopeOf(holder)
	if h == nil || h.scope != scope {
		p.release(r.Handle)
		h = &handle{scope: scope}
		p.handles[r.Handle] = h
	}
	if h.holder = holder; !holder.Presence && h.presence != nil {
		p.showPresence(h, nil)
	}
	for _, s := range p.subscriptionsOf(h) {
		if err := p.retain(ctx, s); err != nil {
			p.fail(s, err)
		}
	}
	return handleFrame{Handle: r.Handle, Scope: scope, Lifetime: max(holder.Lifetime().Milliseconds(), 1)}
}

// scopeOf returns a text that is equal for the tokens that can replace each other.
func scopeOf(h *guard.Holder) string {
	sum := sha256.Sum256(fmt.Appendf(nil, "%q %t", []string{h.Creator, h.Subject, h.Processor, h.Class, h.Actor, h.Call, string(h.Metrics)}, h.Visit))
	return fmt.Sprintf("%x", sum[:12])
}

// release removes a handle, if there is one, and ends its subscriptions without a frame.
func (p *page) release(id uint32) {
	if h := p.handles[id]; h != nil {
		delete(p.handles, id)
		for _, s := range p.subscriptionsOf(h) {
			p.unsubscribe(s)
		}
	}
}

func (p *page) setPresence(r *request) {
	h := p.handles[r.Handle]
	switch {
	case h == nil || !h.holder.Presence:
		p.out.send(toJSON(handleFrame{Handle: r.Handle, Refused: errNoPresence}))
	case len(r.Value) > messages.MaxPresence:
		p.out.send(toJSON(handleFrame{Handle: r.Handle, Refused: errLargePresence}))
	default:
		p.showPresence(h, r.Value)
	}
}

// showPresence gives a handle's visit a value. An empty one means null.
func (p *page) showPresence(h *handle, value []byte) {
	if h.presence = value; len(value) == 0 {
		h.presence = []byte("null")
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if v := p.visits[visitKeyOf(h.holder)]; v != nil {
		v.SetPresence(h.presence)
	}
}

// tick closes a page that is unused, blocked or silent. Otherwise it sends the frames that depend on time.
// mayBeStale is the result of Hub.MayBeStale.
func (p *page) tick(now time.Time, mayBeStale bool) {
	age, isWriting := p.out.state(now)
	silence := now.Sub(p.opened) - time.Duration(p.heard.Load())
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.unusedSince.IsZero() && now.Sub(p.unusedSince) >= unusedTimeout || isWriting && age >= blockedTimeout || silence >= silentTimeout {
		p.isSilent.Store(silence >= silentTimeout)
		p.close()
		return
	}
	if isBlocked := isWriting && age >= sweepInterval; isBlocked {
		return
	}
	if mayBeStale || p.hasStale {
		p.sendStaleness(now)
	}
	if age >= pageHeartbeat {
		p.out.send(heartbeatFrame)
	}
	if silence >= pingAfter && p.isPinging.CompareAndSwap(false, true) {
		go p.ping() // it ends when the page is closed
	}
}

// sendStaleness reports the subscriptions that have become stale or current. The caller holds p.mu.
func (p *page) sendStaleness(now time.Time) {
	p.hasStale = false
	for _, s := range p.subscriptions {
		if isStale := s.isStale(now); isStale != s.wasStale {
			s.wasStale = isStale
			p.out.send(toJSON(subscriptionFrame{ID: s.id, Stale: new(isStale)}))
		}
		p.hasStale = p.hasStale || s.wasStale
	}
}

// ping lets a browser show that it is there, even if it has suspended the page's timers.
func (p *page) ping() {
	defer p.isPinging.Store(false)
	if p.conn.Ping(p.ctx) == nil {
		p.heard.Store(int64(time.Since(p.opened)))
	}
}
