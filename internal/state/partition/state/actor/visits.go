package actor

import (
	"encoding/binary"
	"strings"

	"github.com/cespare/xxhash/v2"
	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/state/codec"
	"github.com/elasticcode/flow/internal/state/partition/state/keyed"
	"github.com/elasticcode/flow/messages"
)

const (
	erasures   = "A/k/"
	lastVisit  = "A/l/"
	senders    = "A/o/"
	visits     = "A/t/"
	visitIndex = "A/u/"
)

// Visits returns an actor's visits, or nil if it has none.
func Visits(view kv.View, id keyed.ID) *messages.ActorVisits {
	value, ok := view.Get(id.StoreKey(visits))
	if !ok {
		return nil
	}
	list := new(messages.ActorVisits)
	if err := proto.Unmarshal(value, list); err != nil {
		codec.Fail("cannot decode the visits of an actor: %v", err)
	}
	return list
}

// HasVisits reports whether an actor has a visit.
func HasVisits(view kv.View, id keyed.ID) bool {
	_, ok := view.Get(id.StoreKey(visits))
	return ok
}

// ShownVisits returns what the methods of one of the class's actors learn of its visits.
func (c *Class) ShownVisits(view kv.View, name string) (shown []*messages.Visit) {
	if !c.HasVisits {
		return nil
	}
	for _, v := range Visits(view, keyed.ID{Scope: c.Scope, Name: name}).GetVisits() {
		shown = append(shown, &messages.Visit{Id: v.Id, Subject: v.Subject})
	}
	return shown
}

// VisitsVersion returns a number that changes with an actor's visits, and never returns to an earlier value.
// list is the result of Visits.
func VisitsVersion(view kv.View, list *messages.ActorVisits) uint64 {
	if list != nil {
		return list.Version
	}
	value, _ := view.Get([]byte(lastVisit))
	version, _ := binary.Uvarint(value)
	return version
}

// SaveVisits replaces an actor's visits. The list's version must be higher than all earlier ones.
func SaveVisits(tx kv.Tx, id keyed.ID, list *messages.ActorVisits) {
	for _, v := range Visits(tx, id).GetVisits() {
		UnindexVisit(tx, v.Server, id)
	}
	for _, v := range list.Visits {
		tx.Set(id.StoreKey(serverPrefix(v.Server)), []byte{})
	}
	if len(list.Visits) > 0 {
		value, err := proto.MarshalOptions{Deterministic: true}.Marshal(list)
		if err != nil {
			codec.Fail("cannot encode the visits of an actor: %v", err)
		}
		tx.Set(id.StoreKey(visits), value)
		return
	}
	tx.Delete(id.StoreKey(visits))
	tx.Set([]byte(lastVisit), binary.AppendUvarint(nil, list.Version))
}

// UnindexVisit removes an actor from those that VisitedBy returns for a server.
func UnindexVisit(tx kv.Tx, server string, id keyed.ID) { tx.Delete(id.StoreKey(serverPrefix(server))) }

func serverPrefix(server string) string { return string(codec.Text([]byte(visitIndex), server)) }

// VisitsOf returns the actor whose visits are at a store key, if it is such a key.
func VisitsOf(key []byte) (id keyed.ID, ok bool) {
	if ok = len(key) > len(visits) && string(key[:len(visits)]) == visits; ok {
		id, _ = keyed.ReadID(key[len(visits):])
	}
	return id, ok
}

// VisitedBy returns up to limit of the actors to which a server has visits.
func VisitedBy(view kv.View, server string, limit int) (ids []keyed.ID) {
	prefix := []byte(serverPrefix(server))
	for key := range view.Scan(prefix, kv.PrefixEnd(prefix)) {
		id, _ := keyed.ReadID(key[len(prefix):])
		if ids = append(ids, id); len(ids) == limit {
			break
		}
	}
	return ids
}

// VisitingServers returns the servers that have visits in the partition.
func VisitingServers(view kv.View) (servers []string) {
	from, end := []byte(visitIndex), kv.PrefixEnd([]byte(visitIndex))
	for found := true; found; {
		found = false
		for key := range view.Scan(from, end) {
			r := codec.Reader{What: "index of visits", Rest: key[len(visitIndex):]}
			server := r.Text()
			servers, from, found = append(servers, server), kv.PrefixEnd([]byte(serverPrefix(server))), true
			break
		}
	}
	return servers
}

// WithVisits returns the actors that have visits. It is for checks.
func WithVisits(view kv.View) (all []keyed.ID) {
	for key := range view.Scan([]byte(visits), kv.PrefixEnd([]byte(visits))) {
		id, _ := VisitsOf(key)
		all = append(all, id)
	}
	return all
}

// A Sender is a start of a node that has changed visits, and the number of its last command.
type Sender struct {
	Server string
	Number uint64
}

// loadSenders returns the two starts of a server's node that have changed visits last. One would not be enough,
// because a late command of an earlier start would replace the current one.
func loadSenders(view kv.View, server string) (starts []Sender) {
	value, _ := view.Get(sendersKey(server))
	for r := (codec.Reader{What: "senders of visits", Rest: value}); r.More(); {
		starts = append(starts, Sender{r.Text(), r.Uint()})
	}
	return starts
}

func sendersKey(server string) []byte {
	node, _, _ := strings.Cut(server, "/")
	return []byte(senders + node)
}

// LoadSender returns a server's record, which is zero if it has never changed a visit.
func LoadSender(view kv.View, server string) Sender {
	for _, s := range loadSenders(view, server) {
		if s.Server == server {
			return s
		}
	}
	return Sender{}
}

// Save writes a server's record.
func (s Sender) Save(tx kv.Tx) {
	value := s.append(nil)
	for _, other := range loadSenders(tx, s.Server) {
		if other.Server != s.Server {
			value = other.append(value)
			break
		}
	}
	tx.Set(sendersKey(s.Server), value)
}

func (s Sender) append(b []byte) []byte {
	return binary.AppendUvarint(codec.Text(b, s.Server), s.Number)
}

// erasureKey has only 16 bits of a hash, because no record may identify an erased actor.
func erasureKey(id keyed.ID) []byte {
	return binary.BigEndian.AppendUint16([]byte(erasures), uint16(xxhash.Sum64(id.StoreKey(""))))
}

// LastErasure returns when an actor with the same short hash was last erased, in microseconds, or 0.
func LastErasure(view kv.View, id keyed.ID) int64 {
	value, _ := view.Get(erasureKey(id))
	at, _ := binary.Varint(value)
	return at
}

// RecordErasure changes the result of LastErasure.
func RecordErasure(tx kv.Tx, id keyed.ID, now int64) {
	tx.Set(erasureKey(id), binary.AppendVarint(nil, max(now, LastErasure(tx, id)+1)))
}
