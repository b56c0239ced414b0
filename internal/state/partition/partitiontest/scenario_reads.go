package partitiontest

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition"
	"github.com/elasticcode/flow/internal/state/partition/invariants"
	"github.com/elasticcode/flow/internal/state/partition/letters"
	"github.com/elasticcode/flow/internal/state/partition/moves"
	"github.com/elasticcode/flow/internal/state/partition/state/actor"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/move"
	"github.com/elasticcode/flow/internal/state/partition/state/processor"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/internal/state/shard"
	"github.com/elasticcode/flow/internal/testsupport/conditions"
	"github.com/elasticcode/flow/messages"
)

// checkInvariants compares the reads with the records, at the end of the scenario and at a random step.
func (s *Scenario) checkInvariants(random *rand.Rand) {
	if !tooLarge(s.State) {
		conditions.NoError(invariants.Check(s.State))
	}
	s.checkReads(s.State, s.Now, random)
	if step, ok := s.lateStep(random); ok {
		s.checkReads(step.After, step.Now, random)
	}
}

func (s *Scenario) checkReads(view *kv.Map, now int64, random *rand.Rand) {
	if tooLarge(view) {
		return
	}
	all := records(view)
	checkCounts(view, "", all)
	for _, k := range socket.All(view) {
		checkCounts(view, k.ID, all)
	}
	for _, i := range random.Perm(len(all))[:min(len(all), 5)] {
		checkCall(view, now, all[i])
		for range 3 {
			checkList(view, now, all, randomFilter(all[i], len(all), random))
		}
	}
	checkWaitingLists(view, now, all, random)
	checkLetters(view)
	for _, p := range processor.All(view) {
		for _, class := range actor.ClassNames(view, p.ID) {
			s.checkActors(view, p.ID, class)
		}
	}
}

func checkCounts(view kv.View, socketID string, all []*call.Record) {
	want := new(messages.Stats)
	for _, rec := range all {
		if socketID != "" && rec.Socket != socketID || rec.Relayed() {
			continue
		}
		switch want.Total++; rec.State {
		case IsQueued:
			want.Queued++
		case IsRunning:
			want.Running++
		default:
			want.Ended++
		}
	}
	recounted := func(f conditions.Field, _, _ any) bool { return !f.Is("total", "queued", "running", "ended") }
	conditions.Tolerance(recounted).Same("the counts of socket "+socketID, want, partition.Count(view, socketID))
}

// checkCall requires that a call has an explanation, and that its journal's pages have every turn.
func checkCall(view kv.View, now int64, rec *call.Record) {
	why, _ := partition.Explain(view, rec.ID(), now)
	conditions.Require(why.GetId() == rec.ID().String() && why.Cause != "" && why.Text != "" && !strings.Contains(why.Text, "%!") && (rec.State == IsQueued || why.State == rec.State.String()),
		"the explanation of a %s call is %v", rec.State, why)
	q := &messages.GetJournalRequest{Id: rec.ID().String(), Rows: 2, FromTurn: 1}
	for turns := uint32(0); rec.Kind.Durable() && q.FromTurn != 0; {
		page, _, err := partition.Journal(view, q, now)
		if errors.Is(err, messages.Gone) {
			return
		}
		conditions.NoError(err)
		conditions.Require(len(page.Turns) == min(2, int(page.TotalTurns-turns)), "the journal page {%v} has %d of %d turns", q, len(page.Turns), page.TotalTurns)
		for _, turn := range page.Turns {
			turns++
			conditions.Require(turn.Number == turns, "turn %d of call %s has the number %d", turns, q.Id, turn.Number)
		}
		q.FromTurn = page.NextTurn
		conditions.Require((q.FromTurn == 0) == (turns == page.TotalTurns), "after %d of %d turns, the next turn is %d", turns, page.TotalTurns, q.FromTurn)
	}
}

// randomFilter returns a list request that combines some properties of a call.
func randomFilter(rec *call.Record, calls int, random *rand.Rand) *messages.ListCallsRequest {
	oneIn := func(n int) bool { return random.IntN(n) == 0 }
	q := &messages.ListCallsRequest{Rows: int32(1 + random.IntN(2) + calls/4), Ascend: oneIn(2), NoSteps: oneIn(6), Roots: oneIn(6), Unfinished: oneIn(6)}
	if oneIn(3) {
		q.Socket = rec.Socket
	} else if rec.Seq%3 == 0 {
		q.DurableSteps = new(rec.Kind.IsStep())
	}
	if oneIn(3) {
		q.States = []string{[]messages.CallState{rec.State, rec.ShownState()}[random.IntN(2)].String()}
	}
	if oneIn(3) && len(rec.Tracking) > 0 {
		q.Tracking = messages.CallIDFrom(rec.Tracking).String()
	}
	if oneIn(4) {
		q.Since = rec.Received + random.Int64N(2)
	} else if oneIn(4) && !q.Ascend {
		q.Until = rec.Received + random.Int64N(2)
	}
	if own := rec.AllTags(); len(own) > 0 && oneIn(2) {
		q.Tags = own[random.IntN(len(own)):]
	}
	return q
}

func matches(q *messages.ListCallsRequest, rec *call.Record) bool {
	return (q.Socket == "" || rec.Socket == q.Socket) && rec.Received >= q.Since && (q.Until == 0 || rec.Received < q.Until) &&
		(q.States == nil && !q.Unfinished || slices.Contains(q.States, rec.State.String()) || q.Unfinished && rec.Finished == 0) &&
		(q.DurableSteps == nil || *q.DurableSteps == rec.Kind.IsStep()) &&
		(q.Tracking == "" || messages.CallIDFrom(rec.Tracking).String() == q.Tracking) &&
		(rec.Step == nil || !q.NoSteps && !q.Roots) && (!q.Roots || len(rec.Parent) == 0 || bytes.Equal(rec.Tracking, rec.Id)) &&
		!slices.ContainsFunc(q.Tags, func(tag string) bool { return !slices.Contains(rec.AllTags(), tag) })
}

// checkList compares the joined pages of a list with a search through all records.
func checkList(view kv.View, now int64, all []*call.Record, q *messages.ListCallsRequest) {
	checkPages(all, q, func(cursor []byte) *messages.CallPage { return partition.ListCalls(view, q, cursor, 0, now) })
	listsCopies := map[string]bool{} // by socket
	for _, rec := range all {
		listsCopies[rec.Socket] = listsCopies[rec.Socket] || shard.IsEarlyCopy(rec.Call)
	}
	isOmitted := func(rec *call.Record) bool {
		return rec.Relayed() || shard.IsCopy(rec.Call) && !listsCopies[rec.Socket]
	}
	shown, differs := slices.DeleteFunc(slices.Clone(all), isOmitted), false
	for i, rec := range shown {
		if state := rec.ShownState(); state != rec.State {
			shown[i], differs = &call.Record{Call: proto.CloneOf(rec.Call)}, true
			shown[i].State = state
		}
	}
	if differs || len(shown) < len(all) {
		checkPages(shown, q, func(cursor []byte) *messages.CallPage { return partition.ListShownCalls(view, q, cursor, 0, now) })
	}
}

func checkPages(all []*call.Record, q *messages.ListCallsRequest, list func(cursor []byte) *messages.CallPage) {
	var want, got []uint64
	for _, rec := range all {
		if matches(q, rec) {
			want = append(want, rec.Seq)
		}
	}
	if !q.Ascend {
		slices.Reverse(want)
	}
	var cursor []byte
	for range len(all) + 1 {
		page := list(cursor)
		conditions.Require(len(page.Calls) <= int(q.Rows), "the list {%v} has a page of %d calls", q, len(page.Calls))
		conditions.Require(q.NoSteps || q.Roots || q.Until != 0 || int(page.Total) == len(want), "the list {%v} has a total of %d, want %d", q, page.Total, len(want))
		for _, c := range page.Calls {
			got = append(got, c.Seq)
		}
		if cursor = page.Next; cursor == nil {
			break
		}
	}
	conditions.Require(cursor == nil && slices.Equal(got, want), "the list {%v} has the calls %v, want %v", q, got, want)
}

// checkWaitingLists requires that filters also narrow the lists of the calls that wait for a user.
func checkWaitingLists(view kv.View, now int64, all []*call.Record, random *rand.Rand) {
	for _, kind := range []*messages.ListCallsRequest{{Stalled: true}, {Awaiting: true}, {Awaiting: true, Durable: true}} {
		kind.Rows = messages.MaxPageRows
		whole := partition.ListCalls(view, kind, nil, 0, now)
		if whole.Total == 0 || whole.Next != nil {
			continue
		}
		listed := slices.DeleteFunc(slices.Clone(all), func(rec *call.Record) bool {
			return !slices.ContainsFunc(whole.Calls, func(c *messages.Call) bool { return c.Seq == rec.Seq })
		})
		for range 5 {
			q := randomFilter(all[random.IntN(len(all))], len(listed), random)
			q.Stalled, q.Awaiting, q.Durable = kind.Stalled, kind.Awaiting, kind.Durable
			q.Socket = ""
			if slices.Contains(q.States, "RUNNING") || slices.Contains(q.States, "QUEUED") {
				q.Unfinished = true // a suspended call is queued, but is shown as running
			}
			checkList(view, now, listed, q)
		}
	}
}

func checkLetters(view kv.View) {
	want, got := int(partition.Kept(view).Dead), 0
	for q := (&messages.DeadQuery{Rows: int32(1 + want/4)}); got <= want; {
		page := letters.List(view, q)
		if got, q.Cursor = got+len(page.Letters), page.Next; q.Cursor == "" {
			break
		}
	}
	conditions.Require(got == want, "the pages of dead letters have %d rows, want %d", got, want)
}

// checkActors requires that the pages of a class have each actor once, with the state that an export has.
func (s *Scenario) checkActors(view kv.View, processorID, class string) {
	seen := map[string]bool{}
	for q := (&messages.ActorsQuery{Processor: processorID, Class: class, Rows: 1}); ; q.Rows *= 2 {
		page, err := partition.Actors(view, s.Group, q)
		conditions.NoError(err)
		for _, a := range page.Actors {
			conditions.Require(!seen[a.ActorId], "actor %q is listed twice", a.ActorId)
			seen[a.ActorId] = true
			exported := partition.ActorData(view, &messages.ActorDataQuery{Processor: processorID, Class: class, ActorIds: []string{a.ActorId}}, s.Now).Actors[0]
			if moves.StateOf(view, move.Name{Processor: processorID, Class: class}, a.ActorId) == moves.Receiving {
				conditions.Require(len(exported.State)+len(exported.Maps) == 0, "actor %q is exported before it has arrived", a.ActorId)
				continue
			}
			conditions.Require(len(exported.State) == int(a.Size), "actor %q has %d bytes of state, but exports %d", a.ActorId, a.Size, len(exported.State))
		}
		if q.PageToken = page.NextPageToken; q.PageToken == "" {
			conditions.Require(len(seen) == int(page.Total), "class %s lists %d of its %d actors", class, len(seen), page.Total)
			return
		}
	}
}
