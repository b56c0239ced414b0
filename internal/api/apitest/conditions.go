package apitest

import (
	"encoding/json"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/conditions"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/internal/state/outbox"
	"github.com/elasticcode/flow/internal/state/partition"
	"github.com/elasticcode/flow/internal/state/partition/partitiontest"
	"github.com/elasticcode/flow/messages"
)

// Two conditions apply while a test runs, because they affect the API's own code. Results arrive as
// references, and the model's index advances with every command. The partitions' logs are replayed
// under all conditions when the test has passed.

// startConditions selects the conditions, and schedules the final checks.
func (w *world) startConditions() {
	w.conditions = conditions.Selected(w.T)
	w.T.Cleanup(func() {
		w.Mu.Lock()
		defer w.Mu.Unlock()
		if w.under(conditions.Invariants) {
			if err := model.Check(w.Groups[messages.Meta].state); err != nil {
				w.T.Error(err)
			}
		}
		for id, g := range w.Groups {
			if id != messages.Meta && partition.LastArrival(g.state) > 0 {
				(&partitiontest.Scenario{Group: id, Log: &g.log, State: g.state, Now: w.now}).Suite().Run(w.T)
			}
		}
	})
}

func (w *world) under(c conditions.Condition) bool { return slices.Contains(w.conditions, c) }

// record adds a command to the log. It unwraps deliveries, so that conditions can change their content.
func (g *group) record(now int64, m proto.Message, c messages.Command) {
	d, ok := m.(*messages.Deliver)
	if !ok {
		g.log.Add(g.index, now, c)
		return
	}
	for _, parcel := range outbox.Unpack(d) {
		g.log.Add(g.index, now, parcel.Command)
	}
}

// storeResult replaces a result with a reference, as an agent does if the result is large.
func (w *world) storeResult(to messages.GroupID, done *messages.Complete) {
	if len(done.Result) > messages.ChunkBytes || !json.Valid(done.Result) || len(messages.References(done.Result)) > 0 {
		return
	}
	r := messages.ReferenceTo(done.Result)
	w.Change(to, partitiontest.Chunk(r, done.Result, 0))
	done.Result = r.Value()
}
