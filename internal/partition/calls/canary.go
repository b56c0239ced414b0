package calls

import (
	"github.com/elasticcode/flow/internal/partition/apply"
	"github.com/elasticcode/flow/internal/partition/state/call"
	"github.com/elasticcode/flow/internal/partition/state/processor"
	"github.com/elasticcode/flow/internal/partition/state/socket"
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

// cachedCommit returns the commit whose cached results a call shares, or "" for the serving commit.
func cachedCommit(ctx *apply.Context, k *socket.Socket, rec *call.Record) string {
	if commit := rec.Step.GetCommit(); commit != "" || k.Config.Keys.GetCache() <= 0 {
		return commit
	}
	return CanaryCode(ctx.Processor(k.Config.Processor).Config.GetCanary(), k, rec).GetCommit()
}

// isFirstAttempt reports whether no attempt of a call has failed or crashed. An attempt that was lost
// with its node says nothing about the code.
func isFirstAttempt(rec *call.Record) bool { return rec.Tries == 0 && rec.Crashes == 0 }

// CountForCanary counts a call's outcome, if a running canary compares its function and commit.
func CountForCanary(ctx *apply.Context, k *socket.Socket, rec *call.Record, failed bool) {
	config := ctx.Processor(k.Config.Processor).Config
	route := config.GetCanary()
	if route.GetShare() == 0 || k.Config.Kind.Method() || rec.Kind.IsStep() || route.Adds(k.Config.Function) || ctx.IsDraft(rec.Call) {
		return
	}
	if canary := rec.Commit == route.Code.Commit; canary || rec.Commit == config.Commit {
		processor.Count(ctx.Tx, k.Config.Processor, k.Config.Function, canary, failed)
	}
}
