package replica

import (
	"testing"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/outbox"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/raftstore"
)

// poster puts a message when a command has a body.
type poster struct{}

func (poster) Apply(tx kv.Tx, _ uint64, _ int64, c messages.Command) (messages.Result, error) {
	tx.Set([]byte("k"), c.Body)
	if len(c.Body) > 0 {
		outbox.Put(tx, 1, c)
	}
	return messages.Result{}, nil
}

type prefetching struct {
	kv.Tx
	keys []string
}

func (p *prefetching) Prefetch(key []byte) { p.keys = append(p.keys, string(key)) }

func TestCommandThatPutsMessagesSaysSo(t *testing.T) {
	m := OutboxTracker{raftstore.OneByOne(poster{}.Apply)}
	for body, want := range map[string]bool{"": false, "x": true} {
		r, err := m.ApplyEntry(kv.NewMap(), 1, 1, []messages.Command{{Body: []byte(body)}})
		if err != nil || r[0].Posted != want {
			t.Errorf("a command with body %q: posted %v, %v; want %v", body, r[0].Posted, err, want)
		}
	}

	t.Run("prefetches are forwarded", func(t *testing.T) {
		m := OutboxTracker{raftstore.OneByOne(func(tx kv.Tx, _ uint64, _ int64, _ messages.Command) (messages.Result, error) {
			tx.(kv.Prefetcher).Prefetch([]byte("k"))
			return messages.Result{}, nil
		})}
		able := &prefetching{Tx: kv.NewMap()}
		for _, tx := range []kv.Tx{able, kv.NewMap()} {
			if _, err := m.ApplyEntry(tx, 1, 1, make([]messages.Command, 1)); err != nil || len(able.keys) != 1 {
				t.Errorf("%T: prefetched %q: %v", tx, able.keys, err)
			}
		}
	})
}
