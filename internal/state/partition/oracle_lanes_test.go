package partition_test

import (
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	. "github.com/elasticcode/flow/internal/state/partition/partitiontest"
	"github.com/elasticcode/flow/messages"
)

// lane returns a random lane. Some of its calls are similar enough to share a block.
func (e *episode) lane() proto.Message {
	var items []proto.Message
	for range e.rng.IntN(7) {
		m := e.neighbour()
		if m == nil && e.one(5) {
			m = e.enqueueBatch()
		} else if m == nil {
			m = e.enqueue()
		}
		items = append(items, m)
	}
	return LaneOf(e.t, items...)
}

// lane applies the items one by one. Only a single call's final rejection lets later items pass.
func (o *oracle) lane(now int64, lane *messages.EnqueueLane) (answer string, effects []string) {
	if len(lane.Items) == 0 {
		return "INVALID", nil
	}
	for _, item := range lane.Items {
		m, err := messages.Command{Type: messages.CommandType(item.Type), Body: item.Command}.Decode()
		if err != nil {
			panic(err)
		}
		one, caused := o.apply(now, m)
		answer, effects = answer+one+";", append(effects, caused...)
		_, single := m.(*messages.Enqueue)
		if !strings.HasPrefix(one, "enqueued") && !(single && slices.Contains([]string{"INVALID", "CONFLICT"}, one)) {
			break
		}
	}
	return answer, effects
}
