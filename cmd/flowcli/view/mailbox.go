package view

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/elasticcode/flow/cmd/flowcli/document"
	"github.com/elasticcode/flow/messages"
)

// MailboxLimits describes the limits that apply to a key.
func MailboxLimits(m *messages.Mailbox) string {
	var limits []string
	if m.Concurrency > 0 {
		limits = append(limits, fmt.Sprintf("%d at a time", m.Concurrency))
	}
	if m.Rate != "" {
		limits = append(limits, m.Rate)
	}
	text := cmp.Or(strings.Join(limits, ", "), "none")
	if m.Overridden {
		text += " (override)"
	}
	return text
}

var mailboxCauses = map[string]string{"key_limit": "concurrency limit", "key_rate": "rate limit", "debounce": "debouncing", "batch": "filling a batch", "shared_limit": "shared limit", "turn": "waiting for a slot"}

// MailboxStatus describes why a key's calls wait. It returns "" if there is nothing to report.
func MailboxStatus(m *messages.Mailbox) string {
	switch {
	case m.Paused:
		return "paused"
	case m.Stalled != "":
		return "stalled: " + m.Stalled
	case m.Cause == "" && m.CachedUntil != 0:
		return "result is cached"
	}
	return cmp.Or(mailboxCauses[m.Cause], m.Cause)
}

func MailboxDocument(m *messages.Mailbox) document.Object {
	return WithStall(m.Stalled, document.Object{
		{Name: "key", Value: m.Key}, {Name: "waiting", Value: m.Waiting}, {Name: "running", Value: m.Running},
		{Name: "next", Value: document.OrNull(m.Next)}, {Name: "since", Value: document.OrNull(Clock(m.Since))}, {Name: "cause", Value: document.OrNull(m.Cause)},
		{Name: "until", Value: document.OrNull(Clock(m.Until))}, {Name: "holders", Value: append([]string{}, m.Holders...)},
		{Name: "concurrency", Value: m.Concurrency}, {Name: "rate", Value: document.OrNull(m.Rate)}, {Name: "paused", Value: m.Paused},
		{Name: "overridden", Value: m.Overridden}, {Name: "cached_until", Value: document.OrNull(Clock(m.CachedUntil))},
	})
}

// WithStall adds the reason of a stall to a document, unless it is empty.
func WithStall(reason string, d document.Object) document.Object {
	if reason == "" {
		return d
	}
	return append(d, document.Object{{Name: "stalled", Value: reason}}...)
}
