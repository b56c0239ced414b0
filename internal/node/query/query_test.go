package query

import (
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/messages"
)

func TestReadOfAnUnknownSocketFallsBack(t *testing.T) {
	got, want := new(messages.QueryResponse), &messages.QueryResponse{Read: &messages.ReadPlan{Fallback: messages.ReadFallback_FALLBACK_NO_WORKER}}
	err := Dispatch(kv.NewMap(), &messages.QueryRequest{Query: &messages.QueryRequest_Read{Read: &messages.ReadQuery{Socket: "s"}}}, got, 1)
	if err != nil || !proto.Equal(got, want) {
		t.Errorf("got %v, %v", got, err)
	}
}
