package backup

import (
	"context"
	"errors"
	"net"
	"strings"
	"testing"

	"github.com/elasticcode/flow/messages"
)

// echoSnapshot returns the IDs of a query as actors.
type echoSnapshot struct{ *fakeSnapshot }

func (echoSnapshot) query(_ context.Context, q *messages.QueryRequest) (*messages.QueryResponse, error) {
	if q.GetActorData() == nil {
		return nil, messages.Errorf(messages.Invalid, "find", "", "no index").WithHint("add one")
	}
	return &messages.QueryResponse{Waiting: q.GetActorData().ActorIds}, nil
}

func TestSnapshotOnAnotherNodeCanBeQueried(t *testing.T) {
	here, there := net.Pipe()
	held := echoSnapshot{&fakeSnapshot{closed: make(chan struct{})}}
	go Serve(t.Context(), there, func(context.Context, messages.GroupID, []uint64) (Snapshot, error) { return held, nil })
	remote, err := Request(t.Context(), here, 2, nil)
	if err != nil {
		t.Fatal(err)
	}
	large := strings.Repeat("x", maxPart+1)
	for range maxRequest/maxPart + 1 { // the limit applies to each request
		if _, err := querySnapshot(t.Context(), remote, &messages.QueryRequest{}); !errors.Is(err, messages.Invalid) {
			t.Fatalf("got %v, want the query's own error", err)
		}
		response, err := querySnapshot(t.Context(), remote, &messages.QueryRequest{Query: &messages.QueryRequest_ActorData{ActorData: &messages.ActorDataQuery{ActorIds: []string{large}}}})
		if err != nil || response.Waiting[0] != large {
			t.Fatal(err)
		}
	}
	remote.Close()
	<-held.closed
}
