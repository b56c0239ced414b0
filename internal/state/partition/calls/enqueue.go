package calls

import (
	"fmt"
	"slices"
	"time"

	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/idempotency"
	"github.com/elasticcode/flow/internal/state/partition/overload"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/seqrange"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/internal/state/partition/state/stateindex"
	"github.com/elasticcode/flow/internal/state/partition/state/wait"
	"github.com/elasticcode/flow/internal/state/partition/values"
	"github.com/elasticcode/flow/internal/state/storedtext"
	"github.com/elasticcode/flow/messages"
)

// Enqueue accepts a call. The call takes a free credit immediately or waits in its socket's
// mailbox.
func Enqueue(ctx *apply.Context, e *messages.Enqueue) (*messages.Reply, *messages.Error) {
	k, id, reply, refusal := Admit(ctx, e)
	if k == nil {
		return reply, refusal
	}
	size := call.Size(e.Arguments)
	if refusal := overload.NeverFits(ctx, k, 1, size); refusal != nil {
		return nil, refusal
	}
	if Misplaced(ctx, k) { // the shortcuts below would run it here
		ctx.FlushCoalesced()
		relay(ctx, k, Accept(ctx, k, id, e, size), k.Home())
		return apply.Enqueued(id, messages.CallState_QUEUED, false), nil
	}
	if !k.Plain() || dueAt(ctx, e.Delay, startDate(ctx, e)) != 0 {
		return enqueueRecorded(ctx, k, id, e, size)
	}
	p := ctx.Processor(k.Config.Processor)
	direct := overload.TakesAtOnce(ctx, k, p)
	if !direct {
		if refusal := overload.MailboxFull(ctx, k, 1, size); refusal != nil {
			return nil, refusal
		}
	}
	inRow := ctx.Coalesce(k, id, e, size, direct)
	switch {
	case inRow && direct:
		lease(ctx, p, k, ctx.Coalesced.BeginLatest(), e.Arguments)
	case inRow:
		ctx.NoteQueued(k, id, ctx.Partition.Seq)
		ctx.CountWaiting(k, size)
	case direct:
		rec := Accept(ctx, k, id, e, size)
		startDeadline(ctx, k, rec)
		lease(ctx, p, k, rec, e.Arguments)
		rec.Expires = expiry(ctx, k) // in case the call is requeued before it starts
		ctx.Recent.Calls.Put(ctx.Tx, rec)
	default:
		Wait(ctx, k, Accept(ctx, k, id, e, size))
	}
	if direct {
		return apply.Enqueued(id, messages.CallState_RUNNING, false), nil
	}
	return apply.Enqueued(id, messages.CallState_QUEUED, false), nil
}

// Admit returns the socket and ID for a new call from a client. A nil socket means that the command
// already has a reply, because it is a duplicate or was rejected.
func Admit(ctx *apply.Context, e *messages.Enqueue) (*socket.Socket, messages.CallID, *messages.Reply, *messages.Error) {
	id, refusal := ReadID(ctx, e.Id, 1)
	if refusal != nil {
		return nil, id, nil, refusal
	}
	if ctx.Coalesced.Has(id) {
		ctx.FlushCoalesced()
	}
	reply, refusal, known := idempotency.AnswerCallAsWrapper(ctx, id, e)
	if !known {
		reply, refusal, known = idempotency.AnswerRepeated(ctx, id, messages.ScopeOf(e.Socket, e.Owner), e.Content)
	}
	if known {
		reply, refusal = idempotency.RequireRunTags(ctx, e.RunTags, reply, refusal)
		reply, refusal = idempotency.FollowRepair(ctx, id, reply, refusal)
		return nil, id, reply, refusal
	}
	k, refusal := openSocket(ctx, id, e.Socket, e.Route, e.Arguments)
	if refusal == nil {
		refusal = checkLiveRead(ctx, k, e.Tags)
	}
	if refusal == nil {
		refusal = values.CheckPresent(ctx, apply.OpRun, k.String, e.Arguments.References())
	}
	if refusal != nil {
		return nil, id, nil, refusal
	}
	return k, id, nil, nil
}

// checkLiveRead rejects a live read of a method that can write. A deployment may have changed the method since the
// API has checked it.
func checkLiveRead(ctx *apply.Context, k *socket.Socket, tags []string) *messages.Error {
	kind := k.Config.Kind
	if kind.Method() && kind != messages.FunctionKind_FUNCTION_READONLY_METHOD && ctx.Partition.Level >= messages.Level080 && slices.Contains(tags, messages.LiveTag) {
		return messages.Errorf(messages.Invalid, apply.OpRun, k.String(), "a live read needs a read-only method")
	}
	return nil
}

// ReadID parses the ID of a call, or the first of count IDs, and checks that it belongs to this
// partition.
func ReadID(ctx *apply.Context, b []byte, count int) (messages.CallID, *messages.Error) {
	id := messages.CallIDFrom(b)
	switch {
	case id.IsZero():
		return id, messages.Errorf(messages.Invalid, apply.OpRun, fmt.Sprintf("%x", b), "not a valid call ID")
	case id.Partition() != ctx.Group:
		return id, messages.Errorf(messages.Invalid, apply.OpRun, id.String(), "internal error: the call belongs to partition %d, but was sent to partition %d", id.Partition(), ctx.Group)
	case id.Index()+count > 1<<16:
		return id, messages.Errorf(messages.Invalid, apply.OpRun, id.String(), "invalid first ID for the batch: it leaves no room for %d consecutive IDs", count)
	}
	return id, nil
}

// openSocket returns the socket for a new call, or a rejection.
func openSocket(ctx *apply.Context, id messages.CallID, socketID string, stamp uint32, calls ...*messages.Arguments) (*socket.Socket, *messages.Error) {
	k, ok := ctx.Socket(socketID)
	switch {
	case !ok || k.Stage == socket.Removed:
		return nil, messages.Errorf(messages.NotFound, apply.OpRun, "socket "+socketID, "socket not found; check that the function is still deployed (searched partition %d)", ctx.Group)
	case k.Stage == socket.Queue:
		return nil, messages.Errorf(messages.Invalid, apply.OpRun, "queue "+k.Config.Name, "the name refers to a queue, which cannot be called like a function").WithHint("publish to the queue instead")
	case k.Stage != socket.Open:
		return nil, messages.Errorf(messages.NotFound, apply.OpRun, "socket "+k.Config.Name, "the socket is being deleted")
	}
	if refusal := CheckArguments(ctx, id, apply.OpRun, k.String, calls...); refusal != nil {
		return k, refusal
	}
	return k, CheckRoute(ctx, k, stamp)
}

// CheckArguments rejects a key that may have been forgotten and arguments that are too large. It
// calls subject only to build a rejection.
func CheckArguments(ctx *apply.Context, id messages.CallID, op string, subject func() string, calls ...*messages.Arguments) *messages.Error {
	if at, ok := id.Time(); ok && ctx.MayBeForgotten(at) {
		return messages.Errorf(messages.Invalid, op, id.String(),
			"the idempotency key was created at %s and is too old to check for duplicates", at.Format(time.RFC3339)).
			WithHint("use a new key")
	}
	for _, args := range calls {
		if refusal := CheckSize(ctx, op, subject, args); refusal != nil {
			return refusal
		}
	}
	return nil
}

// CheckSize rejects arguments that exceed the limits for any call.
func CheckSize(ctx *apply.Context, op string, subject func() string, args *messages.Arguments) *messages.Error {
	if size := call.Size(args); size > messages.MaxValue {
		return messages.Errorf(messages.Invalid, op, subject(), "%s", storedtext.ArgumentsTooLarge.At(ctx.Partition.Level, size, messages.MaxValue))
	}
	if size := args.Inline(); size > messages.MaxInline {
		return messages.Errorf(messages.Invalid, op, subject(),
			"%s", storedtext.InlineTooLarge.At(ctx.Partition.Level, size, messages.MaxInline))
	}
	return nil
}

// Accept creates a call's record and stores its immutable parts.
func Accept(ctx *apply.Context, k *socket.Socket, id messages.CallID, e *messages.Enqueue, size uint64) *call.Record {
	ctx.AssignPlaces(id, &ctx.Partition.Seq, 1)
	rec := &call.Record{Call: &messages.Call{
		Id: id.Bytes(), Socket: k.ID, Name: k.Config.Name, State: messages.CallState_RECEIVED,
		Owner: e.Owner, Received: ctx.Now, Seq: ctx.Partition.Seq, Priority: e.Priority, Content: e.Content, Size: size,
		Parent: e.Parent, Taskparent: e.Taskparent, Flowparent: e.Flowparent, Trace: e.Trace, NotBefore: dueAt(ctx, e.Delay, startDate(ctx, e)),
		Policy: e.Policy, RunTags: e.RunTags,
	}}
	if ctx.Partition.Level >= messages.Level080 {
		rec.Replaces, rec.Written = e.Replaces, e.Written
	}
	run := messages.CallIDFrom(e.Tracking)
	if run.IsZero() {
		run = id
	}
	rec.Tracking, rec.Tags = run.Bytes(), storedTags(ctx, e.Tags)
	stateindex.AddTags(ctx.Tx, rec.AllTags(), seqrange.One(rec.Seq))
	if rec.Blocking = e.Blocking && len(e.Parent) > 0 && ctx.Partition.Level >= messages.LevelChildren; rec.Blocking {
		wait.Block(ctx.Tx, messages.CallIDFrom(e.Parent), id)
	}
	rec.Note(ctx.Now, call.Received, "")
	if k.Config.Kind.Durable() {
		cacheNew(ctx, rec.Seq)
	}
	call.Remember(ctx.Tx, id, rec.Seq)
	call.PutArguments(ctx.Tx, rec.Seq, e.Arguments)
	refs := e.Arguments.References()
	rec.Large = len(refs) > 0
	values.AddNames(ctx, refs)
	if run != id { // the first call of a run is found by its ID
		seqrange.Put(ctx.Tx, stateindex.Run(run), seqrange.One(rec.Seq))
	}
	return rec
}

// storedTags returns the tags that a new call keeps. The API has validated them.
func storedTags(ctx *apply.Context, tags []string) []string {
	if ctx.Partition.Level < messages.LevelTags {
		return nil
	}
	return tags
}

// Wait queues a new call and writes its record. A delayed call is held until it is due. The rules of
// a call's key may end it or make it a follower immediately. A call in the wrong shard is relayed.
func Wait(ctx *apply.Context, k *socket.Socket, rec *call.Record) {
	if to := partitionFor(ctx, k, rec); to != ctx.Group {
		relay(ctx, k, rec, to)
		return
	}
	WaitHere(ctx, k, rec)
}

// WaitHere is like Wait for a call that must not be relayed.
func WaitHere(ctx *apply.Context, k *socket.Socket, rec *call.Record) {
	if !k.Plain() || rec.NotBefore != 0 || rec.Journaled() {
		admit(ctx, k, rec, nil)
		return
	}
	startDeadline(ctx, k, rec)
	rec.Expires = expiry(ctx, k)
	queue(ctx, k, rec)
	stateindex.Wait(ctx.Tx, k.Number, rec.Seq)
	ctx.Enter(k, rec.State, rec.Size)
	ctx.Recent.Calls.Put(ctx.Tx, rec)
	if rec.Expires != 0 {
		ctx.SetTimer(expireTimer(rec))
	}
	ctx.Settle(k)
}

// expiry returns when a call that is queued now expires, or 0 for never.
func expiry(ctx *apply.Context, k *socket.Socket) int64 {
	if k.Config.MessageTtl <= 0 {
		return 0
	}
	return ctx.Now + apply.Micros(k.Config.MessageTtl)
}
