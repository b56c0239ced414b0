package partitiontest

import (
	"strings"

	"github.com/elasticcode/flow/messages"
)

const FarPartition = messages.GroupID(9)

// Queue configures a queue with sockets given as NAME=PATTERN. Uppercase sockets are in this
// partition, the others in another.
func (w *World) Queue(qtype string, sockets ...string) {
	w.T.Helper()
	w.Do(&messages.RemoveQueue{Queue: "Q"})
	w.Do(&messages.ConfigureQueue{Queue: "Q", Name: "events", Qtype: qtype})
	for _, s := range sockets {
		name, pattern, _ := strings.Cut(s, "=")
		b := &messages.Binding{Socket: name, Name: "mod." + name, Partition: uint32(Partition), Pattern: pattern}
		if name != strings.ToUpper(name) {
			b.Partition = uint32(FarPartition)
		}
		w.Do(&messages.Bind{Queue: "Q", Binding: b})
	}
}

func PublishOf(name, key string) *messages.Publish {
	return &messages.Publish{Id: ID(name).Bytes(), Queue: "Q", RoutingKey: key, Arguments: JSONArgs(`"` + name + `"`), Content: []byte("content of " + name + key), Owner: "ada"}
}
