package partitiontest

import (
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/messages"
)

// LaneOf returns a lane of the given commands.
func LaneOf(t testing.TB, items ...proto.Message) *messages.EnqueueLane {
	t.Helper()
	lane := new(messages.EnqueueLane)
	for _, item := range items {
		c, err := messages.NewCommand(item)
		if err != nil {
			t.Fatal(err)
		}
		lane.Items = append(lane.Items, &messages.Parcel{Type: uint32(c.Type), Command: c.Body})
	}
	return lane
}
