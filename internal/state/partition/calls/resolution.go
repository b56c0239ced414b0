package calls

import (
	"cmp"

	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/plugs"
	"github.com/elasticcode/flow/internal/state/partition/retention"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/messages"
)

const opResolve = "resolve"

// Resolve fails or finishes a stalled call without running its code. The reply has the call's ID and name.
func Resolve(ctx *apply.Context, m *messages.Resolution) (*messages.Reply, *messages.Error) {
	id := messages.CallIDFrom(m.Call)
	place, ok := call.Find(ctx.Tx, id)
	if !ok {
		return nil, retention.Missing(ctx.Tx, opResolve, id)
	}
	rec := call.At(ctx.Tx, place)
	reply := CallReply(&messages.Call{Id: m.Call, Name: rec.Name})
	if m.Key != "" && m.Key == rec.ResolveKey {
		return ctx.Unchanged(reply), nil
	}
	if refusal := checkResolution(ctx, rec, m.Result); refusal != nil {
		return nil, refusal
	}
	k := ctx.MustSocket(rec.Socket)
	if rec.MethodMissing && rec.Reminder { // it would only stall again
		stopRepeating(ctx, k, rec)
	}
	rec = withdraw(ctx, k, place, false)
	if rec.ResolveKey = m.Key; rec.Attempt > 0 {
		rec.Started = ctx.Now
	}
	rec.Note(ctx.Now, call.Resolved, "by "+cmp.Or(m.By, "a user"))
	if len(m.Result) == 0 {
		Fail(ctx, k, rec, rec.LastError)
	} else {
		Finish(ctx, k, rec, &messages.Complete{Result: m.Result})
	}
	return reply, nil
}

func checkResolution(ctx *apply.Context, rec *call.Record, result []byte) *messages.Error {
	subject := "call " + rec.ID().String()
	switch {
	case rec.Resumes():
		return messages.Errorf(messages.Invalid, opResolve, subject, "a durable call that has started cannot be resolved, because it would not compensate").
			WithHint("resolve its stalled child or step, which `flowcli explain %s` names", rec.ID())
	case !IsStalled(rec) && !rec.MethodMissing:
		return messages.Errorf(messages.Conflict, opResolve, subject, "the call is not stalled").WithHint("`flowcli ls calls --stalled` lists the stalled calls")
	case len(result) == 0:
		return nil
	case rec.Kind.Method():
		return messages.Errorf(messages.Invalid, opResolve, subject, "a method cannot be given a result, because its actor's state would not change").
			WithHint("retry the call, or fail it")
	case len(messages.References(result)) > 0:
		return messages.Errorf(messages.Invalid, opResolve, subject, "the result cannot contain a blob")
	}
	if problem := plugs.Unfit(ctx.Partition.Level, "the result", result); problem != "" {
		return messages.Errorf(messages.Invalid, opResolve, subject, "%s", problem)
	}
	return nil
}
