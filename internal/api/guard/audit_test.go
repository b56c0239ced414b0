package guard

import (
	"context"
	"slices"
	"strings"
	"testing"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/api/rpc"
	"github.com/elasticcode/flow/messages"
)

func TestEachAuditedChangeNamesItsRequester(t *testing.T) {
	request := connect.NewRequest(new(messages.RunRequest))
	request.Header().Set(rpc.UserHeader, "ann")
	for method, want := range map[string]string{"Objects/Update": "ann", "Actors/PruneIndexes": "ann", "Tasks/EditDead": "ann", "Tasks/PatchDead": "ann", "Tasks/DropDead": "ann",
		"Tasks/ResolveCall": "ann", "Tasks/Erase": "ann", "Tasks/ExpectSocket": "ann", "Tasks/Run": "", "Actors/Read": ""} {
		ctx := new(Guard).withRequester(t.Context(), "/flow.v1."+method, request)
		for _, change := range []interface {
			proto.Message
			GetBy() *messages.By
		}{new(messages.PruneIndexes), new(messages.PruneLimits), new(messages.BeginErasure), new(messages.RecordEdit), new(messages.ExpectSocket)} {
			if Sign(ctx, change); change.GetBy().GetUser() != want {
				t.Errorf("%s: %T is signed by %v, want %q", method, change, change.GetBy(), want)
			}
		}
	}
}

func TestARepeatedEditIsRecordedOnlyIfNoNodeHasRecordedIt(t *testing.T) {
	by := &messages.By{User: "ann"}
	for _, c := range []struct{ repeated, recorded, want bool }{{false, false, true}, {false, true, true}, {true, false, true}, {true, true, false}} {
		g, m := newCartGuard(t)
		if g.catchUp(t.Context()); c.recorded {
			m.missed = []proto.Message{&messages.RecordEdit{Kind: messages.Kind_KIND_SOCKET, Name: "shop.Cart.add", Field: "edited", By: by}}
		}
		if !c.repeated { // even a record that this node has does not count
			m.apply(m.missed...)
		}
		proposed := false
		g.config.Propose = func(_ context.Context, record proto.Message) (*messages.Reply, error) {
			proposed = record.(*messages.RecordEdit).By == by
			return nil, messages.Unavailable
		}
		if err := g.RecordOnce(context.WithValue(t.Context(), byKey{}, by), "shop.Cart.add", "edited", "", c.repeated); (err != nil) != c.want || proposed != c.want {
			t.Errorf("%+v: got %t, %v", c, proposed, err)
		}
	}
}

func TestAnAuditRecordNamesTwentyCalls(t *testing.T) {
	listed := strings.Repeat(" c", 20)
	for count, want := range map[int]string{1: "dropped 1 call: c", 20: "dropped 20 calls:" + listed, 21: "dropped 21 calls:" + listed + " and 1 more"} {
		if got := DescribeCalls("dropped", "call", slices.Repeat([]string{"c"}, count)); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
