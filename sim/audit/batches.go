package audit

import (
	"bytes"
	"fmt"
	"regexp"
	"slices"

	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/sim/standin"
)

// The guarantees of stored batches.
const (
	PromiseBatches = "a batch has the oldest open calls of one key, within its limits"
	PromiseMembers = "each member of a batch gets its own outcome, and no data of the others"
)

var rowToken = regexp.MustCompile(`t[0-9a-f]{16}`)

// batches checks the calls of sockets with the setting batch.
type batches struct {
	*timeline
	byToken map[string]*member
	members []*member                     // in order of arrival
	leased  map[messages.CallID][]*member // by batch
}

type member struct {
	*tracked
	standin.Row
	socket string
	batch  *tracked // while that has a lease
}

func newBatches(t *timeline) *batches {
	return &batches{timeline: t, byToken: map[string]*member{}, leased: map[messages.CallID][]*member{}}
}

func (b *batches) observe(c *tracked) {
	switch m := b.What.(type) {
	case *messages.Enqueue:
		b.arrive(c, m.Socket, m.Arguments)
	case *messages.EnqueueBatch:
		for i, args := range m.Arguments {
			b.arrive(b.call(messages.CallIDFrom(m.First).At(i)), m.Socket, args)
		}
	case *messages.Start:
		if m.Kind.IsBatch() {
			b.start(c, m)
		}
	case LeaseEnded:
		for _, each := range b.leased[m.Call] {
			if each.batch == c {
				each.batch = nil
			}
		}
		delete(b.leased, m.Call)
	}
}

func (b *batches) arrive(c *tracked, socket string, args *messages.Arguments) {
	if b.sockets[socket].GetKind().IsBatchMember() {
		m := &member{tracked: c, Row: standin.Argument[standin.Row](args, 0), socket: socket}
		b.byToken[m.Token], b.members = m, append(b.members, m)
	}
}

func (b *batches) start(batch *tracked, s *messages.Start) {
	k, values := b.sockets[messages.OwnerSocket(s.Socket)], s.Arguments.Positional
	if len(batch.starts) > 1 || len(values) == 0 || len(values) > int(k.Keys.Batch) {
		b.report(PromiseBatches, "batch %s of %s has %d values in its start %d", batch.id, k.Name, len(values), len(batch.starts))
		return
	}
	key := standin.Argument[standin.Row](s.Arguments, 0).Key
	for i := range values {
		m := b.byToken[standin.Argument[standin.Row](s.Arguments, i).Token]
		if m == nil || m.socket != k.Socket || m.Key != key || m.end != nil || m.batch != nil {
			b.report(PromiseBatches, "batch %s of %s has the value %s, whose call has another key, has ended or is running", batch.id, k.Name, values[i])
			return
		}
		m.batch, b.leased[batch.id] = batch, append(b.leased[batch.id], m)
	}
	if k.Keys.Concurrency != 1 {
		return
	}
	// The open calls of the key must start with this batch. That also excludes a second running batch.
	open := slices.DeleteFunc(slices.Clone(b.members), func(m *member) bool { return m.socket != k.Socket || m.Key != key || m.end != nil && m.batch == nil })
	if !slices.Equal(open[:len(values)], b.leased[batch.id]) {
		b.report(PromiseBatches, "batch %s of %s starts while an earlier call of key %s is open or still stopping", batch.id, k.Name, key)
	}
}

// WrongOutcome describes an ended member that has the result or the data of another one, or returns "".
func WrongOutcome(end *messages.Call, row standin.Row) string {
	switch id := messages.CallIDFrom(end.Id); {
	case end.State == messages.CallState_FINISHED && !bytes.Equal(end.Result, row.Result()):
		return fmt.Sprintf("call %s of %s passed %s, and has the result %s", id, end.Name, row.Token, end.Result)
	case end.HasLog || slices.ContainsFunc(rowToken.FindAllString(end.String(), -1), func(found string) bool { return found != row.Token }):
		return fmt.Sprintf("call %s of %s passed %s, but has a log or another token: %v", id, end.Name, row.Token, end)
	}
	return ""
}

func (b *batches) finish() {
	for _, m := range b.members {
		switch end := m.end; {
		case end == nil:
		case WrongOutcome(end, m.Row) != "":
			b.report(PromiseMembers, "%s", WrongOutcome(end, m.Row))
		case end.State == messages.CallState_FAILED && (!b.final.IsDeadLetter(m.id) || b.final.IsDeadLetter(messages.CallIDFrom(end.Batch))):
			b.report(PromiseMembers, "call %s of %s has failed, and must be a dead letter instead of its batch", m.id, end.Name)
		}
	}
}
