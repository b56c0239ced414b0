package scenario

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/elasticcode/flow/internal/state/model/shards"
	"github.com/elasticcode/flow/internal/state/partition"
	"github.com/elasticcode/flow/internal/state/partition/moves"
	"github.com/elasticcode/flow/internal/state/shard"
	"github.com/elasticcode/flow/internal/testsupport/conditions"
	"github.com/elasticcode/flow/messages"
)

// commit runs a method of an actor that makes some changes.
func (s story) commit(actorID string, changes *messages.Changes) {
	s.t.Helper()
	name := fmt.Sprint("w", len(s.calls()))
	s.expect("running", fmt.Sprintf("submit Cart.add as=%s args=%s", name, actorID))
	start := s.latestStart(name)
	changes.State = []byte("{}")
	s.must(s.groups[start.Group], &messages.Complete{Session: start.Session, Slot: start.Slot, Call: start.Call, Attempt: start.Attempt,
		Outcome: messages.Outcome_OK, Result: []byte("null"), Changes: changes})
	s.expect("", "advance 1ms")
}

// The number of entries and of notifications of a large actor. Together they need seven pieces.
const largeEntries, largeNotifications = 24, 12

func filler(n int) string { return fmt.Sprintf(`"%d %s"`, n, strings.Repeat("x", 50_000)) }

// newLargeStory gives some actors large maps and notifications.
func newLargeStory(t *testing.T, actors ...string) story {
	conditions.Skip(t, "it counts the steps of a move, and is too large to replay")
	s := newStory(t)
	for _, id := range actors {
		for n := 0; n < largeEntries; n += 2 {
			s.commit(id, &messages.Changes{Notifications: []string{filler(n / 2)},
				Maps: []*messages.MapWrites{{Map: "items", Entries: []*messages.MapEntry{{Key: fmt.Sprint(n), Value: filler(n)}, {Key: fmt.Sprint(n + 1), Value: filler(n + 1)}}}}})
		}
	}
	return s
}

// step delivers what partition 1 has sent to partition 2, which lets it take its next step.
func (s story) step() {
	s.t.Helper()
	s.expect("", fmt.Sprint("deliver p1 p2 count=", len(stream{s.groups[1], s.groups[2]}.pending())))
}

func (s story) stateIn(at messages.GroupID, id string) moves.State {
	return moves.StateOf(s.groups[at].state, s.cart(), id)
}

// requireWhole requires that exactly one partition exports a large actor, with all its entries.
func (s story) requireWhole(id string) {
	s.t.Helper()
	entries := 0
	for _, m := range s.exportOf(s.cart(), id).Maps {
		entries += len(m.Entries)
	}
	if entries != largeEntries {
		s.t.Errorf("actor %s has %d entries, want %d", id, entries, largeEntries)
	}
}

// watch returns the notifications of an actor in a partition after an offset, and the offset after them.
func (s story) watch(at messages.GroupID, id, offset string, stay *messages.Stay) (values []string, _ string, _ *messages.Stay) {
	s.t.Helper()
	for {
		q := &messages.NotificationsQuery{Processor: s.cart().Processor, Class: "Cart", ActorId: id, Offset: offset, Stay: stay}
		page, err := partition.Notifications(s.groups[at].state, q)
		if err != nil {
			s.t.Fatal(err)
		}
		if offset, stay = page.NextOffset, partition.NotificationsStay(s.groups[at].state, q); len(page.Notifications) == 0 {
			return values, offset, stay
		}
		for _, n := range page.Notifications {
			values = append(values, n.Value)
		}
	}
}

func (s story) requireNotifications(at messages.GroupID, id string) {
	s.t.Helper()
	got, _, _ := s.watch(at, id, "0", nil)
	for n := range largeNotifications {
		if len(got) != largeNotifications || got[n] != filler(n) {
			s.t.Fatalf("actor %s has %d notifications, or a wrong one at %d", id, len(got), n)
		}
	}
}

// ownedBy2 returns actors other than ben that belong in partition 2 of three.
func ownedBy2(count int) (ids []string) {
	for n := 0; len(ids) < count; n++ {
		if id := fmt.Sprint("u", n); shard.ForActor([]uint32{1, 2, 3}, id) == 2 {
			ids = append(ids, id)
		}
	}
	return ids
}

func TestALargeActorDelaysNoOtherActor(t *testing.T) {
	s, small := newLargeStory(t, "ben"), ownedBy2(1)[0]
	s.expect("", "submit Cart.add as=busy args="+small, "delay p1 p2", addShards)
	s.step()
	s.expect("", "finish busy", "submit Cart.add as=next args="+small)
	for range 4 {
		s.step()
		s.requireWhole("ben")
	}
	s.expect("next: state=RUNNING", "show next state")
	if got := s.stateIn(2, "ben"); got != moves.Receiving {
		t.Fatalf("the large actor is %s, want it still to be on its way", got)
	}
	s.expect("running", "submit Cart.add as=fresh args="+ownedBy2(2)[1]) // the new owner no longer asks the former one
	if !shards.IsMoving(s.model(), s.cart().Processor) {
		t.Error("the move has finished without the large actor")
	}
	s.expect("", "deliver p1 p2")
	s.requireSettled()
	s.requireWhole("ben")
	s.requireNotifications(2, "ben")
}

func TestACallFetchesItsLargeActorBeforeThoseThatWaitTheirTurn(t *testing.T) {
	ids := ownedBy2(6)
	s := newLargeStory(t, ids...)
	s.expect("", "delay p1 p2", addShards)
	for range 3 {
		s.step()
	}
	waiting := slices.DeleteFunc(slices.Clone(ids), func(id string) bool { return s.stateIn(1, id) == moves.Frozen })
	if len(waiting) != 2 {
		t.Fatalf("the actors %v are not frozen, want two", waiting)
	}
	s.expect("", "submit Cart.add as=a args="+waiting[0])
	s.step()
	if wanted, other := s.stateIn(1, waiting[0]), s.stateIn(1, waiting[1]); wanted != moves.Frozen || other == moves.Frozen {
		t.Errorf("the actor with a call is %s, and the other one is %s", wanted, other)
	}
	s.expect("a: running", "deliver p1 p2")
	s.requireSettled()
	for _, id := range ids {
		s.requireWhole(id)
	}
}

func TestALargeActorWaitsForDiskSpace(t *testing.T) {
	s := newLargeStory(t, "ben")
	waitsFor := func() []uint32 {
		return partition.DescribeMove(s.groups[1].state, &messages.MoveQuery{Processor: s.cart().Processor, Class: "Cart"}, s.now).LowSpace
	}
	s.expect("", "delay p1 p2", addShards)
	s.step()
	s.expect("", lowSpace, "deliver p1 p2", "submit Cart.add as=a args=ben", "advance 1h")
	if got := s.stateIn(2, "ben"); got != moves.Receiving || !slices.Equal(waitsFor(), []uint32{2}) {
		t.Fatalf("the actor is %s, and waits for the partitions %v", got, waitsFor())
	}
	s.expect("a: running", freeSpace)
	if s.requireWhole("ben"); len(waitsFor()) > 0 {
		t.Errorf("the finished move waits for the partitions %v", waitsFor())
	}
}

func TestActorsLeaveAShardThatIsLowOnSpace(t *testing.T) {
	s := newLargeStory(t, "ben")
	s.expect("actor Cart(ben) in p2", "apply p1 SetLowSpace partition=1 on", addShards)
	s.requireSettled()
}

func TestALargeActorArrivesWholeAfterARecovery(t *testing.T) {
	for _, lost := range []messages.GroupID{2, 3} {
		s := newLargeStory(t, "ben")
		s.expect("", "delay p1 p2", addShards)
		for range 6 {
			s.step()
		}
		s.recover(lost)
		s.expect("", "advance 1ms")
		s.requireSettled()
		s.requireWhole("ben")
		s.requireNotifications(2, "ben")
	}
}

// The shards learn of the removal at different times, while pieces are on their way.
func TestAClassThatIsRemovedDuringAMoveComesBackEmpty(t *testing.T) {
	for _, early := range []messages.GroupID{1, 2} {
		t.Run(fmt.Sprint("first in partition ", early), func(t *testing.T) {
			s := newLargeStory(t, "ben")
			s.expect("", "delay p1 p2", addShards)
			s.step()
			s.step()
			s.must(s.groups[early], &messages.RemoveClass{Processor: s.cart().Processor, Class: "Cart", Removals: 1})
			s.step()
			s.step()
			s.removeCart()
			s.expect("", "deliver p1 p2", "deploy shop", "method Cart.add")
			s.requireSettled()
			s.expect("a: in p2, running on n1, attempt 1, commit c3\n", "submit Cart.add as=a args=ben")
		})
	}
}

func TestAMoveThatARemovalHasStoppedContinuesAtTheNextLevel(t *testing.T) {
	conditions.Skip(t, "it raises the level itself")
	s := story{newWorld(t), t}
	s.expect("", "network partitions=3 level=15", "deploy shop partition=1 concurrency=12", "method Cart.add")
	for n := range largeEntries {
		s.commit("ben", &messages.Changes{Maps: []*messages.MapWrites{{Map: "items", Entries: []*messages.MapEntry{{Key: fmt.Sprint(n), Value: filler(n)}}}}})
	}
	s.expect("", "delay p1 p2", addShards)
	s.step()
	s.step()
	s.expect("", "apply p1 RemoveClass processor=@shop class=Cart")
	for range 3 {
		s.step()
	}
	if got := s.stateIn(1, "ben"); got != moves.Frozen {
		t.Fatalf("at the earlier level, the actor is %s", got)
	}
	s.expect("", "raise-level 16", "deliver p1 p2")
	s.requireSettled()
}

func TestAnOffsetSurvivesSeveralMoves(t *testing.T) {
	s, home := newStory(t), &messages.Stay{Partition: 1}
	_, beforeAny, _ := s.watch(1, "ben", "", nil)
	s.commit("ben", &messages.Changes{Notifications: []string{"1"}})
	_, afterFirst, _ := s.watch(1, "ben", "", nil)
	s.commit("ben", &messages.Changes{Notifications: []string{"2"}})
	s.expect("", addShards)
	s.commit("ben", &messages.Changes{Notifications: []string{"3"}})
	_, afterThird, stay := s.watch(2, "ben", "", nil)
	s.expect("", "update socket Cart.add home")
	s.commit("ben", &messages.Changes{Notifications: []string{"4"}})
	for _, c := range []struct {
		offset string
		stay   *messages.Stay
		want   string
	}{{beforeAny, home, "1 2 3 4"}, {afterFirst, home, "2 3 4"}, {afterThird, stay, "4"}} {
		if got, _, _ := s.watch(1, "ben", c.offset, c.stay); strings.Join(got, " ") != c.want {
			t.Errorf("after offset %s: got %v, want %s", c.offset, got, c.want)
		}
	}
	s.expect("", "set-state shop Cart ben")
	s.commit("ben", &messages.Changes{Notifications: []string{"1", "2", "3", "4", "5"}})
	for _, offset := range []string{beforeAny, afterFirst} {
		q := &messages.NotificationsQuery{Processor: s.cart().Processor, Class: "Cart", ActorId: "ben", Offset: offset, Stay: home}
		if _, err := partition.Notifications(s.groups[1].state, q); !errors.Is(err, messages.Gone) {
			t.Errorf("offset %s after a deletion: got %v, want Gone", offset, err)
		}
	}
}

func TestAFrozenActorIsExportedWithItsReminders(t *testing.T) {
	s := newStory(t, "submit Cart.add as=a args=ben", "finish a", "remind add after=1h", "delay p1 p2", addShards)
	page := partition.ActorData(s.groups[1].state, &messages.ActorDataQuery{Processor: s.cart().Processor, Class: "Cart"}, s.now)
	if s.stateIn(1, "ben") != moves.Frozen || len(page.Actors) != 1 || len(page.Actors[0].Reminders) != 1 {
		t.Errorf("the actor is %s, and the export is %v", s.stateIn(1, "ben"), page)
	}
}
