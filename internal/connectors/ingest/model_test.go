package ingest

import (
	"github.com/google/uuid"
	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/internal/state/outbox"
	"github.com/elasticcode/flow/messages"
)

// id returns the ID of the object with a name.
func id(name string) string { return uuid.NewSHA1(uuid.Nil, []byte(name)).String() }

// bootstrap creates the objects that all tests share. The queue "events" and the socket remote.f are
// in the remote partition.
func (w *world) bootstrap() {
	w.apply(&messages.Found{NetworkId: "net", Name: "net", Partitions: 2, Founder: &messages.NodeInfo{Id: "a", Name: "a", Boot: 1, Cpus: 8, FeatureLevel: messages.FeatureLevel}})
	w.apply(&messages.RaiseFeatureLevel{Level: messages.FeatureLevel})
	w.addProcessor("kafka", messages.BuiltinPrefix+"kafka", home)
	w.addProcessor("sql", messages.BuiltinPrefix+"sql", home)
	w.addProcessor("app", "https://example.org/app", home)
	w.addProcessor("remote", "https://example.org/app", remote)
	for _, name := range []string{"default", "events", "empty"} {
		w.create(&messages.Object{Name: name, Kind: messages.Kind_KIND_QUEUE, Spec: &messages.Object_Queue{Queue: &messages.Queue{}}})
	}
	w.addSocket("app.f", "app", "events")
	w.addSocket("app.method", "app", "default")
	w.addSocket("remote.f", "remote", "default")
	w.configurePartitions()
}

func (w *world) apply(m proto.Message) *messages.Object {
	w.t.Helper()
	command, err := messages.NewCommand(m)
	wantError(w.t, err, nil)
	w.index++
	result, err := model.Machine{Supports: messages.FeatureLevel}.Apply(w.model, w.index, int64(w.index), command)
	wantError(w.t, err, nil)
	wantError(w.t, result.Reply.GetError().Err(), nil)
	changed := w.changed
	w.changed = make(chan struct{})
	close(changed)
	return result.Reply.GetChanged().GetObject()
}

// configurePartitions acknowledges everything that the model has sent to the partitions.
func (w *world) configurePartitions() {
	for _, to := range []messages.GroupID{home, remote} {
		w.apply(&messages.Delivered{To: uint32(to), Seq: outbox.Last(w.model, to)})
	}
}

func (w *world) create(o *messages.Object, functions ...*messages.Function) *messages.Object {
	o.Id, o.Owner = id(o.Name), "ann"
	return w.apply(&messages.Create{Object: o, Functions: functions})
}

func (w *world) addProcessor(name, repository string, partition messages.GroupID) {
	p := &messages.Processor{Gitrepo: repository, Module: "app", Concurrency: 1, ResolvedCommit: "c1", RequestedPartition: uint32(partition)}
	w.create(&messages.Object{Name: name, Kind: messages.Kind_KIND_PROCESSOR, Spec: &messages.Object_Processor{Processor: p}}, &messages.Function{Name: "f"})
}

func (w *world) addSocket(name, processor, queue string) {
	s := &messages.Socket{Processor: processor, Queue: queue, Function: "f"}
	w.create(&messages.Object{Name: name, Kind: messages.Kind_KIND_SOCKET, Spec: &messages.Object_Socket{Socket: s}})
}

func (w *world) addSource(name, connection, target string) *messages.Object {
	s := &messages.Source{From: connection + "/topic", To: target}
	return w.create(&messages.Object{Name: name, Kind: messages.Kind_KIND_SOURCE, Spec: &messages.Object_Source{Source: s}})
}

func (w *world) updateSource(field string, s *messages.Source) {
	w.apply(&messages.Update{Kind: messages.Kind_KIND_SOURCE, Name: "orders", Fields: []string{"source." + field}, Object: &messages.Object{Spec: &messages.Object_Source{Source: s}}})
}

func (w *world) pauseNetwork(paused bool) {
	w.apply(&messages.Update{Kind: messages.Kind_KIND_NETWORK, Name: "net", Fields: []string{"network.paused"},
		Object: &messages.Object{Spec: &messages.Object_Network{Network: &messages.Network{Paused: paused}}}})
}

func (w *world) delete(kind messages.Kind, name string) {
	w.apply(&messages.Delete{Kind: kind, Name: name, Force: true})
}
