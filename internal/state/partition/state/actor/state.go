package actor

import (
	"bytes"
	"encoding/binary"
	"iter"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/state/codec"
	"github.com/elasticcode/flow/internal/state/partition/state/keyed"
)

// State is an actor's committed state. The zero value means that the actor has none.
type State struct {
	Tag        string
	Updated    int64
	Affinity   uint32 // the index of the slot that wrote it, plus 1; 0 after a manual edit
	Node, Slot string
	JSON       []byte
}

// Load returns a copy of an actor's state.
func Load(view kv.View, id keyed.ID) State {
	value, ok := view.Get(id.StoreKey(states))
	if !ok {
		return State{}
	}
	return decode(bytes.Clone(value))
}

// Prefetch names the key of an actor's state, and that of its expiry if it expires.
func Prefetch(p kv.Prefetcher, id keyed.ID, expires bool) {
	if p.Prefetch(id.StoreKey(states)); expires {
		p.Prefetch(id.StoreKey(expiries))
	}
}

// Tag returns the tag of an actor's state, or "" if it has none.
func Tag(view kv.View, id keyed.ID) string {
	value, ok := view.Get(id.StoreKey(states))
	if !ok {
		return ""
	}
	return decode(value).Tag
}

// Exists reports whether an actor has state.
func Exists(view kv.View, id keyed.ID) bool {
	_, ok := view.Get(id.StoreKey(states))
	return ok
}

// In returns the actors of a class that have state. See keyed.Scan for after. A state's JSON is
// valid only until the next one is read.
func In(view kv.View, scope uint32, after *string) iter.Seq2[keyed.ID, State] {
	return func(yield func(keyed.ID, State) bool) {
		for id, value := range keyed.Scan(view, states, scope, after) {
			if !yield(id, decode(value)) {
				return
			}
		}
	}
}

func decode(value []byte) State {
	r := codec.Reader{What: "state of an actor", Rest: value}
	s := State{Tag: r.Text(), Updated: r.Int(), Affinity: uint32(r.Uint()), Node: r.Text(), Slot: r.Text()}
	s.JSON = r.Rest
	return s
}

// Save writes an actor's state.
func (s State) Save(tx kv.Tx, id keyed.ID) { tx.Set(id.StoreKey(states), s.encode()) }

func (s State) encode() []byte {
	b := codec.Text(make([]byte, 0, 24+len(s.Tag)+len(s.Node)+len(s.Slot)+len(s.JSON)), s.Tag)
	b = binary.AppendUvarint(binary.AppendVarint(b, s.Updated), uint64(s.Affinity))
	return append(codec.Text(codec.Text(b, s.Node), s.Slot), s.JSON...)
}

// Delete removes an actor's state.
func Delete(tx kv.Tx, id keyed.ID) { tx.Delete(id.StoreKey(states)) }

// Expiry records an actor's activity apart from its state, which may be large and unchanged.
type Expiry struct {
	Active int64 // when the actor's last call ended
	Timer  int64 // when its timer fires; 0 if nothing is recorded
}

// LoadExpiry reads an actor's expiry.
func LoadExpiry(view kv.View, id keyed.ID) Expiry {
	value, ok := view.Get(id.StoreKey(expiries))
	if !ok {
		return Expiry{}
	}
	r := codec.Reader{What: "expiry of an actor", Rest: value}
	return Expiry{r.Int(), r.Int()}
}

// Save writes an actor's expiry, or deletes it if it has no timer.
func (e Expiry) Save(tx kv.Tx, id keyed.ID) {
	if e.Timer == 0 {
		tx.Delete(id.StoreKey(expiries))
		return
	}
	tx.Set(id.StoreKey(expiries), binary.AppendVarint(binary.AppendVarint(nil, e.Active), e.Timer))
}

// ExpiryOf returns the actor whose expiry is at a store key, if it is such a key.
func ExpiryOf(key []byte) (id keyed.ID, ok bool) {
	if key, ok = bytes.CutPrefix(key, []byte(expiries)); ok {
		id, _ = keyed.ReadID(key)
	}
	return id, ok
}

// Delayed returns the number of an actor's delayed calls that are not reminders.
func Delayed(view kv.View, id keyed.ID) int64 {
	value, _ := view.Get(id.StoreKey(delays))
	n, _ := binary.Varint(value)
	return n
}

// AddDelayed changes the number that Delayed returns.
func AddDelayed(tx kv.Tx, id keyed.ID, delta int64) {
	if n := Delayed(tx, id) + delta; n == 0 {
		tx.Delete(id.StoreKey(delays))
	} else {
		tx.Set(id.StoreKey(delays), binary.AppendVarint(nil, n))
	}
}

// AllDelayed returns Delayed for each actor that has such calls. It is for checks.
func AllDelayed(view kv.View) map[keyed.ID]int64 {
	all := map[keyed.ID]int64{}
	for k, value := range view.Scan([]byte(delays), kv.PrefixEnd([]byte(delays))) {
		id, _ := keyed.ReadID(k[len(delays):])
		all[id], _ = binary.Varint(value)
	}
	return all
}

// Reminder is the open call that an actor has scheduled for one of its methods.
type Reminder struct {
	Actor  keyed.ID
	Method string
	Seq    uint64
	Every  int64 // milliseconds; 0 if it does not repeat
}

func reminderKey(id keyed.ID, method string) []byte { return append(id.StoreKey(reminders), method...) }

// LoadReminder returns an actor's reminder for a method.
func LoadReminder(view kv.View, id keyed.ID, method string) (Reminder, bool) {
	return ReminderAt(view, reminderKey(id, method))
}

// ReminderAt returns the reminder at a store key, if there is one.
func ReminderAt(view kv.View, key []byte) (Reminder, bool) {
	value, ok := view.Get(key)
	if !ok || !bytes.HasPrefix(key, []byte(reminders)) {
		return Reminder{}, false
	}
	return decodeReminder(key, value), true
}

func decodeReminder(key, value []byte) Reminder {
	id, method := keyed.ReadID(key[len(reminders):])
	r := codec.Reader{What: "reminder", Rest: value}
	return Reminder{id, string(method), r.Uint(), r.Int()}
}

// Reminders returns an actor's reminders, by method.
func Reminders(view kv.View, id keyed.ID) []Reminder {
	return scanReminders(view, id.StoreKey(reminders))
}

// AllReminders returns the reminders of all actors.
func AllReminders(view kv.View) []Reminder { return scanReminders(view, []byte(reminders)) }

func scanReminders(view kv.View, prefix []byte) (all []Reminder) {
	for k, value := range view.Scan(prefix, kv.PrefixEnd(prefix)) {
		all = append(all, decodeReminder(k, value))
	}
	return all
}

// Save writes the reminder.
func (r Reminder) Save(tx kv.Tx) {
	tx.Set(reminderKey(r.Actor, r.Method), binary.AppendVarint(binary.AppendUvarint(nil, r.Seq), r.Every))
}

// Delete removes the reminder.
func (r Reminder) Delete(tx kv.Tx) { tx.Delete(reminderKey(r.Actor, r.Method)) }

// Census returns all classes, and the actors that have a state or an expiry. It is for checks.
func Census(view kv.View) (scopes []uint32, withState, withExpiry []keyed.ID) {
	for k := range view.Scan([]byte(classes), kv.PrefixEnd([]byte(classes))) {
		scopes = append(scopes, binary.BigEndian.Uint32(k[len(classes):]))
	}
	ids := func(prefix string) (all []keyed.ID) {
		for k := range view.Scan([]byte(prefix), kv.PrefixEnd([]byte(prefix))) {
			id, _ := keyed.ReadID(k[len(prefix):])
			all = append(all, id)
		}
		return all
	}
	return scopes, ids(states), ids(expiries)
}
