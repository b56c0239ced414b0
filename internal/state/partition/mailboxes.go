package partition

import (
	"cmp"
	"encoding/base64"
	"fmt"
	"strings"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/calls"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/keyed"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/internal/state/shard"
	"github.com/elasticcode/flow/messages"
)

// defaultKeys is the page size of lists of mailboxes and actors.
const defaultKeys = 100

func pageSize(rows int32) int {
	return min(int(cmp.Or(max(rows, 0), defaultKeys)), messages.MaxPageRows)
}

// keyAfter decodes a shard.KeyToken. It returns nil for the first page.
func keyAfter(op, token string) (*string, error) {
	if token == "" {
		return nil, nil
	}
	encoded, ok := strings.CutPrefix(token, "k")
	decoded, err := base64.RawURLEncoding.DecodeString(encoded)
	if !ok || err != nil {
		return nil, messages.Errorf(messages.Invalid, op, "", "invalid page token")
	}
	name := string(decoded)
	return &name, nil
}

// Mailboxes returns a page of a socket's keys that are not idle, or the one key that is requested.
func Mailboxes(view kv.View, q *messages.ListMailboxesRequest) (*messages.ListMailboxesResponse, error) {
	const op = "list mailboxes"
	k, ok := socket.Load(view, q.Socket, nil)
	if !ok {
		return nil, messages.Errorf(messages.NotFound, op, "socket "+q.Socket, "the function is still being set up; try again in a moment")
	}
	page, scope := &messages.ListMailboxesResponse{}, calls.ScopeOf(k)
	if q.Key != nil {
		page.Mailboxes = append(page.Mailboxes, describeKey(view, keyed.Load(view, keyed.ID{Scope: scope, Name: *q.Key}), k.Config.Keys))
		return page, nil
	}
	after, err := keyAfter(op, q.PageToken)
	if err != nil {
		return nil, err
	}
	for key := range keyed.In(view, scope, after) {
		if key.Left != 0 { // its owner counts these calls
			continue
		}
		if n := len(page.Mailboxes); n == pageSize(q.Rows) {
			page.NextPageToken = shard.KeyToken(page.Mailboxes[n-1].Key)
			break
		}
		page.Mailboxes = append(page.Mailboxes, describeKey(view, key, k.Config.Keys))
	}
	return page, nil
}

func describeKey(view kv.View, key *keyed.Key, rules *messages.KeyRules) *messages.Mailbox {
	m := &messages.Mailbox{Key: key.Name, Waiting: int64(key.Waiting), Running: int64(key.Running()), Concurrency: int32(key.Limit(rules)),
		Rate: key.RateText(rules), Paused: key.Paused, Overridden: key.Concurrency != nil || key.Rate != nil, CachedUntil: key.CachedUntil}
	for _, seq := range key.Holders {
		m.Holders = append(m.Holders, idAt(view, seq))
	}
	if rec := stalledBlocker(view, key); rec != nil {
		m.Stalled = rec.Stalled
	}
	if key.Waiting > 0 {
		next := call.At(view, call.Place{Seq: key.Next.Seq})
		m.Next, m.Since = next.ID().String(), next.Received
		m.Cause, m.Until = key.Blocked(rules)
		if m.Cause = cmp.Or(m.Cause, Turn); key.Limited.Calls != 0 {
			m.Cause = SharedLimit
		}
	}
	return m
}

// idAt returns the ID of a call that has a record.
func idAt(view kv.View, seq uint64) string { return call.At(view, call.Place{Seq: seq}).ID().String() }

// held explains a queued call that is in no mailbox, and fills in a follower's leader.
func (w *waits) held(rec *call.Record) *messages.Explanation {
	why := &messages.Explanation{Since: waitsSince(rec)}
	switch rec.Held {
	case messages.Hold_HOLD_DELAYED:
		if rec.Paused && !rec.Kind.Durable() {
			return because(why, Delayed, "delayed and paused; it does not start until it is resumed")
		}
		why.Until = rec.NotBefore
		return because(why, Delayed, "delayed until %s, due in %s", apply.TimeText(rec.NotBefore), apply.DurationText(rec.NotBefore-w.now))
	case messages.Hold_HOLD_STALLED:
		if rec.Stalled != "" {
			return because(why, Stalled, "stalled: %s", rec.Stalled)
		}
		why.Behind = messages.CallIDFrom(rec.Parent).String()
		return because(why, Stalled, "the durable function cannot be replayed; this step waits until call %s is resumed or upgraded", why.Behind)
	case messages.Hold_HOLD_ASK:
		why.Behind = messages.CallIDFrom(rec.Asked).String()
		return because(why, Running, "waiting for a reply from call %s", why.Behind)
	case messages.Hold_HOLD_MOVING:
		if rec.Reminder {
			return because(why, Moving, "the reminder waits until actor %q has moved", rec.MailboxKey)
		}
		if !keyed.Of(rec.Call).IsActor() {
			return because(why, Moving, "key %q is moving to this shard", rec.MailboxKey)
		}
		return because(why, Moving, "actor %q is moving to this shard", rec.MailboxKey)
	case messages.Hold_HOLD_RELAYED:
		why.Behind = messages.CallIDFrom(rec.Leader).String()
		return because(why, Follower, "follows call %s in another shard, and will share its outcome", why.Behind)
	case messages.Hold_HOLD_FOLLOWER:
		leader := call.At(w.view, call.Place{Seq: keyed.LoadGroup(w.view, rec.Group).Leader})
		rec.Leader, why.Behind = leader.Id, leader.ID().String()
		return because(why, Follower, "follows call %s and will share its outcome", why.Behind)
	}
	return w.suspended(rec)
}

// keyBlocks reports whether a call's key keeps it from starting, and explains that in why.
func (w *waits) keyBlocks(k *socket.Socket, rec *call.Record, why *messages.Explanation) bool {
	key, rules := keyed.Load(w.view, keyed.Of(rec.Call)), k.Config.Keys
	reason, until := key.Blocked(rules)
	subject := fmt.Sprintf("key %q", key.Name)
	if key.IsActor() {
		subject = fmt.Sprintf("actor %q", key.Name)
	} else if key.Name == "" {
		subject = "the socket"
	}
	switch why.Until = until; reason {
	case "":
		if first := stalledBlocker(w.view, key); first != nil && first.MethodMissing {
			reason, why.Behind = keyed.AtLimit, first.ID().String()
			because(why, reason, "%s is blocked by call %s of the missing method %s", subject, why.Behind, first.Name)
		}
	case keyed.Paused:
		because(why, reason, "%s is paused", subject)
	case keyed.Resting:
		because(why, reason, "%s is rate limited to %s; next start in %s", subject, key.RateText(rules), apply.DurationText(until-w.now))
	case keyed.Debounced:
		because(why, reason, "%s is debounced; starts in %s unless another call arrives", subject, apply.DurationText(until-w.now))
	case keyed.Filling:
		because(why, reason, "its batch has %d of %d calls; starts when it is full, or in %s", key.Waiting, rules.Batch, apply.DurationText(until-w.now))
	case keyed.AtLimit:
		if len(key.Holders) > 0 {
			why.Behind = idAt(w.view, key.Holders[0])
		}
		if because(why, reason, "%s is at its concurrency limit of %d", subject, key.Limit(rules)); key.IsActor() {
			why.Text = fmt.Sprintf("%s is busy with call %s", subject, why.Behind)
		}
	}
	return reason != ""
}

// countAheadInKey counts the calls of the same key that start first.
func (w *waits) countAheadInKey(rec *call.Record, why *messages.Explanation) {
	if key := keyed.Load(w.view, keyed.Of(rec.Call)); !rec.Permit {
		for e := range key.Entries(w.view) {
			if e.Seq == rec.Seq || why.Ahead == maxAhead {
				break
			}
			why.Ahead++
		}
	}
	switch why.Ahead {
	case 0:
		why.Text = "first of its key: all slots are busy"
	case 1:
		why.Text = "behind another call of its key"
	case maxAhead:
		why.Text = fmt.Sprintf("behind at least %d other calls of its key", why.Ahead)
	default:
		why.Text = fmt.Sprintf("behind %d other calls of its key", why.Ahead)
	}
}
