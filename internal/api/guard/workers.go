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

// workerToken is the name of all tokens that workers have. Those in the model have names of 12 characters.
const workerToken = "worker"

// workers are the tokens of this node's workers. They are in no log, so that a worker starts without the model's leader,
// and a token that a function leaks is of no use after its worker has ended.
type workers struct {
	mu   sync.RWMutex
	key  string
	live map[string]*worker // by token
}

// worker is what a worker's token stands for.
type worker struct {
	processor string       // id
	holders   atomic.Int32 // 0: the token has ended
}

// WorkerToken gives the token that a processor's functions show at this node, until end is called. Workers that share a
// process name it in shared, and get the same token; empty: the worker has a process of its own.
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

// find gives the worker that has a token; nil: none has.
func (all *workers) find(token string) *worker {
	all.mu.RLock()
	defer all.mu.RUnlock()
	return all.live[token]
}
