package queue

import (
	"testing"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/state/cache"
	"github.com/elasticcode/flow/messages"
)

func TestPeekFollowsEveryChange(t *testing.T) {
	tx := &cache.Active{Tx: kv.NewMap()}
	want := func(after, summary string) {
		t.Helper()
		got, q := "", Peek(tx, "Q")
		if q != nil {
			got = q.Config.Name
			for _, b := range q.Bindings {
				got += " " + b.Socket
			}
		}
		if got != summary || Peek(tx, "Q") != q {
			t.Errorf("after %s, the queue is %q, want %q from the cache", after, got, summary)
		}
	}
	want("nothing", "")
	Save(tx, &messages.ConfigureQueue{Queue: "Q", Name: "old"})
	want("Save", "old")
	Bind(tx, "Q", &messages.Binding{Socket: "A"})
	want("Bind", "old A")
	Save(tx, &messages.ConfigureQueue{Queue: "Q", Name: "new"})
	want("another Save", "new A")
	Unbind(tx, "Q", "A")
	want("Unbind", "new")
	Delete(tx, "Q")
	want("Delete", "")
}
