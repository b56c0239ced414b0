package view

import (
	"github.com/elasticcode/flow/cmd/flowcli/document"
	"github.com/elasticcode/flow/messages"
)

// LimitNumbers describes the concurrency and rate that apply to a shared limit or one of its keys.
func LimitNumbers(u *messages.LimitUsage) string {
	return MailboxLimits(&messages.Mailbox{Concurrency: u.GetConcurrency(), Rate: u.GetRate(), Overridden: u.GetOverridden()})
}

// LimitStatus describes why no call can start. It returns "" if one can.
func LimitStatus(u *messages.LimitUsage) string {
	switch cause := u.GetCause(); {
	case cause == messages.LimitFull:
		return "full"
	case cause == messages.LimitRated:
		return "rate limited"
	case cause == messages.LimitPaused && u.Until != 0:
		return "paused until " + Clock(u.Until)
	default:
		return cause
	}
}

// LimitDocument returns the structured form of a shared limit.
func LimitDocument(l *messages.SharedLimit) document.Object {
	d := l.GetDeclared()
	declared := document.Object{
		{Name: "concurrency", Value: d.GetConcurrency()}, {Name: "rate_limit", Value: document.OrNull(d.GetRateLimit())},
		{Name: "per_tag", Value: document.OrNull(d.GetPerTag())}, {Name: "key_concurrency", Value: d.GetKeyConcurrency()},
		{Name: "key_rate", Value: document.OrNull(d.GetKeyRate())}, {Name: "in_current_code", Value: !d.GetUndeclared()},
	}
	return append(document.Object{{Name: "name", Value: l.Name}, {Name: "declared", Value: declared}}, UsageDocument(l.Usage)...)
}

// UsageDocument returns the structured form of the use of a shared limit or key.
func UsageDocument(u *messages.LimitUsage) document.Object {
	functions := []document.Object{}
	for _, f := range u.GetFunctions() {
		functions = append(functions, document.Object{{Name: "socket", Value: f.Socket}, {Name: "waiting", Value: f.Waiting}, {Name: "running", Value: f.Running}})
	}
	return document.Object{
		{Name: "waiting", Value: u.GetWaiting()}, {Name: "running", Value: u.GetRunning()},
		{Name: "concurrency", Value: u.GetConcurrency()}, {Name: "rate", Value: document.OrNull(u.GetRate())}, {Name: "overridden", Value: u.GetOverridden()},
		{Name: "paused", Value: u.GetPaused()}, {Name: "paused_until", Value: document.OrNull(Clock(u.GetPausedUntil()))},
		{Name: "cause", Value: document.OrNull(u.GetCause())}, {Name: "until", Value: document.OrNull(Clock(u.GetUntil()))},
		{Name: "holders", Value: append([]string{}, u.GetHolders()...)}, {Name: "functions", Value: functions},
	}
}
