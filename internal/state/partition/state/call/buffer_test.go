package call

import (
	"bytes"
	"math/rand/v2"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/wire/wiretest"
)

// Each call overwrites the previous one, and has two random fields.
func TestABufferOmitsOnlyTheEventsOfEndedCalls(t *testing.T) {
	rng, store, buffer := rand.New(rand.NewPCG(7, 8)), kv.NewMap(), new(Buffer)
	fields := new(messages.Call).ProtoReflect().Descriptor().Fields()
	var previous *messages.Call
	reused := 0
	for range 5000 {
		c := &messages.Call{Socket: "s", Events: []*messages.Event{{Name: Received}}}
		for range 2 {
			wiretest.Fill(c.ProtoReflect(), fields.Get(rng.IntN(fields.Len())), rng)
		}
		c.State = []messages.CallState{messages.CallState_QUEUED, messages.CallState_FINISHED, messages.CallState_FAILED}[rng.IntN(3)]
		store.Set(key(records, 1), appendRecord(nil, &Record{Call: c, Expires: rng.Int64N(1000), short: c.Result}))
		got, want := buffer.At(store, Place{Seq: 1}), At(store, Place{Seq: 1})
		if c.State != messages.CallState_QUEUED && got.Events == nil {
			want.Events = nil
		}
		if !proto.Equal(got.Call, want.Call) || got.Expires != want.Expires || !bytes.Equal(got.short, want.short) {
			t.Fatalf("got\n%v, want\n%v", got, want)
		}
		if got.Call == previous {
			reused++
		}
		previous = got.Call
		buffer.Release([]*messages.Call{previous})
	}
	if reused == 0 {
		t.Error("no call was reused")
	}
	if buffer.Release(make([]*messages.Call, 2*maxFree)); len(buffer.free) != maxFree {
		t.Errorf("the buffer retains %d calls (limit %d)", len(buffer.free), maxFree)
	}
}
