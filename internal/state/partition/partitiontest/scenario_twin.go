package partitiontest

import (
	"bytes"
	"encoding/binary"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/state/actor"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/processor"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/internal/testsupport/conditions"
	"github.com/elasticcode/flow/messages"
)

// twinPrefix starts the IDs of the twin's processors, sockets, queues and sessions.
const twinPrefix = "twin-"

// sharedKeys lists the prefixes of the keys that all processors of a partition write.
var sharedKeys = []string{"n", "x/", "B/", "D/", "N/p", "M/\x00\x00\x00\x00", "Mc/", "t/", "R/o/", "J/z/\x00\x00\x00\x00"}

// positions lists the fields that depend on how many sockets and calls a partition has had.
var positions = []string{"Call.scope", "Notified.actor", "state_id", "Step.holds", "Resumption.holds", "generation", "NamedSchedule.revision", "BlobRecord.names",
	"seq", "order", "ticket", "Call.group", "batch_seq", "LeasedBatch.members", "limit_queue", "Step.workflow"}

// blobOwner matches the ID in the address of a blob in an actor's state, which contains a scope.
var blobOwner = regexp.MustCompile(`Blobs/[^/]+`)

// twin is a second processor. It repeats the commands that create data, but none that delete it. Its
// functions, classes, actor IDs, keys, limits and schedules have the same names as the scenario's.
type twin struct {
	*conditions.Replica
	keys  map[string]bool   // that its commands have created
	calls map[string][]byte // its IDs for the scenario's started calls

	noSchedules bool // its schedules would change the revisions that the scenario's ticks name
}

// withTwin requires the same outcome beside a twin, and that the scenario changes none of its keys.
func (s *Scenario) withTwin(random *rand.Rand) {
	t := &twin{Replica: s.fork(kv.NewMap(), 0), keys: map[string]bool{}, calls: map[string][]byte{}}
	tolerance := conditions.Tolerance(func(f conditions.Field, want, got any) bool {
		if f.Is("ActorInfo.state") {
			return blobOwner.ReplaceAllString(want.(string), "") == blobOwner.ReplaceAllString(got.(string), "")
		}
		return f.Is(positions...) || isEditTag(want) && isEditTag(got)
	})
	last := len(s.steps())/2 + random.IntN(len(s.steps())+1) // the twin may stop with calls in flight
	t.noSchedules = slices.ContainsFunc(s.steps(), func(step conditions.Step) bool {
		_, ok := step.Commands()[0].(*messages.FireSchedules)
		return ok
	})
	for i, step := range s.steps() {
		t.MoveTo(step)
		global := overdue(t.Replica)
		if i <= last && !global {
			t.imitate(step)
		}
		before, commands := t.State.Clone(), s.commandsFor(t.Replica, step)
		for _, m := range commands {
			t.movePositions(step, m)
		}
		results := t.Apply(commands...)
		if global || slices.ContainsFunc(commands, isGlobal) {
			for j := range results {
				results[j].Effects = slices.DeleteFunc(results[j].Effects, t.ownsEffect)
			}
		} else {
			t.requireUntouched(step, before)
		}
		tolerance.Results(step, results)
	}
	s.sameCalls(t.Replica, tolerance)
	t.deleteOriginal()
}

// requireUntouched requires that the latest entry has changed none of the twin's keys.
func (t *twin) requireUntouched(entry any, before kv.View) {
	for w := range t.Writes.Writes() {
		conditions.Require(!t.keys[string(w.Key)] || conditions.SameAt(w.Key, before, t.State), "%v changed the twin's key %q", entry, w.Key)
	}
}

// deleteOriginal deletes the scenario's sockets and processors, which must not affect the twin.
func (t *twin) deleteOriginal() {
	fireTimers(t.Replica)
	var all []proto.Message
	for _, k := range socket.All(t.State) {
		if inModel(k) && !strings.HasPrefix(k.ID, twinPrefix) {
			all = append(all, &messages.RemoveSocket{Socket: k.ID, Force: true})
		}
	}
	for _, p := range processor.All(t.State) {
		if !strings.HasPrefix(p.ID, twinPrefix) {
			all = append(all, &messages.RemoveProcessor{Processor: p.ID})
		}
	}
	before := t.State.Clone()
	t.Apply(all...)
	t.requireUntouched("deleting the original", before)
}

// isGlobal reports whether a command applies to all processors.
func isGlobal(m proto.Message) bool {
	switch m.(type) {
	case *messages.Tick, *messages.SetFeatureLevel, *messages.SetDiskHold:
		return true
	}
	return false
}

// imitate applies a step to the twin, which may reject it.
func (t *twin) imitate(step conditions.Step) {
	for i, m := range step.Commands() {
		switch m.(type) {
		case *messages.ConfigureProcessor, *messages.ConfigureSocket, *messages.ConfigureLimits, *messages.ConfigureIndexes, *messages.ConfigureKey,
			*messages.OverrideLimit, *messages.Grant, *messages.Enqueue, *messages.EnqueueBatch, *messages.Complete, *messages.AppendItems,
			*messages.SetState, *messages.ImportActors, *messages.RewriteActors, *messages.StoreCode, *messages.ConfigureQueue, *messages.Bind, *messages.Publish:
		case *messages.ChangeSchedule:
			if t.noSchedules {
				continue
			}
		default:
			continue
		}
		if c, ok := m.(*messages.Complete); ok && startsWorkflow(c) {
			continue
		}
		conditions.Rewrite(m, t.rename)
		before := t.State.Clone()
		own, original := Starts(t.Apply(m)[0]), Starts(step.Results[i])
		for j := range min(len(own), len(original)) {
			t.calls[string(original[j].Call)] = own[j].Call
		}
		for w := range t.Writes.Writes() {
			if _, existed := before.Get(w.Key); !existed && !w.Delete && !conditions.HasPrefix(w.Key, sharedKeys...) {
				t.keys[string(w.Key)] = true
			}
		}
	}
}

// startsWorkflow reports whether a result contains an encoded workflow, whose sockets rename cannot reach.
func startsWorkflow(c *messages.Complete) bool {
	return len(c.Workflow) > 0 || slices.ContainsFunc(c.Changes.GetRequests(), func(r *messages.Request) bool { return len(r.Workflow) > 0 })
}

// rename returns the twin's value for a field that must be unique in a partition.
func (t *twin) rename(f conditions.Field, value any) any {
	switch v := value.(type) {
	case string:
		if f.Is("processor", "socket", "session", "queue", "sinks", "plug", "PlugTo.target", "PlugFrom.source") {
			return twinPrefix + v
		}
	case []byte:
		if id, ok := t.calls[string(v)]; ok {
			return id
		}
		if len(v) == len(messages.CallID{}) && f.Is("id", "first", "call", "ask", "tracking", "parent", "taskparent", "flowparent") {
			return messages.CallIDFrom(v).Alternate(messages.ScopeOf(twinPrefix, "")).Bytes()
		}
	}
	return value
}

func (t *twin) ownsEffect(effect proto.Message) bool {
	switch e := effect.(type) {
	case interface{ GetSession() string }:
		return strings.HasPrefix(e.GetSession(), twinPrefix)
	case *messages.Ended:
		return strings.HasPrefix(e.Call.Socket, twinPrefix)
	case *messages.Notified:
		return len(e.Actor) > 0 && strings.HasPrefix(actor.ProcessorOf(t.State, messages.CallIDFrom(e.Actor)), twinPrefix)
	}
	return false
}

// movePositions updates the positions of calls and the numbers of sockets in a command, because the twin's
// lie between them.
func (t *twin) movePositions(step conditions.Step, m proto.Message) {
	conditions.Rewrite(m, func(f conditions.Field, value any) any {
		if seq, ok := value.(uint64); ok && f.Is("Step.workflow", "EraseRemains.blocks", "PlaceGrant.seq", "GrantPlaces.deadlocked") {
			for _, rec := range records(step.Before) {
				if place, found := call.Find(t.State, rec.ID()); found && rec.Seq == seq {
					return place.Seq
				}
			}
		}
		if key, ok := value.([]byte); ok && f.Is("EraseRemains.cached") { // it starts with a socket's number
			for _, k := range socket.All(step.Before) {
				if rest, found := bytes.CutPrefix(key, binary.BigEndian.AppendUint32(nil, k.Number)); found {
					moved, _ := socket.Load(t.State, k.ID, nil)
					return append(binary.BigEndian.AppendUint32(nil, moved.Number), rest...)
				}
			}
		}
		return value
	})
}
