package explain

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/elasticcode/flow/cmd/flowcli/document"
	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/messages"
)

// rolloutLines describes a processor's canary and lock.
func (s *diagnosis) rolloutLines() (lines [][2]string) {
	add := func(name, format string, args ...any) {
		lines = append(lines, [2]string{name, fmt.Sprintf(format, args...)})
	}
	p := s.processor.GetProcessor()
	for _, f := range s.canary.GetFunctions() {
		add("canary", "%s: %d of %s failed, and %d of %d on the old commit", f.Function, f.NewFailures, view.Counted(int64(f.NewCalls), "call"), f.OldFailures, f.OldCalls)
		if f.NewStarted > f.NewCalls {
			add("canary", "%s: %d unfinished (%d hanging), and %d on the old commit", f.Function, f.NewStarted-f.NewCalls, f.Hanging, max(f.OldStarted, f.OldCalls)-f.OldCalls)
		}
	}
	if added := p.CanaryRun.GetAdded(); len(added) > 0 {
		add("canary", "new, and not compared: %s", strings.Join(added, ", "))
	}
	if p.CanaryRun.GetState() == messages.CanaryRunning {
		add("verdict", "%s", s.promotion())
	} else if pinned := s.canary.GetPinned(); pinned > 0 {
		add("pinned", "%s to the new commit", view.Counted(int64(pinned), "unfinished call"))
	}
	if p.Lock != "" {
		add("locked", "by %s: %s", cmp.Or(p.LockedBy, "an anonymous user"), p.Lock)
	}
	return lines
}

// promotion says what a running canary needs to be promoted.
func (s *diagnosis) promotion() string {
	p := s.processor.GetProcessor()
	_, duration, _ := messages.ParseCanary(p.Canary) // the network has validated it
	text := "promotion at " + view.Clock(time.UnixMicro(p.CanaryRun.Started).Add(duration).UnixMicro()) + " at the earliest"
	if calls := s.canary.Successes(); calls < messages.MinCanaryCalls {
		text += ", after " + view.Counted(int64(messages.MinCanaryCalls-calls), "more successful canary call")
	}
	if unproven := s.canary.GetUnproven(); len(unproven) > 0 {
		text += ", once the calls of " + strings.Join(unproven, " and ") + " succeed as often as on the old commit"
	}
	if p.Lock != "" {
		text += ", once the processor is unlocked"
	}
	return text
}

// rolloutMembers is rolloutLines for structured output. It omits what the processor does not have.
func (s *diagnosis) rolloutMembers() (members document.Object) {
	p := s.processor.GetProcessor()
	if run := p.CanaryRun; run != nil {
		functions := []document.Object{}
		for _, f := range s.canary.GetFunctions() {
			functions = append(functions, document.Object{{Name: "function", Value: f.Function},
				{Name: "new_calls", Value: int64(f.NewCalls)}, {Name: "new_failures", Value: int64(f.NewFailures)},
				{Name: "old_calls", Value: int64(f.OldCalls)}, {Name: "old_failures", Value: int64(f.OldFailures)},
				{Name: "new_started", Value: int64(f.NewStarted)}, {Name: "old_started", Value: int64(f.OldStarted)}, {Name: "hanging", Value: int64(f.Hanging)}})
		}
		members = append(members, document.Member{Name: "canary", Value: document.Object{{Name: "state", Value: run.State}, {Name: "reason", Value: document.OrNull(run.Reason)},
			{Name: "functions", Value: functions}, {Name: "added", Value: append([]string{}, run.Added...)}, {Name: "pinned", Value: int64(s.canary.GetPinned())}}})
	}
	if p.Lock != "" {
		members = append(members, document.Member{Name: "lock", Value: document.Object{{Name: "reason", Value: p.Lock}, {Name: "user", Value: document.OrNull(p.LockedBy)}}})
	}
	return members
}

// versionLines describes the versions that have nodes or calls, and the newest, current and previous ones.
func (s *diagnosis) versionLines() (lines [][2]string) {
	p := s.processor.GetProcessor()
	for i, v := range s.versions {
		if len(v.Nodes) == 0 && v.Pinned == 0 && (!p.External || i > 0 && v.State != messages.VersionCurrent && v.Version != p.PreviousCommit) {
			continue
		}
		text := view.ShortHash(v.Version) + ": " + v.State + ", no nodes"
		if len(v.Nodes) > 0 {
			text = fmt.Sprintf("%s: %s, %s (%s)", v.Version, v.State, view.Counted(int64(len(v.Nodes)), "node"), view.List(v.Nodes))
		}
		if v.Pinned > 0 {
			text += fmt.Sprintf(", %s, %d stalled", view.Counted(v.Pinned, "pinned call"), v.Stalled)
		}
		if v.Reason != "" {
			text += "; " + v.Reason
		}
		if lines = append(lines, [2]string{"version", text}); v.Warning != "" {
			lines = append(lines, [2]string{"warning", v.Warning})
		}
		if v.Stalled > 0 && len(v.Nodes) == 0 && v.State != messages.VersionCurrent && messages.IsVersion(v.Version) {
			lines = append(lines, [2]string{s.say("fix", "do"), "start that image with: flow-node worker --pinned-only"})
		}
	}
	return lines
}

// versionMembers is versionLines for structured output, with all versions.
func (s *diagnosis) versionMembers() document.Object {
	var all []document.Object
	for _, v := range s.versions {
		all = append(all, document.Object{{Name: "version", Value: v.Version}, {Name: "state", Value: v.State}, {Name: "reason", Value: document.OrNull(v.Reason)},
			{Name: "nodes", Value: append([]string{}, v.Nodes...)}, {Name: "ready", Value: int64(v.Ready)}, {Name: "pinned", Value: v.Pinned},
			{Name: "stalled", Value: v.Stalled}, {Name: "warning", Value: document.OrNull(v.Warning)}})
	}
	if all == nil {
		return nil
	}
	return document.Object{{Name: "versions", Value: all}}
}
