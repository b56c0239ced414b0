package limit

import (
	"encoding/binary"
	"slices"

	"github.com/elasticcode/flow/internal/state/partition/state/codec"
	"github.com/elasticcode/flow/internal/state/partition/state/ratelimit"
	"github.com/elasticcode/flow/messages"
)

// This file has the parts of a limit that only a processor with shards needs. Package limits has the rules. They
// are at the end of the limit's record, and are omitted if they are all zero, as they are below Level080.

// Sharing is the state of a limit's exchange with the other shards. Its times are Unix microseconds, or 0.
type Sharing struct {
	StandIns uint64 // that this partition stores
	ReviewAt int64  // when the earliest of its timers fires

	// At home.
	Peers      []Peer // sorted by shard
	KeptUntil  int64  // the last place waits that long for a slot at home
	TrialUntil int64  // the oldest trial in another shard stops blocking its function then

	// In another shard.
	Held       []Held // in order of arrival
	AskedUntil int64  // the shard keeps its free slots that long for home's response
}

// Peer is a shard that has received grants recently.
type Peer struct {
	Shard       messages.GroupID
	Unconfirmed uint64 // grants that it has neither used nor returned
	Heard       bool   // it has used or returned one since the last check
	CheckAt     int64  // when it is checked for silence; 0 if it is silent
}

// Held is a grant whose call waits for a slot.
type Held struct {
	Seq, Queue uint64
	Until      int64 // when the grant is returned
}

// Expired is KeptUntil after that time, until a call at home starts or none waits.
const Expired = 1

// maxUnconfirmed limits the grants that are on their way to one shard, or wait there for a slot.
const maxUnconfirmed = 256

// IsAway reports whether another partition counts the limit's places.
func (l *Limit) IsAway() bool { return l.Home != 0 }

// KeyBlocked reports whether a key's own rules keep its calls from starting. Only home can know that.
func (l *Limit) KeyBlocked(k *Key) bool {
	cause, _ := k.Blocked(l.PerKey)
	return cause != "" && !l.IsAway()
}

// Peer returns the entry of a shard, or nil.
func (s *Sharing) Peer(shard messages.GroupID) *Peer {
	if i := slices.IndexFunc(s.Peers, func(p Peer) bool { return p.Shard == shard }); i >= 0 {
		return &s.Peers[i]
	}
	return nil
}

// HasOffer reports whether a queue at home has a call that could take a place. A shard gets no grants while it is
// silent, or while half of all places are on their way to it. A shard that fails cannot absorb them all then.
func (l *Limit) HasOffer(q *Queue) bool {
	if q.Offers.Len == 0 || q.Parked {
		return false
	}
	most := uint64(maxUnconfirmed)
	if places := l.Rules(l.Total).Concurrency; places > 0 {
		most = min(most, (places+1)/2)
	}
	p := l.Peer(q.Shard)
	return p == nil || p.CheckAt != 0 && p.Unconfirmed < most
}

// NeedsSlot reports whether a queue away from home has a call that only lacks a slot, as far as its shard knows.
func (l *Limit) NeedsSlot(q *Queue) bool {
	return q.Parked || slices.ContainsFunc(l.Held, func(h Held) bool { return h.Queue == q.Number })
}

// IsScarce reports whether one more start could block the next.
func (u *Usage) IsScarce(declared Rules) bool {
	rules := u.Rules(declared)
	return rules.Rate != "" || rules.CostRate != "" || rules.Concurrency > 0 && u.Running+1 >= rules.Concurrency
}

// StartRevocably counts an attempt in the limit and a key. It returns what RevokeStart needs.
func (l *Limit) StartRevocably(k *Key, now int64) (paces []byte) {
	start := func(u *Usage, declared Rules) {
		paces = u.pace.Append(paces)
		u.Start(declared, now)
		paces = u.pace.Append(paces)
	}
	start(&l.Usage, l.Total)
	start(&k.Usage, l.PerKey)
	return paces
}

// RevokeStart frees the place of an attempt that has not started. It also restores each rate, unless a later
// attempt has used it, which the next one would then follow too soon.
func (l *Limit) RevokeStart(k *Key, paces []byte) {
	r := &codec.Reader{What: "rates of a grant", Rest: paces}
	for _, u := range [...]*Usage{&l.Usage, &k.Usage} {
		u.Running--
		if before, after := ratelimit.Read(r), ratelimit.Read(r); u.pace == after {
			u.pace = before
		}
	}
}

func (l *Limit) hasSharing() bool {
	return l.IsAway() || l.Expected || l.StandIns > 0 || l.ReviewAt != 0 || l.KeptUntil != 0 || len(l.Peers) > 0
}

func (l *Limit) appendSharing(b []byte) []byte {
	b = appendUints(codec.Flag(b, l.Expected), uint64(l.Home), l.StandIns, uint64(l.ReviewAt), uint64(l.KeptUntil), uint64(l.AskedUntil), uint64(l.TrialUntil))
	for _, q := range l.Queues {
		b = codec.Flag(appendUints(b, uint64(q.Shard), q.Remote), q.Parked)
	}
	b = binary.AppendUvarint(b, uint64(len(l.Peers)))
	for _, p := range l.Peers {
		b = appendUints(codec.Flag(appendUints(b, uint64(p.Shard), p.Unconfirmed), p.Heard), uint64(p.CheckAt))
	}
	b = binary.AppendUvarint(b, uint64(len(l.Held)))
	for _, h := range l.Held {
		b = appendUints(b, h.Seq, h.Queue, uint64(h.Until))
	}
	return b
}

func (l *Limit) readSharing(r *codec.Reader) {
	l.Expected, l.Home = r.Flag(), messages.GroupID(r.Uint())
	l.Sharing = Sharing{StandIns: r.Uint(), ReviewAt: int64(r.Uint()), KeptUntil: int64(r.Uint()), AskedUntil: int64(r.Uint()), TrialUntil: int64(r.Uint())}
	for _, q := range l.Queues {
		q.Shard, q.Remote, q.Parked = messages.GroupID(r.Uint()), r.Uint(), r.Flag()
	}
	for range r.Uint() {
		l.Peers = append(l.Peers, Peer{messages.GroupID(r.Uint()), r.Uint(), r.Flag(), int64(r.Uint())})
	}
	for range r.Uint() {
		l.Held = append(l.Held, Held{r.Uint(), r.Uint(), int64(r.Uint())})
	}
}
