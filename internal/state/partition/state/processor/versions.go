package processor

import (
	"encoding/binary"
	"slices"
	"strings"

	"github.com/elasticcode/flow/internal/state/partition/state/codec"
	"github.com/elasticcode/flow/internal/state/partition/state/ready"
	"github.com/elasticcode/flow/messages"
)

// External nodes can run other versions than the current one. Their slots take only pinned calls.

// VersionQueue holds the calls of one socket that wait for a slot of one version.
type VersionQueue struct {
	Version string
	Socket  uint32
	Woken   bool // its calls are durable calls that have started
	ready.Queue
}

// Name returns the name under which the queue's entries are stored.
func (q *VersionQueue) Name() ready.Name { return ready.OfVersion(q.Socket, q.Version, q.Woken) }

// VersionQueue returns a queue, and adds it if it is missing.
func (p *Processor) VersionQueue(version string, socket uint32, woken bool) *VersionQueue {
	for _, q := range p.VersionQueues {
		if q.Version == version && q.Socket == socket && q.Woken == woken {
			return q
		}
	}
	q := &VersionQueue{Version: version, Socket: socket, Woken: woken}
	p.VersionQueues = append(p.VersionQueues, q)
	return q
}

// Rotate moves a queue behind the others, or removes it if it is empty.
func (p *Processor) Rotate(q *VersionQueue) {
	if p.VersionQueues = slices.DeleteFunc(p.VersionQueues, func(other *VersionQueue) bool { return other == q }); q.Calls > 0 {
		p.VersionQueues = append(p.VersionQueues, q)
	}
}

// Routes reports whether some calls may be unable to use a slot of the current version.
func (p *Processor) Routes() bool {
	return len(p.VersionQueues)+len(p.Config.GetVersions())+len(p.Config.GetMissing())+len(p.Config.GetMissingMethods()) > 0 || p.NodesDiffer()
}

// HasNode reports whether a version other than the current one has a ready node.
func (p *Processor) HasNode(version string) bool {
	_, found := slices.BinarySearch(p.Config.GetVersions(), version)
	return found
}

// CanRun reports whether some node has a version or commit, or can build it.
func (p *Processor) CanRun(commit string) bool {
	return messages.CanPrepare(p.Config.GetCommit(), commit) || p.HasNode(commit)
}

// Lacks reports whether the current version lacks a function.
func (p *Processor) Lacks(function string) bool {
	_, found := slices.BinarySearch(p.Config.GetMissing(), function)
	return found
}

// MissingMethod returns the entry of a method that the current code lacks, or nil.
func (p *Processor) MissingMethod(function string) *messages.MissingMethod {
	all := p.Config.GetMissingMethods()
	if at, found := slices.BinarySearchFunc(all, function, func(m *messages.MissingMethod, f string) int { return strings.Compare(m.Function, f) }); found {
		return all[at]
	}
	return nil
}

// IsAbsent reports whether a function is a missing method that no other version runs.
func (p *Processor) IsAbsent(function string) bool {
	m := p.MissingMethod(function)
	return m != nil && m.Version == ""
}

// versionSlot is a slot of another version that takes another call.
type versionSlot struct {
	index   uint16
	version int // position in the configuration's versions
	leases  int
}

func (c *Credits) findVersionSlot(index uint16) (int, bool) {
	return slices.BinarySearchFunc(c.versions, index, func(s versionSlot, index uint16) int { return int(s.index) - int(index) })
}

func (c *Credits) closeVersionSlot(index uint16) {
	if at, found := c.findVersionSlot(index); found {
		c.versions = slices.Delete(c.versions, at, at+1)
	}
}

// SetVersionSlot records whether a slot takes a call of its version. It must be repeated for all slots
// when the configuration changes.
func (p *Processor) SetVersionSlot(index uint16, commit string, leases int, open bool) {
	c := &p.Credits
	c.closeVersionSlot(index)
	if version, found := slices.BinarySearch(p.Config.GetVersions(), commit); found && open {
		at, _ := c.findVersionSlot(index)
		c.versions = slices.Insert(c.versions, at, versionSlot{index, version, leases})
	}
}

// VersionLoad returns what SetVersionSlot has recorded. The version is empty if the slot takes no such call.
func (p *Processor) VersionLoad(index uint16) (version string, leases int) {
	at, found := p.Credits.findVersionSlot(index)
	if !found {
		return "", 0
	}
	s := p.Credits.versions[at]
	return p.Config.Versions[s.version], s.leases
}

// Availability reports whether a version has a slot for another call.
type Availability int

// The values of Availability.
const (
	Busy    Availability = iota // all its slots are full, or it has none
	Limited                     // a slot is idle, but the processor's concurrency is in use
	Free
)

// VersionSlot returns the least loaded slot of another version. affinity is the index plus 1 of a slot
// that wins a tie.
func (p *Processor) VersionSlot(version string, affinity uint32, alone bool) (index uint16, result Availability) {
	wanted, found := slices.BinarySearch(p.Config.GetVersions(), version)
	full, over := p.Credits.full()
	least, atCallLimit := messages.MaxWindow, p.Credits.AtCallLimit()
	for _, s := range p.Credits.versions {
		switch {
		case !found || s.version != wanted || !p.Credits.Suits(s.index, alone):
		case atCallLimit || !p.Credits.IsWide(s.index) && (full && s.leases == 0 || over && p.Credits.isStrict()):
			result = max(result, Limited)
		case s.leases < least || s.leases == least && uint32(s.index)+1 == affinity:
			index, least, result = s.index, s.leases, Free
		}
	}
	return index, result
}

func (p *Processor) appendVersions(b []byte) []byte {
	b = binary.AppendUvarint(b, uint64(len(p.VersionQueues)))
	for _, q := range p.VersionQueues {
		b = q.Append(codec.Flag(binary.AppendUvarint(codec.Text(b, q.Version), uint64(q.Socket)), q.Woken))
	}
	b = binary.AppendUvarint(b, uint64(len(p.Credits.versions)))
	for _, s := range p.Credits.versions {
		b = binary.AppendUvarint(binary.AppendUvarint(binary.AppendUvarint(b, uint64(s.index)), uint64(s.version)), uint64(s.leases))
	}
	return b
}

func readVersions(r *codec.Reader) (queues []*VersionQueue, slots []versionSlot) {
	for range r.Uint() {
		queues = append(queues, &VersionQueue{r.Text(), uint32(r.Uint()), r.Flag(), ready.Read(r)})
	}
	for range r.Uint() {
		slots = append(slots, versionSlot{uint16(r.Uint()), int(r.Uint()), int(r.Uint())})
	}
	return queues, slots
}
