package scoped

import (
	"cmp"
	"context"
	"maps"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/coder/websocket"

	"github.com/elasticcode/flow/internal/api/connections"
	"github.com/elasticcode/flow/internal/conc/wake"
)

const (
	defaultMaxPages = 1 << 10

	sweepInterval = 500 * time.Millisecond
	probeInterval = 2 * time.Second
	cutOffAfter   = 10 * time.Second // without a quorum; an election takes far less
	drainTimeout  = 2 * time.Second  // for pages to connect to another node
)

// pages has the open WebSockets. The zero value is ready to use.
type pages struct {
	mu        sync.Mutex
	open      map[*page]struct{}
	count     int                // also of those that are being accepted
	stop      context.CancelFunc // ends the background loops; nil before the first page
	isClosing bool
	isCutOff  bool
	tasks     sync.WaitGroup
}

func isWebSocket(r *http.Request) bool {
	return r.Method == http.MethodGet && strings.EqualFold(r.Header.Get("Upgrade"), "websocket")
}

// accept serves a WebSocket in the background. Any page may open one, because only the tokens in its frames count.
func (s *Service) accept(w http.ResponseWriter, r *http.Request) error {
	if err := s.backend.CheckLive(r.Context()); err != nil {
		return errUnavailable
	}
	if err := s.reservePage(); err != nil {
		return err
	}
	conn, err := websocket.Accept(w, r, &websocket.AcceptOptions{InsecureSkipVerify: true})
	if err != nil {
		s.releasePage(nil)
		return nil //nolint:nilerr // Accept has responded
	}
	connections.Detach(r.Context())
	p := newPage(s, conn)
	s.pages.mu.Lock()
	s.pages.open[p] = struct{}{}
	s.pages.mu.Unlock()
	go func() { // returning frees the request and the handler's large stack
		defer s.releasePage(p)
		p.serve()
	}()
	return nil
}

func (s *Service) reservePage() error {
	all := &s.pages
	all.mu.Lock()
	defer all.mu.Unlock()
	switch {
	case all.isClosing || all.isCutOff:
		return errUnavailable
	case all.count >= cmp.Or(s.backend.MaxWebSockets, defaultMaxPages):
		return errWebSockets
	case all.stop == nil:
		ctx, stop := context.WithCancel(context.Background())
		all.open, all.stop = map[*page]struct{}{}, stop
		all.tasks.Go(func() { s.sweep(ctx) })
		all.tasks.Go(func() { s.probe(ctx) })
	}
	all.count++
	return nil
}

func (s *Service) releasePage(p *page) {
	s.pages.mu.Lock()
	defer s.pages.mu.Unlock()
	delete(s.pages.open, p)
	s.pages.count--
}

func (all *pages) list() []*page {
	all.mu.Lock()
	defer all.mu.Unlock()
	return slices.Collect(maps.Keys(all.open))
}

// WebSockets returns the number of open WebSockets.
func (s *Service) WebSockets() int {
	s.pages.mu.Lock()
	defer s.pages.mu.Unlock()
	return s.pages.count
}

func (s *Service) isClosing() bool {
	s.pages.mu.Lock()
	defer s.pages.mu.Unlock()
	return s.pages.isClosing
}

// sweep does the periodic work of all pages, so that none needs a timer.
func (s *Service) sweep(ctx context.Context) {
	for wake.After(ctx, sweepInterval) {
		now := time.Now()
		mayBeStale := s.backend.Hub.MayBeStale(now)
		for _, p := range s.pages.list() {
			p.tick(now, mayBeStale)
		}
	}
}

// probe closes all WebSockets while the node is cut off from the cluster, whose model it would not follow.
func (s *Service) probe(ctx context.Context) {
	for wake.After(ctx, probeInterval) {
		limited, cancel := context.WithTimeout(ctx, cutOffAfter)
		err := s.backend.Probe(limited)
		for err != nil && wake.After(limited, sweepInterval) {
			err = s.backend.Probe(limited)
		}
		cancel()
		s.pages.mu.Lock()
		s.pages.isCutOff = err != nil
		s.pages.mu.Unlock()
		if err != nil {
			s.closePages()
		}
	}
}

func (s *Service) closePages() {
	for _, p := range s.pages.list() {
		p.close()
	}
}

// Close asks the pages to connect to another node, so that their visits overlap, and then closes their WebSockets.
func (s *Service) Close() {
	s.pages.mu.Lock()
	s.pages.isClosing = true
	stop := s.pages.stop
	s.pages.mu.Unlock()
	if stop == nil {
		return
	}
	for _, p := range s.pages.list() {
		p.out.send(reconnectFrame)
	}
	for deadline := time.Now().Add(drainTimeout); s.WebSockets() > 0; time.Sleep(20 * time.Millisecond) {
		if time.Now().After(deadline) {
			s.closePages()
		}
	}
	stop()
	s.pages.tasks.Wait()
}
