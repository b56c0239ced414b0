package shards

import (
	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model/apply"
	"github.com/elasticcode/flow/internal/state/model/store"
	"github.com/elasticcode/flow/internal/state/shard"
	"github.com/elasticcode/flow/messages"
)

// SendSocket sends a socket's configuration to all its shards.
func SendSocket(c apply.Context, socket *messages.Object, m *messages.ConfigureSocket) {
	for i, to := range shard.All(socket.GetSocket()) {
		if i == 1 {
			m = awayFromHome(m)
		}
		c.Send(to, m)
	}
}

// awayFromHome returns a configuration without the parts that only home may act on. Every shard would
// otherwise fire the schedule, hold its own gate, and start and end the backpressure on the same sources.
func awayFromHome(m *messages.ConfigureSocket) *messages.ConfigureSocket {
	m = proto.CloneOf(m)
	m.Schedule, m.GateAtHome = nil, m.Route.GetKey() != nil && hasGate(m)
	m.Incoming, m.Parameters, m.Wait = nil, nil, false
	m.MaxLength, m.MaxLengthBytes, m.Queue, m.QueuePartition, m.Topics = 0, 0, "", 0, nil
	return m
}

// SendProcessor sends a processor's configuration to all its shards.
func SendProcessor(c apply.Context, processor *messages.Object, m *messages.ConfigureProcessor) {
	for i, to := range shard.All(processor.GetProcessor()) {
		c.Send(to, ProcessorIn(m, i))
	}
}

// LendSlots reports whether the shards of a processor lend each other their unused parts of its limits.
func LendSlots(view kv.View) bool { return store.FeatureLevel(view) >= messages.Level080 }

// ProcessorIn returns the configuration for the shard with an index, which has its share of the limits.
func ProcessorIn(m *messages.ConfigureProcessor, index int) *messages.ConfigureProcessor {
	if m.Shards < 2 {
		return m
	}
	m = proto.CloneOf(m)
	m.Concurrency = shard.Share(m.Concurrency, index, int(m.Shards))
	m.CallLimit = shard.Share(m.CallLimit, index, int(m.Shards))
	return m
}
