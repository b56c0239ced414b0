package model

import (
	"encoding/binary"
	"fmt"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/messages"
)

// Limits of the audit log.
const (
	maxAudited    = 100_000
	auditMaxAge   = int64(90 * 24 * time.Hour / time.Microsecond)
	maxAuditDrops = 4 // maximum records dropped per new record

	maxEditLookback = 1000 // records that HasRecentEdit reads
)

// audited records a change in the audit log unless it was rejected.
func (c *change) audited(by *messages.By, m proto.Message, refusal *messages.Error) *messages.Error {
	if refusal == nil {
		c.audit(by, m)
	}
	return refusal
}

// audit records who made a change, in the same log entry. A command that changes nothing, such as a
// repeated proposal, leaves no record.
func (c *change) audit(by *messages.By, m proto.Message) {
	if FeatureLevel(c) < messages.LevelAudit {
		return
	}
	r := &messages.Audited{Index: c.index, Place: c.nextRecord(), Time: c.now, User: by.GetUser(), Token: by.GetToken(), Address: by.GetAddress(), Node: by.GetNode()}
	o := c.reply.Object
	switch m := m.(type) {
	case *messages.Create:
		if o.GetVersion() != c.index {
			return
		}
		r.Verb, r.Kind, r.Name = "add", m.GetObject().GetKind(), m.GetObject().GetName()
	case *messages.Update:
		if o.GetVersion() != c.index || m.Kind == messages.Kind_KIND_TOKEN && by == nil { // using a token is not a user's change
			return
		}
		r.Verb, r.Kind, r.Name, r.Fields = "update", m.Kind, m.Name, fieldsOf(m)
		r.Detail = c.auditDetail(detailOf(m))
	case *messages.Delete:
		r.Verb, r.Kind, r.Name = "delete", m.Kind, m.Name
	default:
		return
	}
	if o != nil {
		r.Name, r.Id = o.Name, o.Id
	}
	if FeatureLevel(c) >= messages.LevelVersions && (r.Verb == "add" || slices.Contains(r.Fields, "resolved_commit")) {
		r.Commit = o.GetProcessor().GetResolvedCommit()
	}
	c.Set(auditKey(r.Index, r.Place), encode(r))
	c.trimAudit()
}

// recordEdit records a change that was made in a partition as an update of the object that it concerns.
func (c *change) recordEdit(m *messages.RecordEdit) *messages.Error {
	const op = "record edit of"
	if refusal := KnowsDurable(FeatureLevel(c), op, m.Name, "edits of actors and mailboxes"); refusal != nil {
		return refusal
	}
	o := find(c, m.Kind, m.Name)
	if o == nil {
		return missing(c, op, m.Name, m.Kind, m.Name)
	}
	if m.Verb != "" && FeatureLevel(c) >= messages.LevelImports {
		c.recordTransfer(m, o)
		return nil
	}
	c.auditAs(m.By, &messages.Audited{Verb: "update", Kind: o.Kind, Name: o.Name, Id: o.Id, Fields: []string{m.Field}, Detail: c.auditDetail(m.Detail)})
	return nil
}

// HasRecentEdit reports whether the latest record of an edit's object and field has the same user and
// detail. The edit must name the object by its ID.
func HasRecentEdit(view kv.View, m *messages.RecordEdit) bool {
	read := 0
	for k, value := range view.ScanBack([]byte(audits), kv.PrefixEnd([]byte(audits))) {
		if r := decodeAudited(k, value); r.Id == m.Name && slices.Equal(r.Fields, []string{m.Field}) {
			return r.User == m.By.GetUser() && r.Detail == m.Detail
		}
		if read++; read == maxEditLookback {
			break
		}
	}
	return false
}

// auditAs adds the time and the sender to the only audit record of a log entry, and stores it.
func (c *change) auditAs(by *messages.By, r *messages.Audited) {
	r.Index, r.Time, r.User, r.Token, r.Address, r.Node = c.index, c.now, by.GetUser(), by.GetToken(), by.GetAddress(), by.GetNode()
	c.Set(auditKey(c.index, 0), encode(r))
	c.trimAudit()
}

// fieldsOf returns the names of the fields that an update changes, without the kind prefix.
func fieldsOf(m *messages.Update) (fields []string) {
	for _, field := range m.Fields {
		if _, rest, ok := strings.Cut(field, "."); ok {
			field = rest
		}
		fields = append(fields, field)
	}
	slices.Sort(fields)
	return slices.Compact(fields)
}

// nextRecord returns the next record number within an entry.
func (c *change) nextRecord() uint32 {
	if c.together == nil {
		return 0
	}
	c.together.records++
	return c.together.records
}

// trimAudit drops a few of the oldest records if the log exceeds its count or age limit.
func (c *change) trimAudit() {
	n := uint64(1)
	if value, ok := c.Get([]byte(auditCount)); ok {
		n += binary.BigEndian.Uint64(value)
	}
	var old [][]byte
	for k, value := range c.Scan([]byte(audits), kv.PrefixEnd([]byte(audits))) {
		if len(old) == maxAuditDrops || n-uint64(len(old)) <= maxAudited && c.age(decodeAudited(k, value).Time) < auditMaxAge {
			break
		}
		old = append(old, slices.Clone(k))
	}
	for _, key := range old {
		c.Delete(key)
	}
	c.Set([]byte(auditCount), binary.BigEndian.AppendUint64(nil, n-uint64(len(old))))
}

func decodeAudited(key, value []byte) *messages.Audited {
	r := new(messages.Audited)
	if err := proto.Unmarshal(value, r); err != nil {
		panic(fmt.Sprintf("corrupt metadata: the record at %q is malformed: %v", key, err))
	}
	return r
}

// Audit returns up to rows audit records that match a request, newest first. It continues after the
// key behind, or starts at the newest record if that is nil. next is nil on the last page.
func Audit(view kv.View, m *messages.ListAuditRequest, behind []byte, rows int) (found []*messages.Audited, next []byte) {
	end := kv.PrefixEnd([]byte(audits))
	if behind != nil {
		end = behind
	}
	for k, value := range view.ScanBack([]byte(audits), end) {
		r := decodeAudited(k, value)
		if r.Time < m.Since {
			break
		}
		if m.User != "" && m.User != r.User || m.Kind != messages.Kind_KIND_UNSPECIFIED && m.Kind != r.Kind || m.Name != "" && m.Name != r.Name && m.Name != r.Id {
			continue
		}
		if len(found) == rows {
			return found, next
		}
		found, next = append(found, r), slices.Clone(k)
	}
	return found, nil
}
