package scenario

import (
	"math/rand/v2"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/internal/state/outbox"
	"github.com/elasticcode/flow/internal/state/partition/partitiontest"
	"github.com/elasticcode/flow/internal/state/scenario/script"
	"github.com/elasticcode/flow/internal/testsupport/conditions"
	"github.com/elasticcode/flow/messages"
)

// record adds a command that is about to be applied to the log that the conditions replay. A partition's
// log has the content of a delivery instead, because the conditions must read and change it.
func (g *group) record(now int64, m proto.Message, c messages.Command) {
	if d, ok := m.(*messages.Deliver); ok && g.id != messages.Meta {
		if outbox.Accepted(g.state, messages.GroupID(d.From), d.Seq) {
			return
		}
		c = outbox.Unpack(d)[0].Command // the engine delivers one message at a time
	}
	g.log.Add(g.index, now, c)
	decoded, err := c.Decode()
	script.Check(err)
	switch m := decoded.(type) {
	case *messages.ConfigureProcessor:
		g.processors[m.Processor] = m
	case *messages.ConfigureSocket:
		g.sockets[m.Socket] = m
	}
}

// Finish replays the logs under the conditions of package conditions. The model gets only restarts,
// because its other conditions are private to its own tests.
func (w *world) Finish() {
	if len(w.groups) == 0 {
		return
	}
	w.t.Logf("the network has ended at feature level %d", model.FeatureLevel(w.model()))
	if conditions.IsStepwise(w.t) {
		w.repeatStepwise()
	}
	if wantsTwins() {
		w.compareTwins(variants(w.t, w.twinnable(), twinCount()))
	}
	for _, g := range w.partitions() {
		if len(g.processors) > 0 {
			(&partitiontest.Scenario{Group: g.id, Log: &g.log, State: g.state, Now: w.now}).Suite().Run(w.t)
		}
	}
	if !slices.Contains(conditions.Selected(w.t), conditions.Restart) {
		return
	}
	start := func() conditions.Machine { return newMachine(messages.Meta, 0) }
	suite := conditions.Suite{conditions.Restart: func(random *rand.Rand) {
		conditions.WithRestarts(w.meta().log.Baseline(start()), start, random)
	}}
	if err := suite.Try(w.t, conditions.Restart); err != nil {
		w.t.Errorf("the model differs after a restart: %v", err)
	}
}

func skipConditions(w *world, l *script.Line) {
	known := []conditions.Condition{conditions.Large, conditions.Restart, conditions.Downtime, conditions.Unrelated, conditions.Twin,
		conditions.Invariants, conditions.Leaks, conditions.Stepwise}
	for _, name := range l.Words {
		if !slices.Contains(known, conditions.Condition(name)) {
			l.Fatalf("unknown condition %q; choose from: %v", name, known)
		}
		conditions.Skip(w.t, l.Text("reason", ""), conditions.Condition(name))
	}
}
