package checkers

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/internal/state/partition"
	"github.com/elasticcode/flow/internal/state/partition/invariants"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/raftstore"
	"github.com/elasticcode/flow/sim/audit"
	"github.com/elasticcode/flow/sim/twin"
)

const (
	promiseReplay     = "a replica's state equals a replay of its whole log"
	promiseInvariants = "the state's invariants hold"
)

// replayed is a group whose log was applied anew from its first entry, without
// snapshots, restarts or other replicas.
type replayed struct {
	group messages.GroupID
	state *kv.Map
	done  []done

	versions versionWatch
}

// done is a command, and what it was answered and caused.
type done struct {
	at      int64
	now     int64 // time of the entry, microseconds
	command proto.Message
	result  messages.Result
	loans   []sentLoan // of the whole entry, in its last command
}

// MachineOf is the state machine of a group. It has no cache, so a replica with a stale one differs from it.
func MachineOf(group messages.GroupID) raftstore.Machine {
	if group == messages.Meta {
		return raftstore.OneByOne(model.Machine{Supports: messages.FeatureLevel}.Apply)
	}
	return &partition.Machine{Group: group, Supports: messages.FeatureLevel, Uncached: true}
}

// hashes are those that replicas told of a group, by what they are of and index.
type hashes map[string]Entry

func hashesOf(h History) hashes {
	all := hashes{}
	for _, e := range h {
		if f := strings.Fields(e.Line); len(f) == 4 && (f[0] == "applied" || f[0] == "state") {
			if at := strings.Join(f[:3], " "); all[at].Line == "" {
				all[at] = e
			}
		}
	}
	return all
}

// replay applies a group's log, and compares what comes of it with what the
// replicas told.
func replay(group messages.GroupID, log *Log, told hashes) (r *replayed, broken []Violation) {
	r = &replayed{group: group, state: kv.NewMap()}
	machine := MachineOf(group)
	for _, index := range log.indexes() {
		c := log.entries[index]
		over := kv.NewOverlay(r.state)
		results, err := r.apply(machine, over, index, c)
		if err != nil {
			return r, append(broken, Violation{promiseReplay, c.At, fmt.Sprintf("entry %d of group %d: %v", index, group, err)})
		}
		r.state.Commit(over)
		if v := r.sound(index, c.At); v != nil {
			return r, append(broken, *v)
		}
		for _, what := range []struct {
			name string
			hash func() uint64
		}{
			{"applied", func() uint64 { return ShortHash(twin.EncodeResults(results)) }},
			{"state", func() uint64 { return ShortHash(twin.EncodeState(r.state)) }},
		} {
			at := fmt.Sprintf("%s %d %d", what.name, group, index)
			if e, ok := told[at]; ok && e.Line != fmt.Sprintf("%s %016x", at, what.hash()) {
				broken = append(broken, Violation{promiseReplay, e.At, fmt.Sprintf("%s reported %q, but replaying the log produces %016x", e.Machine, e.Line, what.hash())})
			}
		}
	}
	return r, broken
}

// checkedEvery says after which entries of a partition its whole state is
// checked, which costs as much as there are calls; the model is small.
const checkedEvery = 100

// sound checks the invariants of the state after an entry.
func (r *replayed) sound(index uint64, at int64) *Violation {
	check := invariants.Check
	if r.group == messages.Meta {
		check = model.Check
		if len(r.done) > 0 {
			if problem := r.versions.observe(r.state, r.done[len(r.done)-1].now); problem != "" {
				return &Violation{promiseVersions, at, problem}
			}
		}
	} else if index%checkedEvery != 0 {
		return nil
	}
	if err := check(r.state); err != nil {
		return &Violation{promiseInvariants, at, fmt.Sprintf("group %d after entry %d: %s", r.group, index, strings.ReplaceAll(err.Error(), "\n", "; "))}
	}
	return nil
}

// apply applies one entry, and keeps its commands with their results.
func (r *replayed) apply(machine raftstore.Machine, tx kv.Tx, index uint64, c Committed) ([]messages.Result, error) {
	entry, err := messages.DecodeEntry(c.Entry)
	if err != nil {
		return nil, err
	}
	results, err := machine.ApplyEntry(tx, index, entry.Time, entry.Commands)
	if err != nil {
		return nil, err
	}
	all, err := r.withoutLanes(index, entry, results)
	if err == nil && len(all) > 0 && r.group != messages.Meta {
		all[len(all)-1].loans, err = loansSent(r.state, tx)
	}
	for _, d := range all {
		d.at, d.now = c.At, entry.Time
		r.done = append(r.done, d)
	}
	return results, err
}

// ApplyEntry applies a partition's entry to tx, which must be an empty overlay of state. It returns the
// entry's commands, with the items of a lane instead of the lane.
func ApplyEntry(group messages.GroupID, state *kv.Map, tx kv.Tx, index uint64, c Committed) (commands []proto.Message, err error) {
	r := &replayed{group: group, state: state}
	_, err = r.apply(MachineOf(group), tx, index, c)
	for _, d := range r.done {
		commands = append(commands, d.command)
	}
	return commands, err
}

// ShortHash is how the host hashes for guests.
func ShortHash(b []byte) uint64 {
	sum := sha256.Sum256(b)
	return binary.LittleEndian.Uint64(sum[:])
}

// CheckLogs replays all logs and judges what they gave. It also returns notes of events that only the logs show.
func CheckLogs(logs Logs, h History) (broken []Violation, notes History) {
	told := hashesOf(h)
	var all []*replayed
	var events []audit.Event // of all partitions
	for _, group := range logs.groups() {
		r, wrong := replay(group, logs[group], told)
		broken = append(broken, wrong...)
		all = append(all, r)
		broken = append(broken, checkClocks(r.done, h)...)
		broken = append(broken, checkErasures(r, h)...)
		if group == messages.Meta {
			broken = append(append(broken, checkPool(r.state, h)...), checkLinks(r.done, h)...)
			broken = append(broken, checkForming(r.done, h)...)
			continue
		}
		notes = append(notes, claimNotes(r.done)...)
		leases := followLog(r.done)
		broken = append(append(broken, leases.broken...), checkOverlap(leases.fenced, h)...)
		broken = append(append(broken, checkBalance(leases.losses, h)...), checkSilences(leases.losses, h)...)
		own := leases.eventsIn(group)
		events = append(events, own...)
		broken = append(broken, checkCostsOf(r.done, own)...)
		broken = append(broken, checkPace(r.done)...)
		broken = append(broken, checkReleased(r.done, h)...)
		if err := invariants.Check(r.state); err != nil {
			broken = append(broken, Violation{promiseInvariants, lastAt(r.done), fmt.Sprintf("partition %d: %s", group, strings.ReplaceAll(err.Error(), "\n", "; "))})
		}
	}
	if len(all) > 0 && all[0].group == messages.Meta {
		broken = append(broken, checkDivided(all[0], events)...)
	}
	return slices.Concat(broken, checkCode(events, h), checkRecords(all, h)), append(notes, shardNotes(events)...)
}

func lastAt(all []done) int64 {
	if len(all) == 0 {
		return 0
	}
	return all[len(all)-1].at
}
