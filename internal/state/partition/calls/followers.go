package calls

import (
	"cmp"
	"encoding/binary"
	"strings"

	"github.com/elasticcode/flow/internal/fault/plant"
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/plugs"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/keyed"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/internal/state/partition/state/stateindex"
	"github.com/elasticcode/flow/internal/state/partition/state/timer"
	"github.com/elasticcode/flow/internal/state/partition/tags"
	"github.com/elasticcode/flow/internal/state/partition/values"
	"github.com/elasticcode/flow/messages"
)

// followersInline is how many followers end in the same command as their leader.
const followersInline = 16

// maxCompared is how many open calls a new call is compared with. If none fits, it runs itself.
const maxCompared = 128

// merge applies cache, join, replace and debounce to a call that is due. It returns true if the
// call has ended or become a follower, and false if the call must still enter its mailbox.
func merge(ctx *apply.Context, k *socket.Socket, rec *call.Record) bool {
	rules, key := k.Config.Keys, keyed.Load(ctx.Tx, keyed.Of(rec.Call))
	switch {
	case rules.Cache > 0 && key.CachedUntil > ctx.Now:
		leader, result := keyed.Cached(ctx.Tx, key.ID)
		endFollower(ctx, k, rec, leader.Bytes(), messages.CallState_FINISHED, result, nil)
		return true
	case keyed.Joins(rules) && key.Busy(rules):
		if leader := leaderFor(ctx, rules, key, rec); leader != 0 {
			follow(ctx, k, rec, Load(ctx, leader))
			return true
		}
	case rules.Busy == messages.BusyReplace && key.Busy(rules):
		replaceOpenCalls(ctx, k, key, rec)
	case rules.Debounce > 0:
		debounce(ctx, k, key, rec)
	}
	return false
}

// hasOneKey reports whether the calls of all tenants and arguments have the same key, so that each must be
// compared with the call that it would follow or replace. Below Level080, they are not compared.
func hasOneKey(ctx *apply.Context, rules *messages.KeyRules) bool {
	return rules.Per == "" && rules.Cache == 0 && ctx.Partition.Level >= messages.Level080
}

func hasRunTagsOf(ctx *apply.Context, seq uint64, rec *call.Record) bool {
	other, ok := call.Get(ctx.Tx, seq)
	return ok && tags.SameRunTags(other.Call, rec.Call)
}

// leaderFor returns the position of the open call that a new call joins, or 0.
func leaderFor(ctx *apply.Context, rules *messages.KeyRules, key *keyed.Key, rec *call.Record) uint64 {
	if !hasOneKey(ctx, rules) {
		return cmp.Or(openCallsOf(ctx, key, 1)...)
	}
	digest := argumentDigest(call.Arguments(ctx.Tx, rec))
	for _, seq := range openCallsOf(ctx, key, maxCompared) {
		other := call.At(ctx.Tx, call.Place{Seq: seq})
		if other.Size == rec.Size && tags.SameRunTags(other.Call, rec.Call) && argumentDigest(call.Arguments(ctx.Tx, other)) == digest {
			return seq
		}
	}
	return 0
}

// supersededBy returns the position of the waiting call that a new debounced call takes the place of, or 0.
func supersededBy(ctx *apply.Context, rules *messages.KeyRules, key *keyed.Key, rec *call.Record) uint64 {
	if !hasOneKey(ctx, rules) || key.Pending != 0 && hasRunTagsOf(ctx, key.Pending, rec) {
		return key.Pending
	}
	compared := 0
	for e := range key.Entries(ctx.Tx) {
		if compared++; compared > maxCompared {
			break
		}
		if hasRunTagsOf(ctx, e.Seq, rec) {
			return e.Seq
		}
	}
	return 0
}

// openCallsOf returns up to limit open calls of a key: those with a permit, then those that wait.
func openCallsOf(ctx *apply.Context, key *keyed.Key, limit int) (seqs []uint64) {
	for _, seq := range key.Holders {
		// A cancelled call keeps its permit until its worker has stopped.
		if rec, ok := call.Get(ctx.Tx, seq); ok && stateindex.Of(rec.State) == stateindex.Open {
			if seqs = append(seqs, seq); len(seqs) == limit {
				return seqs
			}
		}
	}
	for e := range key.Entries(ctx.Tx) {
		if seqs = append(seqs, e.Seq); len(seqs) == limit {
			break
		}
	}
	return seqs
}

// groupOf returns the group that a call leads. A new group is not written yet.
func groupOf(ctx *apply.Context, leader *call.Record) *keyed.Group {
	if leader.Group != 0 {
		return keyed.LoadGroup(ctx.Tx, leader.Group)
	}
	return &keyed.Group{ID: leader.Seq, Leader: leader.Seq}
}

// follow makes a call a follower, and writes both records.
func follow(ctx *apply.Context, k *socket.Socket, rec, leader *call.Record) {
	group := groupOf(ctx, leader)
	leader.Group = group.ID
	ctx.Recent.Calls.Put(ctx.Tx, leader)
	joinGroup(ctx, k, rec, group)
}

func joinGroup(ctx *apply.Context, k *socket.Socket, rec *call.Record, group *keyed.Group) {
	hold(ctx, k, rec, messages.Hold_HOLD_FOLLOWER)
	rec.Group = group.ID
	group.Add(ctx.Tx, rec.Seq)
	ctx.Recent.Calls.Put(ctx.Tx, rec)
	if seq := rec.Seq; rec.Kind.Durable() {
		ctx.Later(func() { ctx.Journals.Joined(ctx, seq) })
	}
}

// debounce makes a new call the key's pending call, and restarts the quiet period. The call that
// it supersedes follows it.
func debounce(ctx *apply.Context, k *socket.Socket, key *keyed.Key, rec *call.Record) {
	if key.Pending == 0 {
		key.Since = ctx.Now
	}
	if seq := supersededBy(ctx, k.Config.Keys, key, rec); seq != 0 {
		previous := Load(ctx, seq)
		unexpire(ctx, previous)
		leaveKey(ctx, key, EntryOf(k, previous))
		group := groupOf(ctx, previous)
		group.Leader, rec.Group = rec.Seq, group.ID
		joinGroup(ctx, k, previous, group)
	}
	rules := k.Config.Keys
	key.Pending, key.QuietAt = rec.Seq, ctx.Now+apply.Micros(rules.Debounce)
	if rules.MaxWait > 0 {
		// Never before now: the timer also keeps the key's record until the call has entered it.
		key.QuietAt = max(ctx.Now, min(key.QuietAt, key.Since+apply.Micros(rules.MaxWait)))
	}
	settleKey(ctx, key)
}

// leaderEnded passes the outcome of a call to its followers. If the call was stopped, or has no
// result because it started the next round of a loop, the newest follower becomes the leader. The
// caller writes the record.
func leaderEnded(ctx *apply.Context, k *socket.Socket, rec *call.Record) {
	group := keyed.LoadGroup(ctx.Tx, rec.Group)
	switch {
	case group.Followers == 0:
		group.Delete(ctx.Tx)
		rec.Group = 0
	case rec.Stopped() || rec.Passed():
		rec.Group = 0
		promote(ctx, k, group.ID, Load(ctx, group.Newest(ctx.Tx)))
	default:
		ctx.Later(func() { endFollowers(ctx, group.ID, 0, ctx.Cap(followersInline)) })
	}
}

func promote(ctx *apply.Context, k *socket.Socket, id uint64, rec *call.Record) {
	unhold(ctx, k, rec)
	group := keyed.LoadGroup(ctx.Tx, id)
	group.Leader, rec.Group = rec.Seq, id
	group.Save(ctx.Tx)
	enterMailbox(ctx, k, rec)
	if key := keyed.Load(ctx.Tx, keyed.Of(rec.Call)); key.Pending == 0 && key.QuietAt != 0 {
		key.Pending = rec.Seq
		settleKey(ctx, key)
	}
}

// EndFollowers continues to end the followers of a call that has ended. It returns their number.
func EndFollowers(ctx *apply.Context, t timer.Timer, budget int) int {
	return endFollowers(ctx, t.Number(), binary.BigEndian.Uint64(t.Value), budget)
}

func endFollowers(ctx *apply.Context, id, from uint64, budget int) int {
	group := keyed.LoadGroup(ctx.Tx, id)
	leader := Load(ctx, group.Leader) // retention keeps it while it has a group
	k, result := ctx.MustSocket(leader.Socket), call.Result(ctx.Tx, leader)
	// Each follower stores a copy of the result, so large results reduce the number per command.
	seqs := group.Oldest(ctx.Tx, from, max(1, min(budget, 4<<20/(1+len(result)))))
	for _, seq := range seqs {
		rec := Load(ctx, seq)
		unhold(ctx, k, rec)
		endFollower(ctx, k, rec, leader.Id, leader.State, result, leader.Error)
	}
	if uint64(len(seqs)) < group.Followers {
		ctx.SetTimer(timer.Timer{At: ctx.Now, Kind: timer.Followers, Target: timer.Seq(id), Value: []byte(timer.Seq(seqs[len(seqs)-1]))})
	} else {
		group.Delete(ctx.Tx)
		leader.Group = 0
		ctx.Recent.Calls.Put(ctx.Tx, leader)
	}
	return max(1, len(seqs))
}

func endFollower(ctx *apply.Context, k *socket.Socket, rec *call.Record, leader []byte, state messages.CallState, result []byte, f *messages.Failure) {
	rec.Leader, rec.Error = leader, f
	rec.Note(ctx.Now, call.Postrun, "shares the outcome of call "+messages.CallIDFrom(leader).String())
	Terminate(ctx, k, rec, state, plugs.Ending{Result: result, Taken: !plant.On(plant.FollowerFiresPlugs)})
}

// cacheResult stores a finished call's result, if its socket has a cache and the call ran the code
// that its key names. The caller settles the key.
func cacheResult(ctx *apply.Context, key *keyed.Key, rec *call.Record, result []byte) {
	ttl := rulesOf(ctx, key.ID).GetCache()
	if ttl <= 0 || rec.Passed() || rec.ResolveKey != "" || !strings.HasSuffix(key.Name, cacheSuffix(rec.Commit)) {
		return
	}
	values.AddNames(ctx, messages.References(result))
	dropCached(ctx, key)
	keyed.Cache(ctx.Tx, key.ID, rec.ID(), result)
	key.CachedUntil = ctx.Now + apply.Micros(ttl)
}

func dropCached(ctx *apply.Context, key *keyed.Key) {
	if key.CachedUntil != 0 {
		_, result := keyed.Cached(ctx.Tx, key.ID)
		values.DropNames(ctx, messages.References(result))
		keyed.Uncache(ctx.Tx, key.ID)
		key.CachedUntil = 0
	}
}
