//go:build e2e

package chaos

import (
	"net/http"
	"sync"
	"time"
)

const (
	providerConcurrency = 4
	providerQuota       = 150 // it refuses one request in this many
)

// mockProvider is an outside service with a limit. A request names its operation, tenant and job.
type mockProvider struct {
	mu        sync.Mutex
	held      chan struct{} // if not nil, requests wait until it is closed
	down      bool          // charges fail
	throttles bool

	open, mostOpen, requests, refused int
	served                            []providerRequest
	keys                              map[providerRequest]map[string]bool // of all attempts
}

type providerRequest struct{ operation, tenant, job string }

func (p *mockProvider) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	request := providerRequest{r.FormValue("operation"), r.FormValue("tenant"), r.FormValue("job")}
	var held chan struct{}
	p.locked(func() {
		p.open++
		held, p.mostOpen = p.held, max(p.mostOpen, p.open)
	})
	if held != nil {
		select {
		case <-held:
		case <-r.Context().Done():
		}
	}
	time.Sleep(2 * time.Millisecond) // lets requests overlap

	p.mu.Lock()
	defer p.mu.Unlock()
	p.open--
	p.requests++
	if p.keys[request] == nil {
		p.keys[request] = map[string]bool{}
	}
	p.keys[request][r.FormValue("key")] = true
	switch {
	case p.down && request.operation == "charge":
		w.WriteHeader(http.StatusServiceUnavailable)
	case p.open >= providerConcurrency || p.throttles && p.requests%providerQuota == 0:
		p.refused++
		w.Header().Set("Retry-After", "1")
		w.WriteHeader(http.StatusTooManyRequests)
	default:
		p.served = append(p.served, request)
	}
}

func (p *mockProvider) locked(f func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	f()
}

// hold delays all responses until release is called.
func (p *mockProvider) hold() (release func()) {
	held := make(chan struct{})
	p.locked(func() { p.held = held })
	return sync.OnceFunc(func() { close(held) })
}

func (p *mockProvider) isSaturated() (saturated bool) {
	p.locked(func() { saturated = p.open >= providerConcurrency })
	return saturated
}

// count returns how often the provider has served an operation, and for how many jobs.
func (p *mockProvider) count(operation string) (times, jobs int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	seen := map[providerRequest]bool{}
	for _, request := range p.served {
		if request.operation == operation {
			times, seen[request] = times+1, true
		}
	}
	return times, len(seen)
}
