package audit

import (
	"bytes"
	"maps"
	"slices"

	"github.com/elasticcode/flow/internal/state/shard"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/rate"
	"github.com/elasticcode/flow/sim/standin"
)

// paceSlack is how much earlier than its rate allows a call may start, in microseconds.
const paceSlack = 50_000

// keys checks keyed mailboxes, followers and delays.
type keys struct {
	*timeline
	scopes map[string]map[string]*mailbox // by socket or class, then by key
	of     map[messages.CallID]*mailbox

	overtaken [][2]*tracked // a started call, and a method of its actor that started later and committed before its end
}

// mailbox is what the log implies about one key.
type mailbox struct {
	waiting []*tracked      // undelayed calls of clients that have not started, in order of arrival
	holders []*tracked      // calls that have started and not stopped
	started Event           // the last first start
	passed  map[string]bool // the keys that have started a call during this key's wait for its turn
}

func newKeys(t *timeline) *keys {
	return &keys{timeline: t, scopes: map[string]map[string]*mailbox{}, of: map[messages.CallID]*mailbox{}}
}

// mailbox returns the mailbox of a call with its name and neighbours, or nil if the call has none.
func (ks *keys) mailbox(k *messages.ConfigureSocket, args *messages.Arguments) (box *mailbox, name string, scope map[string]*mailbox) {
	id, name := k.GetSocket(), standin.Argument[string](args, 0)
	switch {
	case k.GetKind() == messages.FunctionKind_FUNCTION_READONLY_METHOD, k.GetKind().IsBatchMember(): // batches checks those
		return nil, "", nil
	case k.GetKind().Method():
		id = k.Processor
	case k.GetKeys().GetPer() == "":
		return nil, "", nil
	}
	if ks.scopes[id] == nil {
		ks.scopes[id] = map[string]*mailbox{}
	}
	if scope = ks.scopes[id]; scope[name] == nil {
		scope[name] = &mailbox{passed: map[string]bool{}}
	}
	return scope[name], name, scope
}

func (ks *keys) observe(c *tracked) {
	switch m := ks.What.(type) {
	case *messages.Enqueue:
		ks.arrive(c, m.Socket, m.Arguments)
	case *messages.EnqueueBatch:
		for i, args := range m.Arguments {
			c := ks.call(messages.CallIDFrom(m.First).At(i))
			c.delay = m.Delay
			ks.arrive(c, m.Socket, args)
		}
	case *messages.Start:
		if len(c.starts) == 1 {
			ks.start(c, m)
		}
		ks.checkChain(c, m)
	case *messages.Complete:
		ks.checkCommitOrder(c, m)
	case *messages.MoveActors:
		ks.checkReleases(m)
	case *messages.Ended, LeaseEnded:
		if c != nil && c.stopped && ks.of[c.id] != nil {
			ks.of[c.id].remove(c)
		}
	}
}

// checkReleases checks that each arriving key counts its calls in other shards. A wrong count rarely exceeds the
// limit, because that also needs free slots.
func (ks *keys) checkReleases(m *messages.MoveActors) {
	socket, areKeys := shard.SocketOfKeys(m.Class)
	for _, a := range m.Released {
		box := ks.scopes[socket][a.Data.ActorId]
		if !areKeys || a.Key == nil || box == nil {
			continue
		}
		var counted uint64
		for _, left := range a.Key.Running {
			counted += left.Calls
		}
		if running := uint64(len(box.holders)); counted < running { // it can also count a call whose end follows it
			ks.report(PromisePermits, "key %s of %s arrives with %d running calls, but has %d", a.Data.ActorId, ks.sockets[socket].GetName(), counted, running)
		}
	}
}

func (box *mailbox) remove(c *tracked) {
	is := func(other *tracked) bool { return other == c }
	box.waiting, box.holders = slices.DeleteFunc(box.waiting, is), slices.DeleteFunc(box.holders, is)
	clear(box.passed) // a key whose next call was cancelled queues again
}

// merges reports whether a socket's calls can follow or replace each other.
func merges(rules *messages.KeyRules) bool {
	return rules.GetBusy() == messages.BusyJoin || rules.GetBusy() == messages.BusyReplace || rules.GetDebounce() > 0
}

func (ks *keys) arrive(c *tracked, socket string, args *messages.Arguments) {
	k := ks.sockets[socket]
	if box, _, _ := ks.mailbox(k, args); box != nil && c.delay == 0 && !merges(k.Keys) {
		ks.of[c.id], box.waiting = box, append(box.waiting, c)
	}
}

// start checks the first lease of a call.
func (ks *keys) start(c *tracked, s *messages.Start) {
	k := ks.sockets[s.Socket]
	box, name, scope := ks.mailbox(k, s.Arguments)
	if box == nil {
		return
	}
	if i := slices.Index(box.waiting, c); i > 0 {
		ks.report(PromiseFairness, "call %s of %s starts before the earlier call %s of key %s", c.id, k.Name, box.waiting[0].id, name)
	}
	limit := int(k.Keys.GetConcurrency())
	if k.Kind.Method() || limit == 0 && merges(k.Keys) && k.Keys.Debounce == 0 {
		limit = 1
	}
	if limit > 0 && len(box.holders) >= limit && !box.onlyChained() {
		ks.report(PromisePermits, "call %s of %s starts while call %s holds key %s (limit %d)", c.id, k.Name, box.holders[0].id, name, limit)
	}
	pace, _ := rate.Parse(k.Keys.GetRate()) // the model has validated it
	if gap := ks.since(box.started); !pace.None() && gap < pace.Each().Microseconds()-paceSlack {
		ks.report(PromisePermits, "call %s of %s starts %d µs after the previous call of key %s (rate %s)", c.id, k.Name, gap, name, k.Keys.Rate)
	}
	box.remove(c)
	ks.of[c.id], box.holders, box.started = box, append(box.holders, c), ks.Event
	if limit > 0 || !pace.None() {
		return // other keys may be blocked
	}
	for _, other := range slices.Sorted(maps.Keys(scope)) {
		if waits := scope[other]; waits != box && len(waits.waiting) > 0 && ks.takesTurnsHere(k, other, waits) {
			if waits.passed[name] {
				ks.report(PromiseFairness, "key %s of %s starts two calls while key %s waits", name, k.Name, other)
			}
			waits.passed[name] = true
		}
	}
}

// since returns the microseconds since an event. The logs of two shards have different clocks, so a key that has
// moved keeps its rate either by those or by the true time.
func (ks *keys) since(e Event) int64 {
	if e.Partition != 0 && e.Partition != ks.Partition {
		return max(ks.Now-e.Now, (ks.At-e.At)/1000)
	}
	return ks.Now - e.Now
}

// takesTurnsHere reports whether a waiting key competes in the current partition. Turns hold within each shard, and
// a key that has ever changed its owner may be waiting for its move.
func (ks *keys) takesTurnsHere(k *messages.ConfigureSocket, name string, box *mailbox) bool {
	if k.Route == nil {
		return true
	}
	bucket := shard.BucketIn(k.Route, name)
	return box.waiting[0].id.Partition() == ks.Partition && bucket.Owner(shard.Owners(k.Route)) == ks.Partition && len(shard.FormerOwners(k.Route, bucket)) == 0
}

func (ks *keys) finish() {
	ks.finishChains()
	for _, c := range ks.ended {
		ran := ks.runner(c)
		if early := c.end.Received + c.delay*1000 - ran.started.Now; c.delay > 0 && len(ran.starts) > 0 && early > 0 {
			ks.report(PromiseDelays, "call %s of %s starts %d µs before it is due", c.id, c.end.Name, early)
		}
		if IsRelayed(c.end) {
			continue // Check compares it with its relay
		}
		if len(c.end.Leader) > 0 {
			ks.follower(c)
		} else if ks.sockets[c.end.Socket].GetKeys() != nil && c.end.State == messages.CallState_FINISHED && len(c.starts) == 0 && len(c.end.Batch) == 0 {
			ks.report(PromiseFollowers, "call %s of %s finished without an attempt or a leader", c.id, c.end.Name)
		}
	}
}

func (ks *keys) follower(c *tracked) {
	leader := ks.call(messages.CallIDFrom(c.end.Leader))
	switch got, want := c.end, leader.end; {
	case len(c.starts) > 0:
		ks.report(PromiseFollowers, "follower %s of %s had an attempt", c.id, got.Name)
	case want == nil || want.Socket != got.Socket || want.MailboxKey != got.MailboxKey:
		ks.report(PromiseFollowers, "call %s of %s follows %s, which has not ended or has another key", c.id, got.Name, leader.id)
	case got.State != want.State || got.State == messages.CallState_CANCELLED || !bytes.Equal(got.Result, want.Result):
		ks.report(PromiseFollowers, "follower %s is %s with %s, and its leader %s is %s with %s", c.id, got.State, got.Result, leader.id, want.State, want.Result)
	}
}
