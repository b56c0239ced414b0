// Package processor keeps what a partition knows of a processor: how it was
// configured, the credits that its slots gave, and whose turn it is to use them.
package processor

import (
	"bytes"
	"encoding/binary"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/fault/plant"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/state/cache"
	"github.com/elasticcode/flow/internal/state/partition/state/codec"
	"github.com/elasticcode/flow/internal/state/partition/state/ratelimit"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/rate"
)

// Keys:
//
//	P/ id   configuration: protobuf ConfigureProcessor
//	p/ id   credits and turns: rewritten with each call
const (
	configs = "P/"
	states  = "p/"
)

// What a processor's state says in one byte, behind its number of sockets.
const (
	leaving   = 1 << iota
	pinned    // a number follows; never below feature level 3
	versioned // the queues and slots of other versions follow; never below LevelExternal
	beating   // the free beat slots follow; never below LevelBeatSlots
	mixed     // the kinds of the slots follow; never below LevelConcurrency
	grouped   // the groups of the slots follow; never below LevelNodeQueues
	limited   // the turns of shared limits follow; never below LevelSharedLimits
	waiting   // the numbers of waiting calls follow; never below Level070
)

// Running is the status in which a processor's calls are leased.
const Running = "running"

// Processor is code that sockets share, and the slots that run it.
type Processor struct {
	ID      string
	Config  *messages.ConfigureProcessor // nil: not known yet
	Sockets uint64                       // sockets in front of it that are not removed
	Leaving bool                         // goes with its last socket
	Pinned  uint64                       // the latest moment of the model, as an index of its log, as of which a workflow was sent that runs here
	Turns   Turns
	Limits  LimitTurns
	Credits Credits
	Loans   Loans

	VersionQueues []*VersionQueue // none is empty; the first is served next

	Limit rate.Limit      // how often its calls may be leased
	Pace  ratelimit.Limit // how far that is used up
}

// Leases says whether its calls may be leased.
func (p *Processor) Leases() bool {
	_, rests := p.Pace.Rests()
	return p.Config.GetStatus() == Running && !rests
}

// SavesWorkflows reports whether the processor has no code of its own, and only holds saved workflows.
func (p *Processor) SavesWorkflows() bool {
	return p.Config.GetBuiltinEcho() && len(p.Config.GetCode().GetOverrides()) > 0
}

// Configs remembers configurations.
type Configs = cache.Cache[string, *messages.ConfigureProcessor]

// Load reads a processor; one that is not known yet is empty. Its configuration is
// one of those that are remembered, which may be nil, and must not be changed.
func Load(view kv.View, id string, recent *Configs) *Processor {
	p := &Processor{ID: id}
	if value, ok := view.Get(append([]byte(configs), id...)); ok {
		if p.Config, ok = recent.Of(id, value); !ok {
			p.Config = new(messages.ConfigureProcessor)
			if err := proto.Unmarshal(value, p.Config); err != nil {
				codec.Fail("cannot decode the configuration of processor %s: %v", id, err)
			}
			recent.Add(id, bytes.Clone(value), p.Config)
		}
		if p.Config.Ratelimit != "" {
			p.Limit, _ = rate.Parse(p.Config.Ratelimit) // the model has looked; what is not understood is none
			p.Pace = ratelimit.Load(view, ratelimit.OfProcessor(id))
		}
	}
	if value, ok := view.Get(append([]byte(states), id...)); ok {
		r := codec.Reader{What: "state of a processor", Rest: value}
		p.Sockets = r.Uint()
		flags := r.Bytes(1)[0]
		if p.Leaving = flags&leaving != 0; flags&pinned != 0 {
			p.Pinned = r.Uint()
		}
		var slots []versionSlot
		if flags&versioned != 0 {
			p.VersionQueues, slots = readVersions(&r)
		}
		var beat []uint16
		if flags&beating != 0 {
			beat = readBeat(&r)
		}
		var kinds []slotKind
		if flags&mixed != 0 {
			kinds = readKinds(&r)
		}
		var groups []uint32
		if flags&grouped != 0 {
			groups = readGroups(&r)
		}
		if flags&limited != 0 {
			p.Limits = readLimitTurns(&r)
		}
		var waits []byte
		if flags&waiting != 0 {
			waits = readWaiting(&r)
		}
		p.Turns = readTurns(&r)
		p.Credits = readCredits(&r)
		p.Credits.kinds, p.Credits.groups = kinds, groups
		p.Credits.beat, p.Credits.waiting = beat, waits
		p.Credits.versions = slots
	}
	if !plant.On(plant.LimitNotKept) {
		p.Credits.Limit(int(p.Config.GetConcurrency()))
		p.Credits.SetStrict(p.Config.GetStrict())
	}
	p.Credits.LimitCalls(int(p.Config.GetCallLimit()))
	if len(p.Config.GetLenders()) > 0 {
		p.loadLoans(view)
	}
	return p
}

// SaveState writes credits and turns.
func (p *Processor) SaveState(tx kv.Tx) {
	b := binary.AppendUvarint(make([]byte, 0, 64+len(p.Credits.load)), p.Sockets)
	flags := byte(0)
	if p.Leaving {
		flags |= leaving
	}
	if p.Pinned != 0 {
		flags |= pinned
	}
	if len(p.VersionQueues)+len(p.Credits.versions) > 0 {
		flags |= versioned
	}
	if len(p.Credits.beat) > 0 {
		flags |= beating
	}
	if len(p.Credits.kinds) > 0 {
		flags |= mixed
	}
	if len(p.Credits.groups) > 0 {
		flags |= grouped
	}
	if !p.Limits.isEmpty() {
		flags |= limited
	}
	if len(p.Credits.waiting) > 0 {
		flags |= waiting
	}
	if b = append(b, flags); p.Pinned != 0 {
		b = binary.AppendUvarint(b, p.Pinned)
	}
	if flags&versioned != 0 {
		b = p.appendVersions(b)
	}
	if flags&beating != 0 {
		b = appendBeat(b, p.Credits.beat)
	}
	if flags&mixed != 0 {
		b = appendKinds(b, p.Credits.kinds)
	}
	if flags&grouped != 0 {
		b = appendGroups(b, p.Credits.groups)
	}
	if flags&limited != 0 {
		b = p.Limits.append(b)
	}
	if flags&waiting != 0 {
		b = appendWaiting(b, p.Credits.waiting)
	}
	b = p.Credits.append(p.Turns.append(b))
	tx.Set(append([]byte(states), p.ID...), b)
	if !p.Limit.None() {
		p.Pace.Save(tx, ratelimit.OfProcessor(p.ID))
	}
}

// SaveConfig writes the configuration.
func (p *Processor) SaveConfig(tx kv.Tx) {
	b, err := proto.MarshalOptions{Deterministic: true}.Marshal(p.Config)
	if err != nil {
		codec.Fail("cannot encode the configuration of processor %s: %v", p.ID, err)
	}
	tx.Set(append([]byte(configs), p.ID...), b)
}

// Delete forgets the processor.
func (p *Processor) Delete(tx kv.Tx) {
	tx.Delete(append([]byte(configs), p.ID...))
	tx.Delete(append([]byte(states), p.ID...))
	tx.Delete(append([]byte(former), p.ID...))
	if _, ok := tx.Get(sourcesKey(p.ID)); ok { // older replicas do not write this deletion
		tx.Delete(sourcesKey(p.ID))
	}
	DropCounts(tx, p.ID)
	for _, until := range archivedEnds(tx, p.ID) {
		tx.Delete(archiveKey(p.ID, until))
	}
}

// All gives every processor, by id.
func All(view kv.View) (all []*Processor) {
	var found []string
	for k := range view.Scan([]byte(states), kv.PrefixEnd([]byte(states))) {
		found = append(found, string(k[len(states):]))
	}
	for _, id := range found {
		all = append(all, Load(view, id, nil))
	}
	return all
}
