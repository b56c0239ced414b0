package guard

import (
	"cmp"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"sync"
	"sync/atomic"
)

// workerToken is the name of all worker tokens. Tokens in the model have longer names.
const workerToken = "worker"

// workers holds the tokens of this node's workers. They are not replicated, so a worker can start
// without the model's leader, and a leaked token is useless once its worker exits.
type workers struct {
	mu   sync.RWMutex
	key  string
	live map[string]*worker // by token
}

// worker is the identity behind a worker token.
type worker struct {
	processor string       // ID
	holders   atomic.Int32 // 0 once the token is revoked
	node      *WorkerNode  // the worker node that vouches for the worker; nil if it runs on this node
}

// WorkerToken returns the token that a processor's functions use on this node, valid until end is
// called. Workers that share a process pass its name in shared and get the same token. shared is empty
// for a worker with its own process.
func (g *Guard) WorkerToken(processor, shared string) (token string, end func()) {
	all := &g.workers
	all.mu.Lock()
	defer all.mu.Unlock()
	if all.live == nil {
		all.key, all.live = rand.Text(), map[string]*worker{}
	}
	mac := hmac.New(sha256.New, []byte(all.key))
	fmt.Fprintln(mac, processor, cmp.Or(shared, rand.Text()))
	token = tokenPrefix + workerToken + "_" + base64.RawURLEncoding.EncodeToString(mac.Sum(nil))
	w := cmp.Or(all.live[token], &worker{processor: processor})
	all.live[token] = w
	w.holders.Add(1)
	return token, sync.OnceFunc(func() {
		all.mu.Lock()
		defer all.mu.Unlock()
		if w.holders.Add(-1) == 0 {
			delete(all.live, token)
		}
	})
}

// find returns the worker that has a token, or nil.
func (all *workers) find(token string) *worker {
	all.mu.RLock()
	defer all.mu.RUnlock()
	return all.live[token]
}
