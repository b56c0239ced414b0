package canaries

import (
	"cmp"
	"slices"

	"github.com/elasticcode/flow/internal/state/partition/actorindex"
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/journal"
	"github.com/elasticcode/flow/internal/state/partition/state/processor"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/messages"
)

// CanaryCode returns a route's code if the call belongs to the canary, or nil. The route can be nil.
// Actors stay on the old commit, so that a rejected commit writes no state.
func CanaryCode(route *messages.CanaryRoute, k *socket.Socket, rec *call.Record) *messages.Code {
	if route == nil || k.Config.Kind.Method() || !route.Takes(k.Config.Function, messages.CallIDFrom(rec.Tracking)) {
		return nil
	}
	return route.Code
}

// CachedCommit returns the commit whose cached results a call shares, or "" for the serving commit.
func CachedCommit(ctx *apply.Context, k *socket.Socket, rec *call.Record) string {
	if commit := cmp.Or(rec.Step.GetCommit(), rec.SameCommit); commit != "" || k.Config.Keys.GetCache() <= 0 {
		return commit
	}
	return CanaryCode(ctx.Processor(k.Config.Processor).Config.GetCanary(), k, rec).GetCommit()
}

// IsFirstAttempt reports whether no attempt of a call has failed or crashed. An attempt that was lost
// with its node says nothing about the code.
func IsFirstAttempt(rec *call.Record) bool {
	return rec.Tries == 0 && rec.Crashes == 0 && rec.LastError == nil
}

// countIfCompared calls update if a running canary compares a call's function and commit. The counts are
// stored if update returns true.
func countIfCompared(ctx *apply.Context, k *socket.Socket, rec *call.Record, update func(f *messages.CanaryFunction, canary bool) bool) {
	config := ctx.Processor(k.Config.Processor).Config
	route := config.GetCanary()
	if route.GetShare() == 0 || k.Config.Kind.Method() || k.Config.Kind.IsBatch() || actorindex.IsIndexLoad(k) || route.Adds(k.Config.Function) || ctx.IsDraft(rec.Call) {
		return
	}
	if canary := rec.Commit == route.Code.Commit; canary || rec.Commit == config.Commit {
		processor.Count(ctx.Tx, k.Config.Processor, k.Config.Function, func(f *messages.CanaryFunction) bool { return update(f, canary) })
	}
}

// CountStart counts the first lease of a call.
func CountStart(ctx *apply.Context, k *socket.Socket, rec *call.Record) {
	if rec.SnoozedIn(rec.Attempt - 1) {
		CountSnooze(ctx, k, rec, 1)
	}
	if rec.Attempt != 1 || rec.Kind.IsStep() || ctx.Partition.Level < messages.LevelCanaryEvidence {
		return
	}
	countIfCompared(ctx, k, rec, func(f *messages.CanaryFunction, canary bool) bool {
		if f.Since == 0 { // calls may have been counted before the level rose
			f.Since, f.NewStarted, f.OldStarted = ctx.Now, f.NewCalls, f.OldCalls
		}
		if canary {
			f.NewStarted++
		} else {
			f.OldStarted++
		}
		return true
	})
}

// CountDuration records the longest attempt, turn or step of a function on the old commit.
func CountDuration(ctx *apply.Context, k *socket.Socket, rec *call.Record) {
	countIfCompared(ctx, k, rec, func(f *messages.CanaryFunction, canary bool) bool {
		took := max(ctx.Now-rec.Started, 1)
		if canary || took <= f.OldLongest || ctx.Partition.Level < messages.LevelCanaryEvidence {
			return false
		}
		f.OldLongest = took
		return true
	})
}

// CountForCanary counts a call's outcome. A call that started before the canary does not count, because
// it had more time than any call of the new commit.
func CountForCanary(ctx *apply.Context, k *socket.Socket, rec *call.Record, failed bool) {
	countIfCompared(ctx, k, rec, func(f *messages.CanaryFunction, canary bool) bool {
		if rec.Kind.IsStep() || startedEarlier(f, rec) && ctx.Partition.Level >= messages.LevelCanaryEvidence {
			return false
		}
		calls, failures := &f.OldCalls, &f.OldFailures
		if canary {
			calls, failures = &f.NewCalls, &f.NewFailures
		}
		if *calls++; failed {
			*failures++
		}
		return true
	})
}

// startedEarlier reports whether a call started before the canary's comparison.
func startedEarlier(f *messages.CanaryFunction, rec *call.Record) bool {
	return f.Since == 0 || slices.ContainsFunc(rec.Events, func(e *messages.Event) bool { return e.Name == call.Prerun && e.Time < f.Since })
}

// CountSnooze removes a call from the started ones while it snoozes, or adds it again. Otherwise it would
// look as if it hung.
func CountSnooze(ctx *apply.Context, k *socket.Socket, rec *call.Record, change int64) {
	countIfCompared(ctx, k, rec, func(f *messages.CanaryFunction, canary bool) bool {
		if rec.Kind.IsStep() || !IsFirstAttempt(rec) || startedEarlier(f, rec) {
			return false
		}
		started := &f.OldStarted
		if canary {
			started = &f.NewStarted
		}
		*started = uint64(max(0, int64(*started)+change))
		return true
	})
}

// CountStalledStep counts a step's stall as that of its durable call, which would otherwise have no
// outcome. The note keeps that call from being counted again.
func CountStalledStep(ctx *apply.Context, k *socket.Socket, step *call.Record) {
	if !step.Kind.IsStep() || ctx.Processor(k.Config.Processor).Config.GetCanary().GetShare() == 0 {
		return
	}
	parent, _, ok := journal.ParentOfStep(ctx.Tx, step)
	if ok && !slices.ContainsFunc(parent.Events, func(e *messages.Event) bool { return e.Name == call.Stalled }) {
		CountForCanary(ctx, ctx.MustSocket(parent.Socket), parent, true)
		parent.Note(ctx.Now, call.Stalled, "step "+step.Step.Closure.Name)
		ctx.Recent.Calls.Put(ctx.Tx, parent)
	}
}
