// Package socket keeps what a partition knows of a socket: how it was
// configured, and how its calls stand.
package socket

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/fault/plant"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/state/cache"
	"github.com/elasticcode/flow/internal/state/partition/state/codec"
	"github.com/elasticcode/flow/internal/state/partition/state/counters"
	"github.com/elasticcode/flow/internal/state/partition/state/gate"
	"github.com/elasticcode/flow/internal/state/partition/state/mailbox"
	"github.com/elasticcode/flow/internal/state/partition/state/metric"
	"github.com/elasticcode/flow/internal/state/partition/state/ratelimit"
	"github.com/elasticcode/flow/internal/state/partition/state/stateindex"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/rate"
)

// Keys:
//
//	k/ id          configuration: number(4) stage(1) protobuf ConfigureSocket
//	i/ number(4)   id
//	h/ number(4)   how its calls stand: rewritten with each of them
const (
	configs = "k/"
	numbers = "i/"
	states  = "h/"
)

// Stage is where a socket is in its life.
type Stage byte

const (
	Open     Stage = 0
	Draining Stage = 1 // takes no calls, goes when those it holds have ended
	Forced   Stage = 2 // takes no calls, those it holds are being cancelled
	Removed  Stage = 3 // its ended calls can still be read
	Queue    Stage = 4 // it stands for a queue: its calls are publishes, which end as they come
	Workflow Stage = 5 // it stands for workflows: its calls wait in no mailbox, and for no slot
	Asks     Stage = 7 // its calls are the asks to another socket's calls, and wait for replies
	Answers  Stage = 8 // its calls are the stored answers to another socket's calls, which end as they come
	Batches  Stage = 9 // its calls are the batches of another socket's calls, and are never queued
)

// Socket is an addressable endpoint in front of a task.
type Socket struct {
	ID     string
	Number uint32 // stands for the id in keys
	Stage  Stage
	Config *messages.ConfigureSocket

	Counts counters.Counts
	Box    mailbox.Box
	Ended  stateindex.Ended
	Leased uint64 // leases of its calls, those being aborted included
	Holder Holder
	Scheduling

	Gate    gate.Held // what waits at its gate
	Unsent  uint64    // placeholders that it holds back; see gate.Unsent
	Full    bool      // its mailbox is: the sockets whose plugs lead here are held back
	Stuffed []string  // inputs of its gate that are full, in their order: sockets that feed no other of its inputs are held back
	Blocked []string  // targets that have said that they are full
	Pending uint64    // runs that are exempt from their backpressure, and of which the mailbox may hold a call

	Limit rate.Limit      // how often its calls may be leased
	Pace  ratelimit.Limit // how far that is used up

	Sweep  int64     // when it looks next for ended calls to drop, microseconds; 0: it has none
	Fronts [4]uint64 // by terminal state: no ended call that is kept stands before it

	Metrics metric.Head

	RetainedBytes uint64 // the sum of Call.RetainedBytes over its finished calls
	Retries

	Relayed      counters.Counts // the part of Counts that follows calls in other shards
	RelayedTicks uint64          // the open ones among them that schedules have created

	Secret string // from which its durable calls derive their salts; it never changes once it is set
}

// Shown returns the counts that people see. A relayed call counts only in the shard that runs it.
func (s *Socket) Shown() *counters.Counts { return s.Counts.Without(s.Relayed) }

// String is what refusals call it.
func (k *Socket) String() string { return "socket " + k.Config.Name }

// CallName returns the name by which lists find the socket's calls.
func (s *Socket) CallName() string {
	if s.Stage == Batches {
		return messages.BatchSocket(s.Config.Name)
	}
	return s.Config.Name
}

// Front is where the ended calls that are kept begin, of those in one state.
func (s *Socket) Front(state messages.CallState) *uint64 {
	return &s.Fronts[state-messages.CallState_FINISHED]
}

// Holder is the call that holds an ordered socket: from its first lease to its
// end no other call of the socket is leased.
type Holder struct {
	Seq      uint64 // 0: none
	Priority int32
	Ready    bool // it is in the mailbox
}

// Leasable reports whether the socket may have a call to lease now.
func (s *Socket) Leasable() bool {
	return s.Stage < Forced && (s.Woken.Calls > 0 || s.CanStart())
}

// CanStart reports whether the socket may have a call to lease now, apart from woken calls. Under
// backpressure, only the calls of exempt runs count.
func (s *Socket) CanStart() bool {
	candidates := s.Box.Calls + s.Ready.Calls
	if s.HeldBack() != nil {
		candidates = s.Pending
	}
	return candidates > 0 && s.admits() && !s.rests()
}

// MayLease reports whether the socket lets a new or a woken call from a version's queue start now.
func (s *Socket) MayLease(woken bool) bool {
	return s.Stage < Forced && (woken || s.admits() && !s.rests())
}

// FullItemPlug returns an ITEM plug that leads to a full target, or nil.
func (s *Socket) FullItemPlug() *messages.PlugTo {
	for _, p := range s.Config.Plugs {
		if p.Type == messages.ItemPlug && !p.Cyclic && slices.Contains(s.Blocked, p.Target) {
			return p
		}
	}
	return nil
}

// Admits says whether a call that arrives now may be leased at once.
func (s *Socket) Admits() bool {
	return s.Box.Calls == 0 && s.Stage == Open && s.admits() && s.HeldBack() == nil && !s.rests()
}

func (s *Socket) rests() bool {
	_, rests := s.Pace.Rests()
	return rests
}

// Paused reports whether a user has paused the socket. A deletion ends the pause, because the socket
// could otherwise never be drained or resumed.
func (s *Socket) Paused() bool { return s.Config.Paused && s.Stage == Open }

func (s *Socket) admits() bool {
	if s.Paused() {
		return false
	}
	if !s.Config.Ordered {
		return true
	}
	return (s.Leased == 0 || plant.On(plant.OrderedTwo)) && (s.Holder.Seq == 0 || s.Holder.Ready)
}

// HeldBack gives a plug that leads to a full target; nil: there is none.
func (s *Socket) HeldBack() *messages.PlugTo {
	if len(s.Blocked) == 0 {
		return nil
	}
	for _, p := range s.Config.Plugs {
		if !p.Cyclic && slices.Contains(s.Blocked, p.Target) {
			return p
		}
	}
	return nil
}

// Crowded says whether the mailbox is full, and which inputs of the gate are: from
// when a bound is reached until half of it is free again.
func (s *Socket) Crowded() (full bool, stuffed []string) {
	return s.crowded(s.Config, s.Full, s.Stuffed)
}

// CrowdedAnew is like Crowded, were this the configuration, with bounds of which
// none was ever reached: full is what reaches them now.
func (s *Socket) CrowdedAnew(c *messages.ConfigureSocket) (full bool, stuffed []string) {
	return s.crowded(c, false, nil)
}

func (s *Socket) crowded(c *messages.ConfigureSocket, wasFull bool, wereStuffed []string) (full bool, stuffed []string) {
	if len(c.Incoming) == 0 && c.Queue == "" && len(c.Topics) == 0 || s.Stage != Open {
		return false, nil
	}
	calls, bytes := s.Backlog()
	full = over(calls, c.MaxLength, wasFull) || over(bytes, c.MaxLengthBytes, wasFull)
	if len(s.Gate) == 0 || gate.DeadLetters(c) {
		return full, nil
	}
	limit := int64(gate.Limit(c))
	for _, in := range gate.Inputs(c) {
		if over(s.Gate.Of(in.Key), limit, slices.Contains(wereStuffed, in.Key)) {
			stuffed = append(stuffed, in.Key)
		}
	}
	return full, stuffed
}

func over(n uint64, limit int64, was bool) bool {
	switch {
	case limit <= 0:
		return false
	case was:
		return n > uint64(limit)/2
	}
	return n >= uint64(limit)
}

// Empty says that it holds no call and no arrival, and nothing runs for it.
func (s *Socket) Empty() bool { return s.Held() == 0 && s.Leased == 0 }

// Held is the number of calls that have not ended, and of arrivals at the gate.
func (s *Socket) Held() uint64 { return s.Counts.Unended() + s.Gate.Total() }

// Configs remembers configurations.
type Configs = cache.Cache[string, *messages.ConfigureSocket]

// Load reads a socket. Its configuration is one of those that are remembered, which
// may be nil, and must not be changed.
func Load(view kv.View, id string, recent *Configs) (*Socket, bool) {
	value, ok := view.Get(append([]byte(configs), id...))
	if !ok {
		return nil, false
	}
	r := codec.Reader{What: "configuration of a socket", Rest: value}
	s := &Socket{ID: id, Number: r.Uint32(), Stage: Stage(r.Bytes(1)[0])}
	if s.Config, ok = recent.Of(id, r.Rest); !ok {
		s.Config = new(messages.ConfigureSocket)
		if err := proto.Unmarshal(r.Rest, s.Config); err != nil {
			codec.Fail("cannot decode the configuration of socket %s: %v", id, err)
		}
		recent.Add(id, bytes.Clone(r.Rest), s.Config)
	}
	if s.Config.Ratelimit != "" {
		s.Limit, _ = rate.Parse(s.Config.Ratelimit) // the model has looked; what is not understood is none
		s.Pace = ratelimit.Load(view, ratelimit.OfSocket(s.Number))
	}
	s.loadState(view)
	return s, true
}

func (s *Socket) loadState(view kv.View) {
	s.Box.Socket, s.Ended.Socket = s.Number, s.Number
	if value, ok := view.Get(numbered(states, s.Number)); ok {
		s.readState(value)
	}
}

func (s *Socket) readState(value []byte) {
	r := codec.Reader{What: "state of a socket", Rest: value}
	s.Counts = counters.Read(&r)
	s.Box = mailbox.Read(&r, s.Number)
	s.Leased = r.Uint()
	if s.Holder.Seq = r.Uint(); s.Holder.Seq != 0 {
		s.Holder.Priority, s.Holder.Ready = int32(r.Int()), r.Flag()
	}
	s.Gate, s.Full = gate.ReadHeld(&r), r.Flag()
	for range r.Uint() {
		s.Stuffed = append(s.Stuffed, r.Text())
	}
	for range r.Uint() {
		s.Blocked = append(s.Blocked, r.Text())
	}
	s.Sweep = int64(r.Uint())
	for i := range s.Fronts {
		s.Fronts[i] = r.Uint()
	}
	for i := range s.Ended.Backs {
		s.Ended.Backs[i] = r.Uint()
	}
	if r.More() {
		s.Pending = r.Uint()
	}
	if r.More() {
		s.Scheduling = readScheduling(&r)
	}
	if r.More() {
		s.Metrics = metric.ReadHead(&r)
	}
	if r.More() {
		s.RetainedBytes = r.Uint()
	}
	if r.More() {
		s.Retries = Retries{r.Uint(), r.Uint()}
	}
	if r.More() {
		s.Relayed, s.RelayedTicks = counters.Read(&r), r.Uint()
	}
	if r.More() {
		s.Unsent = r.Uint()
	}
	if r.More() {
		s.Secret = r.Text()
	}
}

// SaveState writes how the socket's calls stand.
func (s *Socket) SaveState(tx kv.Tx) {
	b := s.Box.Append(s.Counts.Append(make([]byte, 0, 64+s.Metrics.SizeHint())))
	b = binary.AppendUvarint(b, s.Leased)
	b = binary.AppendUvarint(b, s.Holder.Seq)
	if s.Holder.Seq != 0 {
		b = codec.Flag(binary.AppendVarint(b, int64(s.Holder.Priority)), s.Holder.Ready)
	}
	b = codec.Flag(s.Gate.Append(b), s.Full)
	b = binary.AppendUvarint(b, uint64(len(s.Stuffed)))
	for _, input := range s.Stuffed {
		b = codec.Text(b, input)
	}
	b = binary.AppendUvarint(b, uint64(len(s.Blocked)))
	for _, target := range s.Blocked {
		b = codec.Text(b, target)
	}
	b = binary.AppendUvarint(b, uint64(s.Sweep))
	for _, front := range s.Fronts {
		b = binary.AppendUvarint(b, front)
	}
	for _, back := range s.Ended.Backs {
		b = binary.AppendUvarint(b, back)
	}
	hasUnsent := s.Unsent > 0 || s.Secret != ""               // never below Level080
	hasRelayed := s.Relayed != counters.Counts{} || hasUnsent // never below Level070
	hasRetries := s.Retries != Retries{} || hasRelayed
	if s.Metrics.Started() || s.RetainedBytes > 0 || hasRetries { // never below LevelMetrics
		b = s.Metrics.Append(s.append(binary.AppendUvarint(b, s.Pending)))
	} else if s.Scheduling != (Scheduling{}) { // never below LevelDurable
		b = s.append(binary.AppendUvarint(b, s.Pending))
	} else if s.Pending > 0 { // never below LevelExemptRuns
		b = binary.AppendUvarint(b, s.Pending)
	}
	if s.RetainedBytes > 0 || hasRetries { // never below LevelBlobs
		b = binary.AppendUvarint(b, s.RetainedBytes)
	}
	if hasRetries {
		b = binary.AppendUvarint(binary.AppendUvarint(b, s.Retrying), s.FailedAttempts)
	}
	if hasRelayed {
		b = binary.AppendUvarint(s.Relayed.Append(b), s.RelayedTicks)
	}
	if hasUnsent {
		b = binary.AppendUvarint(b, s.Unsent)
	}
	if s.Secret != "" {
		b = codec.Text(b, s.Secret)
	}
	tx.Set(numbered(states, s.Number), b)
	if !s.Limit.None() && !plant.On(plant.RateForgotten) {
		s.Pace.Save(tx, ratelimit.OfSocket(s.Number))
	}
}

// SaveConfig writes the socket's configuration and stage.
func (s *Socket) SaveConfig(tx kv.Tx) {
	b := append(binary.BigEndian.AppendUint32(nil, s.Number), byte(s.Stage))
	b, err := proto.MarshalOptions{Deterministic: true}.MarshalAppend(b, s.Config)
	if err != nil {
		codec.Fail("cannot encode the configuration of socket %s: %v", s.ID, err)
	}
	tx.Set(append([]byte(configs), s.ID...), b)
	tx.Set(numbered(numbers, s.Number), []byte(s.ID))
}

func numbered(prefix string, n uint32) []byte {
	return binary.BigEndian.AppendUint32([]byte(prefix), n)
}

// ID gives the id that a number stands for.
func ID(view kv.View, number uint32) string {
	value, ok := view.Get(numbered(numbers, number))
	if !ok {
		codec.Fail("socket number %d has no id", number)
	}
	return string(value)
}

// IsRemoved reports whether the socket with a number has been removed. It does not decode the
// socket's configuration.
func IsRemoved(view kv.View, number uint32) bool {
	value, _ := view.Get(append([]byte(configs), ID(view, number)...))
	r := codec.Reader{What: "configuration of a socket", Rest: value}
	return Stage(r.Bytes(5)[4]) == Removed
}

// All gives every socket, removed ones too, by number.
func All(view kv.View) (all []*Socket) {
	for _, id := range IDs(view) {
		s, ok := Load(view, id, nil)
		if !ok {
			codec.Fail("socket %s has a number and no configuration", id)
		}
		all = append(all, s)
	}
	return all
}

// IDs returns the IDs of all sockets, by number.
func IDs(view kv.View) (ids []string) {
	for _, id := range view.Scan([]byte(numbers), kv.PrefixEnd([]byte(numbers))) {
		ids = append(ids, string(id))
	}
	return ids
}

// Named returns the sockets whose CallName is name, by number. It decodes only the configurations that contain
// the name.
func Named(view kv.View, name string) (named []*Socket) {
	text := []byte(messages.BatchedSocket(name))
	var ids []string
	for key, value := range view.Scan([]byte(configs), kv.PrefixEnd([]byte(configs))) {
		if bytes.Contains(value, text) {
			ids = append(ids, string(key[len(configs):]))
		}
	}
	for _, id := range ids {
		if s, _ := Load(view, id, nil); s.CallName() == name {
			named = append(named, s)
		}
	}
	slices.SortFunc(named, func(a, b *Socket) int { return cmp.Compare(a.Number, b.Number) })
	return named
}

// Waiting gives the ids of the sockets that have calls which wait, or something at their gates. It
// reads no configurations: there may be thousands of sockets, and people who look each second.
func Waiting(view kv.View) (ids []string) {
	for _, s := range States(view) {
		if s.Counts.Queued+s.Gate.Total() > 0 {
			ids = append(ids, ID(view, s.Number))
		}
	}
	return ids
}

// States gives every socket as it stands, by number: its number and state, and nothing else.
func States(view kv.View) (all []*Socket) {
	for k, value := range view.Scan([]byte(states), kv.PrefixEnd([]byte(states))) {
		s := &Socket{Number: binary.BigEndian.Uint32(k[len(states):])}
		s.readState(value)
		all = append(all, s)
	}
	return all
}

// Standings tells how the sockets stand that have calls, or something at their gates. Like Waiting
// it reads no configurations.
func Standings(view kv.View) (all []*messages.Standing) {
	for _, s := range States(view) {
		counts := s.Shown()
		if counts.Total()+s.Gate.Total() == 0 {
			continue
		}
		all = append(all, &messages.Standing{Socket: ID(view, s.Number), Stuck: s.Full || len(s.Stuffed)+len(s.Blocked) > 0, Waiting: int64(counts.Queued + s.Gate.Total()),
			Failed: int64(counts.Failed + counts.Expired), Calls: int64(counts.Total())})
	}
	return all
}

// Home returns the home partition of a socket that has a route.
func (k *Socket) Home() messages.GroupID { return messages.GroupID(k.Config.Route.Partitions[0]) }

// WithPrefix returns the sockets whose IDs start with a prefix.
func WithPrefix(view kv.View, prefix string) (all []*Socket) {
	var found []string
	for key := range view.Scan([]byte(configs+prefix), kv.PrefixEnd([]byte(configs+prefix))) {
		found = append(found, string(key[len(configs):]))
	}
	for _, id := range found {
		s, _ := Load(view, id, nil)
		all = append(all, s)
	}
	return all
}

// SetDrained records whether a relay can still reopen a removed socket. The caller saves the configuration.
func (s *Socket) SetDrained(drained bool) {
	s.Config = proto.CloneOf(s.Config) // the original is shared with a cache
	s.Config.Drained = drained
}
