package batches

import (
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/keyed"
	"github.com/elasticcode/flow/messages"
)

// A key's QuietAt is when its next batch is due, or 0 if it is due now. The caller settles the key.

// Add counts a call that has just entered its key's queue.
func Add(ctx *apply.Context, rules *messages.KeyRules, key *keyed.Key, rec *call.Record) {
	if key.Waiting == 1 {
		key.QuietAt, key.Bytes = dueAt(rules, rec), 0
	}
	count(ctx, rules, key, rec)
}

// Remove uncounts a call that has left its key's queue without starting.
func Remove(ctx *apply.Context, rules *messages.KeyRules, key *keyed.Key, rec *call.Record) {
	switch {
	case key.QuietAt == 0:
	case key.Waiting == 0:
		key.QuietAt, key.Bytes = 0, 0
	default:
		key.Bytes -= min(key.Bytes, rec.Size)
		if key.QuietAt == dueAt(rules, rec) { // it was the oldest
			key.QuietAt = dueAt(rules, call.At(ctx.Tx, call.Place{Seq: key.Next.Seq}))
		}
	}
}

// Recount decides again when a key's next batch is due. It reads fewer calls than a batch has.
func Recount(ctx *apply.Context, rules *messages.KeyRules, key *keyed.Key) {
	key.QuietAt, key.Bytes = 0, 0
	if key.Waiting >= uint64(rules.Batch) {
		return
	}
	for e := range key.Entries(ctx.Tx) {
		rec, _ := ctx.Recent.Calls.Peek(ctx.Tx, e.Seq)
		if e == key.Next {
			key.QuietAt = dueAt(rules, rec)
		}
		if count(ctx, rules, key, rec); key.QuietAt == 0 {
			return
		}
	}
}

func count(ctx *apply.Context, rules *messages.KeyRules, key *keyed.Key, rec *call.Record) {
	key.QuietAt, key.Bytes = min(key.QuietAt, dueAt(rules, rec)), key.Bytes+rec.Size
	if key.QuietAt <= ctx.Now || key.Waiting >= uint64(rules.Batch) || key.Bytes >= messages.FullBatchBytes {
		key.QuietAt, key.Bytes = 0, 0
	}
}

// dueAt returns when a call has waited long enough for other members. Only a first attempt waits.
func dueAt(rules *messages.KeyRules, rec *call.Record) int64 {
	if rec.Attempt > 0 || rec.BatchLimit != 0 {
		return 0
	}
	return max(rec.Received, rec.NotBefore) + apply.Micros(rules.MaxWait)
}
