package flow

import (
	"strconv"

	"github.com/elasticcode/flow/sdk/go/internal/schema"
)

// marshalTurn returns the JSON of a turn's changes. It writes the usual ones itself, because encoding/json
// takes longer to skip the empty fields than most turns run.
func marshalTurn(c *changes, t *turnChanges) raw {
	if !c.isUsual() || !t.isUsual() {
		all, ofTurn := *c, *t // only these copies move to the heap
		all.turnChanges = &ofTurn
		return mustMarshal(&all)
	}
	b := append(make([]byte, 0, 96+160*len(c.Requests)), '{')
	if len(c.Requests) > 0 {
		b = append(b, `"requests":[`...)
		for _, r := range c.Requests {
			b = append(r.appendUsual(b), ',')
		}
		b = append(b[:len(b)-1], "],"...)
	}
	b = appendString(append(b, `"runtime":`...), t.Runtime)
	b = strconv.AppendInt(append(b, `,"version":`...), int64(t.Version), 10)
	b = appendNonZero(b, `,"deadline":`, t.Deadline)
	if len(t.Waits) > 0 {
		b = append(b, `,"waits":[`...)
		for _, n := range t.Waits {
			b = append(strconv.AppendInt(b, int64(n), 10), ',')
		}
		b[len(b)-1] = ']'
	}
	return append(appendNonEmpty(b, `,"line":`, t.Line), '}')
}

func (c *changes) isUsual() bool {
	for _, r := range c.Requests {
		if !r.isUsual() {
			return false
		}
	}
	return len(c.State)+len(c.Reminders)+len(c.Maps)+len(c.Notifications) == 0 && !c.DeleteState && c.LoadTime == 0
}

func (t *turnChanges) isUsual() bool {
	return len(t.Items)+len(t.Accepted)+len(t.Discarded)+len(t.Replies)+len(t.Awaits)+len(t.ContinueAsNew)+len(t.Unread)+len(t.Orphans)+
		len(t.Patches)+len(t.OldBranches)+len(t.NewBranches) == 0 && !t.More && t.Escaped == 0
}

// isUsual reports whether a request has no arguments and no options, like most steps.
func (r *request) isUsual() bool {
	return len(r.Event)+len(r.Match)+len(r.Args)+len(r.RunTags)+len(r.Tags)+len(r.Policy)+len(r.SharedLimit) == 0 &&
		r.Of == 0 && r.Priority == 0 && r.Delay == 0 && r.NotBefore == 0 && !r.NoLimit && r.messageOptions == messageOptions{}
}

func (r *request) appendUsual(b []byte) []byte {
	b = appendString(append(b, `{"kind":`...), r.Kind)
	b = strconv.AppendInt(append(b, `,"number":`...), int64(r.Number), 10)
	b = appendNonEmpty(b, `,"target":`, r.Target)
	if b = appendNonEmpty(b, `,"line":`, r.Line); r.Awaited {
		b = append(b, `,"awaited":true`...)
	}
	b = appendNonEmpty(b, `,"digest":`, r.Digest)
	return append(appendNonZero(b, `,"ordinal":`, int64(r.Ordinal)), '}')
}

func appendString(b []byte, s string) []byte {
	if !schema.IsPlain(s) {
		return append(b, mustMarshal(s)...)
	}
	return append(append(append(b, '"'), s...), '"')
}

func appendNonEmpty(b []byte, prefix, s string) []byte {
	if s == "" {
		return b
	}
	return appendString(append(b, prefix...), s)
}

func appendNonZero(b []byte, prefix string, n int64) []byte {
	if n == 0 {
		return b
	}
	return strconv.AppendInt(append(b, prefix...), n, 10)
}
