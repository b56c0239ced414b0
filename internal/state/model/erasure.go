package model

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/messages"
)

// These keys exist from LevelErasure on.
const (
	receipts        = "m/erasure/r/" // id(8): an Erasure
	erasureRequests = "m/erasure/q/" // id(8): the request of an incomplete erasure
	receiptCount    = "m/erasure/n"  // a number(8)
	releasing       = "m/erasure/w/" // id(8): empty; the erasure is in ERASURE_RELEASING
	purging         = "m/erasure/p/" // id(8): empty; the erasure is in ERASURE_PURGING
	awaitingBase    = "m/erasure/b/" // id(8): empty; the erasure needs a new base backup
	lastPurge       = "m/erasure/l"  // a RequestPurge with the highest indexes so far
	purgedThrough   = "m/erasure/s/" // node ID: the index(8) that the server has reported
	gainedReplica   = "m/erasure/g/" // node ID: the index(8) at which the server got a replica during a purge
)

const (
	maxReceipts = 100_000
	// backupPruneDelay is how long an expired backup can remain.
	backupPruneDelay = time.Hour
)

func erasureKey(prefix string, id uint64) []byte {
	return binary.BigEndian.AppendUint64([]byte(prefix), id)
}

func erasureIDs(view kv.View, prefix string) (ids []uint64) {
	for key := range view.Scan([]byte(prefix), kv.PrefixEnd([]byte(prefix))) {
		ids = append(ids, binary.BigEndian.Uint64(key[len(prefix):]))
	}
	return ids
}

func uint64At(view kv.View, key []byte) uint64 {
	if value, ok := view.Get(key); ok {
		return binary.BigEndian.Uint64(value)
	}
	return 0
}

func (c *change) setUint64(key []byte, n uint64) { c.Set(key, binary.BigEndian.AppendUint64(nil, n)) }

// decodeAt reads the record at a key. It leaves the message empty if there is none.
func decodeAt[M proto.Message](view kv.View, key []byte, m M) M {
	value, _ := view.Get(key)
	if err := proto.Unmarshal(value, m); err != nil {
		panic(fmt.Sprintf("corrupt metadata: the record at %q is malformed: %v", key, err))
	}
	return m
}

func loadReceipt(view kv.View, id uint64) *messages.Erasure {
	return decodeAt(view, erasureKey(receipts, id), new(messages.Erasure))
}

func (c *change) saveReceipt(e *messages.Erasure) { c.Set(erasureKey(receipts, e.Id), encode(e)) }

// beginErasure stores a receipt before anything is deleted, so that an interrupted erasure is audited too.
func (c *change) beginErasure(m *messages.BeginErasure) *messages.Error {
	if refusal := KnowsRepair(FeatureLevel(c), messages.LevelErasure, "erase", ""); refusal != nil {
		return refusal
	}
	for _, id := range erasureIDs(c, erasureRequests) {
		if request, _ := c.Get(erasureKey(erasureRequests, id)); bytes.Equal(request, m.Request) {
			c.blankAudit(m.Blanked) // they may not fit in one command
			c.reply.Version = id
			return nil
		}
	}
	if refusal := c.reserveReceipt(); refusal != nil {
		return refusal
	}
	o, id := network(c), c.index
	if last := Erasures(c, 0, 1); len(last) > 0 {
		id = max(id, last[0].Id+1) // one log entry can have several commands
	}
	c.saveReceipt(&messages.Erasure{Id: id, Reason: m.Reason, User: m.By.GetUser(), Created: c.now, State: messages.ErasureState_ERASURE_INCOMPLETE,
		Calls: m.Calls, Actors: m.Actors, Sinks: m.Sinks, BackupTo: o.GetNetwork().BackupTo})
	c.Set(erasureKey(erasureRequests, id), m.Request)
	c.blankAudit(m.Blanked)
	c.auditAs(m.By, &messages.Audited{Verb: "erase", Kind: o.Kind, Name: o.Name, Id: o.Id,
		Fields: []string{"reason " + m.Reason, fmt.Sprint("calls ", m.Calls), fmt.Sprint("actors ", m.Actors)}})
	c.reply.Version = id
	return nil
}

func (c *change) blankAudit(blanked []*messages.BlankedAudit) {
	for _, b := range blanked {
		key := auditKey(b.Index, b.Place)
		if value, ok := c.Get(key); ok {
			r := decodeAudited(key, value)
			r.Fields = b.Fields
			c.Set(key, encode(r))
		}
	}
}

// reserveReceipt counts a new receipt. At the limit, it drops the oldest one.
func (c *change) reserveReceipt() *messages.Error {
	if n := uint64At(c, []byte(receiptCount)); n < maxReceipts {
		c.setUint64([]byte(receiptCount), n+1)
		return nil
	}
	var oldest uint64
	for key := range c.Scan([]byte(receipts), kv.PrefixEnd([]byte(receipts))) {
		oldest = binary.BigEndian.Uint64(key[len(receipts):])
		break
	}
	if state := loadReceipt(c, oldest).State; state == messages.ErasureState_ERASURE_RELEASING || state == messages.ErasureState_ERASURE_PURGING {
		return messages.Errorf(messages.Exhausted, "erase", "", "too many erasures are waiting for their purge (limit %d)", maxReceipts).
			WithHint("flowcli ls erasures shows what they are waiting for")
	}
	for _, prefix := range []string{receipts, erasureRequests, awaitingBase} {
		c.Delete(erasureKey(prefix, oldest))
	}
	return nil
}

func (c *change) finishErasure(m *messages.FinishErasure) {
	if _, ok := c.Get(erasureKey(erasureRequests, m.Id)); !ok {
		return
	}
	e := loadReceipt(c, m.Id)
	e.State = messages.ErasureState_ERASURE_RELEASING
	c.saveReceipt(e)
	c.Delete(erasureKey(erasureRequests, e.Id))
	c.Set(erasureKey(releasing, e.Id), []byte{})
}

// interruptErasures marks the erasures that are not purged as incomplete. A restored partition can be
// older than the restored model, so it may still have their records.
func (c *change) interruptErasures() {
	for _, prefix := range []string{releasing, purging} {
		for _, id := range erasureIDs(c, prefix) {
			e := loadReceipt(c, id)
			e.State = messages.ErasureState_ERASURE_INCOMPLETE
			c.saveReceipt(e)
			c.Delete(erasureKey(prefix, id))
		}
	}
	if last := LastPurge(c); last.Through != 0 {
		c.Set([]byte(lastPurge), encode(&messages.RequestPurge{Applied: []uint64{last.Through}}))
	}
}

// Releasing returns the IDs of the erasures that are waiting for RequestPurge.
func Releasing(view kv.View) []uint64 { return erasureIDs(view, releasing) }

// Erasures returns up to rows receipts with IDs below before, newest first. If before is 0, it starts
// at the newest.
func Erasures(view kv.View, before uint64, rows int) (found []*messages.Erasure) {
	end := kv.PrefixEnd([]byte(receipts))
	if before != 0 {
		end = erasureKey(receipts, before)
	}
	settings, servers := network(view).GetNetwork(), Servers(view)
	for key := range view.ScanBack([]byte(receipts), end) {
		if len(found) == rows {
			break
		}
		e := decodeAt(view, slices.Clone(key), new(messages.Erasure))
		if e.State == messages.ErasureState_ERASURE_PURGING {
			e.WaitingFor = unpurged(view, servers, e)
		}
		if e.BaseAt != 0 && e.BackupsUntil == 0 && !e.BackupAbandoned {
			e.BackupsUntil = e.BaseAt + (BackupKeep(settings) + backupPruneDelay).Microseconds()
		}
		found = append(found, e)
	}
	return found
}
