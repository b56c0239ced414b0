package partitiontest

import (
	"maps"
	"math/rand/v2"
	"slices"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/outbox"
	"github.com/elasticcode/flow/internal/state/partition"
	"github.com/elasticcode/flow/internal/state/partition/invariants"
	"github.com/elasticcode/flow/internal/state/partition/state/limit"
	"github.com/elasticcode/flow/internal/state/partition/state/move"
	"github.com/elasticcode/flow/internal/state/partition/state/processor"
	"github.com/elasticcode/flow/internal/state/partition/state/queue"
	"github.com/elasticcode/flow/internal/state/partition/state/ratelimit"
	"github.com/elasticcode/flow/internal/state/partition/state/sink"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/internal/testsupport/conditions"
	"github.com/elasticcode/flow/messages"
)

// permanent lists the prefixes of the keys that a partition keeps after everything has been deleted.
var permanent = []string{
	"n", "B/n", "N/p", "Mc/", "x/n/", "x/a/", "x/i/", // counters
	"k/", "i/", "h/", "f/", // the record of a deleted socket, which rejects late messages and ticks
	"J/x/g", // the newest answer to that socket that was dropped
	"v/",    // a node's ended sessions cannot be revived
	"B/l/",  // the next backup deletes the expired leases
	"R/g/",  // gaps in the clock
	"A/l/",  // the last version of any actor's visits
	"A/o/",  // a node's old commands cannot revive visits
	"A/k/",  // at most 65,536 times of erasures, which identify no actor
}

// checkLeaks deletes everything at the end of the scenario, and at a random step.
func (s *Scenario) checkLeaks(random *rand.Rand) {
	s.requireNoLeaks(s.fork(s.State, s.Now), random)
	if step, ok := s.lateStep(random); ok {
		s.requireNoLeaks(s.fork(step.After, step.Now), random)
	}
}

// lateStep returns a random step after the first third, which mostly sets up the scenario.
func (s *Scenario) lateStep(random *rand.Rand) (step conditions.Step, ok bool) {
	late := s.steps()[len(s.steps())/3:]
	if len(late) == 0 {
		return step, false
	}
	return late[random.IntN(len(late))], true
}

// requireNoLeaks deletes all objects, waits for retention, and requires that only permanent keys remain.
func (s *Scenario) requireNoLeaks(r *conditions.Replica, random *rand.Rand) {
	if tooLarge(r.State) {
		return
	}
	kept := slices.Clone(permanent)
	for _, k := range socket.All(r.State) {
		if k.Stage == socket.Removed && k.Config.Ratelimit != "" { // it was deleted below LevelRateCleanup
			kept = append(kept, string(ratelimit.OfSocket(k.Number)))
		}
	}
	r.Do(&messages.SetFeatureLevel{Level: messages.FeatureLevel})
	stages := []func(*conditions.Replica){endSessions, deleteObjects, cancelWorkflows}
	for _, i := range random.Perm(len(stages)) {
		stages[i](r)
	}
	conditions.NoError(invariants.Check(r.State))
	const year = 365 * 24 * 3600 * Second
	for range 200 {
		fireTimers(r)
		s.losePeers(r)
		if _, ok := partition.NextTimer(r.State); !ok {
			break
		}
		r.Now += 3 * year
	}
	conditions.NoError(invariants.Check(r.State))
	var leaked [][]byte
	for w := range r.State.Writes() {
		if !conditions.HasPrefix(w.Key, kept...) {
			leaked = append(leaked, w.Key)
		}
	}
	conditions.Require(len(leaked) == 0, "keys remain after deletion and retention: %q, with the calls %v", leaked, records(r.State))
}

func endSessions(r *conditions.Replica) {
	for _, session := range partition.Sessions(r.State) {
		r.Do(&messages.EndSession{Session: session})
	}
}

// cancelWorkflows cancels the calls that belong to no processor.
func cancelWorkflows(r *conditions.Replica) {
	for _, rec := range records(r.State) {
		if rec.Socket == messages.WorkflowSocket && rec.Finished == 0 {
			r.Apply(&messages.Cancel{Call: rec.Id, Force: true})
		}
	}
}

// deleteObjects sends what the model sends when all its objects are deleted by force.
func deleteObjects(r *conditions.Replica) {
	for _, k := range socket.All(r.State) {
		for _, p := range sink.Of(r.State, k.Number) {
			r.Do(&messages.RemoveSink{Sink: p.Sink})
		}
		for _, target := range k.Blocked {
			if _, local := socket.Load(r.State, target, nil); !local {
				r.Do(&messages.Throttle{Target: target, Sources: []string{k.ID}})
			}
		}
		if k.Config.Route != nil && processor.Load(r.State, k.Config.Processor, nil).Config == nil { // a new shard gets its sockets first
			r.Do(&messages.ConfigureProcessor{Processor: k.Config.Processor})
		}
		if inModel(k) {
			r.Do(&messages.RemoveSocket{Socket: k.ID, Force: true})
		}
	}
	for _, p := range processor.All(r.State) {
		r.Do(&messages.RemoveProcessor{Processor: p.ID})
	}
	for _, c := range move.All(r.State) {
		r.Do(&messages.ConfigureClass{Processor: c.Processor, Class: c.Class})
	}
	for _, id := range queue.IDs(r.State) {
		r.Do(&messages.RemoveQueue{Queue: id})
	}
	sources := []byte("G/")
	for key := range r.State.Clone().Scan(sources, kv.PrefixEnd(sources)) {
		r.Do(&messages.RemoveSource{Source: string(key[len(sources):])})
	}
}

// losePeers acknowledges the messages to other partitions, and ends the waits for their responses.
func (s *Scenario) losePeers(r *conditions.Replica) {
	peers := maps.Collect(outbox.Numbers(r.State))
	for _, l := range limit.All(r.State, "") {
		for standIn := range l.AllStandIns(r.State) {
			peers[limit.ShardOf(standIn)] = 0
		}
	}
	delete(peers, s.Group)
	for _, to := range slices.Sorted(maps.Keys(peers)) {
		r.Do(&messages.Delivered{To: uint32(to), Seq: outbox.Last(r.State, to)})
		tx := kv.NewOverlay(r.State)
		_, err := (&partition.Machine{Group: s.Group}).WriteOff(tx, 1, r.Now, partition.Loss{Partition: to})
		conditions.NoError(err)
		r.State.Commit(tx)
		r.Machine = s.warmMachine()
	}
}
