package planner_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/elasticcode/flow/internal/calendar"
	"github.com/elasticcode/flow/internal/calendar/planner"
	"github.com/elasticcode/flow/internal/state/partition"
	. "github.com/elasticcode/flow/internal/state/partition/partitiontest"
	"github.com/elasticcode/flow/internal/state/partition/schedules"
	"github.com/elasticcode/flow/internal/state/partition/state/schedule"
	"github.com/elasticcode/flow/messages"
)

const minute = 60 * Second

// world is a partition with a leader that plans its named schedules.
type world struct {
	*World
	start  int64 // a full minute
	misfit string
}

func newWorld(t *testing.T) *world {
	w := &world{World: NewWorld(t)}
	w.Do(&messages.SetFeatureLevel{Level: messages.FeatureLevel})
	w.Now += minute - w.Now%minute
	w.start = w.Now
	return w
}

func setting(name string, s *messages.NamedSchedule) *messages.ChangeSchedule {
	s.Call = &messages.TickCall{Owner: "ada", TellsTime: true}
	return &messages.ChangeSchedule{Socket: "A", Name: name, User: "ada", Change: &messages.ChangeSchedule_Set{Set: s}}
}

func everyMinute(name string) *messages.ChangeSchedule {
	return setting(name, &messages.NamedSchedule{Interval: minute})
}

func pausing(name string, paused bool) *messages.ChangeSchedule {
	return &messages.ChangeSchedule{Socket: "A", Name: name, User: "ada", Change: &messages.ChangeSchedule_Paused{Paused: paused}}
}

func (w *world) plan(clock int64) ([]*messages.FireSchedules, int64) {
	return planner.Plan(w.State, clock, func(string) func(*messages.NamedSchedule) string {
		return func(*messages.NamedSchedule) string { return w.misfit }
	})
}

// lead proposes all that is due when the leader's clock shows some minutes after the start. It returns
// when the leader would plan again.
func (w *world) lead(minutes int64) int64 {
	w.T.Helper()
	clock := w.start + minutes*minute
	w.Now = max(w.Now, clock)
	for range 100 {
		commands, again := w.plan(clock)
		if len(commands) == 0 {
			return again
		}
		for _, c := range commands {
			w.Do(c)
		}
	}
	w.T.Fatal("the planner makes no progress")
	return 0
}

func (w *world) calls() []*messages.Call {
	return partition.ListCalls(w.State, &messages.ListCallsRequest{Socket: "A", Ascend: true, Rows: messages.MaxPageRows}, nil, 0, 0).Calls
}

// wantTicks checks the minutes of a schedule's calls, in the order of their creation.
func (w *world) wantTicks(name string, want ...int64) {
	w.T.Helper()
	var got []int64
	for _, c := range w.calls() {
		if c.HasTags([]string{"schedule=" + name}) {
			got = append(got, (c.Tick-w.start)/minute)
		}
	}
	if !slices.Equal(got, want) {
		w.T.Fatalf("schedule %s has calls for the minutes %v, want %v", name, got, want)
	}
}

func (w *world) get(name string) *messages.NamedSchedule {
	return schedules.ListNamed(w.State, &messages.NamedSchedulesQuery{Name: name, Rows: 1}).Schedules[0]
}

func TestEachTickCreatesOneCall(t *testing.T) {
	w := newWorld(t)
	if r := w.Do(everyMinute("a")); len(EffectsOf[*messages.ScheduleDue](r.Effects)) != 1 {
		t.Error("the leader is not notified of a new schedule")
	}
	w.Do(setting("b", &messages.NamedSchedule{Cron: "* * * * *", Timezone: "Asia/Tokyo"}))
	if again := w.lead(0); again != w.start+minute {
		t.Errorf("the leader plans again after %d µs", again-w.start)
	}
	w.Now += minute
	deposed, _ := w.plan(w.Now)
	w.lead(1)
	w.Do(deposed[0])
	w.lead(2)
	w.wantTicks("a", 1, 2)
	w.wantTicks("b", 1, 2)
	if c := w.calls()[0]; c.Owner != "ada" {
		t.Errorf("the call belongs to %q", c.Owner)
	}
}

func TestOnlyTheNewestOverdueTickRuns(t *testing.T) {
	w := newWorld(t)
	w.Do(everyMinute("planned"))
	w.lead(0)
	w.Do(everyMinute("unplanned"))
	w.lead(5)
	for _, name := range []string{"planned", "unplanned"} {
		w.wantTicks(name, 5)
		if s := w.get(name); s.Calls != 1 || s.Skipped != 4 {
			t.Errorf("the schedule is %v", s)
		}
	}
}

func TestRepeatedSetChangesNothing(t *testing.T) {
	w := newWorld(t)
	w.Do(everyMinute("a"))
	w.lead(1)
	before := w.get("a").String()
	w.Later(Second)
	if r := w.Do(everyMinute("a")); len(r.Effects) > 0 || w.get("a").String() != before {
		t.Errorf("the schedule was %s, and is %v", before, w.get("a"))
	}
}

func TestTicksOfAChangedScheduleAreIgnored(t *testing.T) {
	for name, change := range map[string]*messages.ChangeSchedule{
		"new times": setting("a", &messages.NamedSchedule{Interval: 10 * minute}),
		"pause":     pausing("a", true),
		"delete":    {Socket: "A", Name: "a", User: "ada", Change: &messages.ChangeSchedule_Delete{Delete: true}},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			w.Do(everyMinute("a"))
			w.Now += minute
			late, _ := w.plan(w.Now)
			w.Do(change)
			w.Do(change)
			w.Do(late[0])
			w.lead(3)
			w.wantTicks("a")
		})
	}
}

func TestResumedScheduleKeepsItsTimes(t *testing.T) {
	w := newWorld(t)
	w.Do(everyMinute("a"))
	w.Do(pausing("a", true))
	w.Do(everyMinute("a"))
	if again := w.lead(3); again != schedule.Never {
		t.Error("the leader waits for a paused schedule")
	}
	w.Later(20 * Second)
	w.Do(pausing("a", false))
	w.lead(4)
	w.wantTicks("a", 4)
	if s := w.get("a"); s.Skipped != 0 || s.Last != w.start+4*minute {
		t.Errorf("the schedule is %v", s)
	}
}

func TestOverlapAndMisfitSkipTicks(t *testing.T) {
	w := newWorld(t)
	w.Do(setting("a", &messages.NamedSchedule{Interval: minute, SkipsOverlap: true}))
	w.lead(1)
	w.lead(2)
	w.Ok(w.Grant("node/1", "slot", 1)[0])
	w.misfit = "wrong arguments"
	w.lead(3)
	if s := w.get("a"); s.Skipped != 2 || s.Reason != w.misfit {
		t.Errorf("the schedule is %v", s)
	}
	w.misfit = ""
	w.lead(4)
	w.wantTicks("a", 1, 4)
}

func TestBackpressureDelaysTicksOfOneSocket(t *testing.T) {
	w := newWorld(t)
	w.Socket("A", func(c *messages.ConfigureSocket) { c.MaxLength = 2 })
	w.Socket("B")
	for _, name := range []string{"a", "b", "c"} {
		w.Do(everyMinute(name))
	}
	other := everyMinute("other")
	other.Socket = "B"
	w.Do(other)
	if again := w.lead(1); len(w.calls()) != 2 || w.get("other").Calls != 1 || again > w.Now+Second {
		t.Fatalf("a mailbox for two has %d calls, the other socket has %d, and the leader waits %d µs", len(w.calls()), w.get("other").Calls, again-w.Now)
	}
	w.Grant("node/1", "slot", 10)
	w.lead(1)
	w.wantTicks("c", 1)
}

func TestSchedulesContinueAfterAClockThatWasAhead(t *testing.T) {
	w := newWorld(t)
	w.Do(everyMinute("a"))
	w.lead(1)
	w.lead(5)
	w.Do(setting("b", &messages.NamedSchedule{Cron: "* * * * *"})) // by the log's time, which stays ahead
	for minutes := int64(1); minutes <= 6; minutes++ {
		w.lead(minutes)
	}
	w.wantTicks("a", 1, 5, 2, 3, 4, 6)
	w.wantTicks("b", 2, 3, 4, 5, 6)
}

func TestBackfillSkipsKnownTicks(t *testing.T) {
	w := newWorld(t)
	w.Do(everyMinute("a"))
	w.lead(1)
	w.Now += minute // the tick of minute 2 is due
	s := w.get("a")
	backfill := &messages.Backfill{Socket: "A", Name: "a", Call: s.Call, Ticks: calendar.Between(s.Times(), s.Origin, w.start-2*minute, w.Now+1, 100)}
	for _, want := range []uint32{4, 0} {
		if got := w.Do(backfill).Reply.GetTicked(); got.Calls != want || got.Done != 5 {
			t.Errorf("the backfill returned %v, want %d calls", got, want)
		}
	}
	w.lead(2)
	w.wantTicks("a", 1, -2, -1, 0, 2)
}

func TestBackfillStopsAtAFullMailbox(t *testing.T) {
	w := newWorld(t)
	w.Socket("A", func(c *messages.ConfigureSocket) { c.MaxLength = 2 })
	got := w.Do(&messages.Backfill{Socket: "A", Name: "a", Ticks: []int64{w.start - 3*minute, w.start - 2*minute, w.start - minute}}).Reply.GetTicked()
	if got.Done != 2 || got.Stopped == nil {
		t.Errorf("the backfill returned %v", got)
	}
	w.wantTicks("a", -3, -2)
}

func TestBackfilledTickOfTheSocketsOwnScheduleHasOneCall(t *testing.T) {
	w := newWorld(t)
	w.Socket("A", func(c *messages.ConfigureSocket) { c.Schedule = &messages.Schedule{Interval: minute, On: true} })
	w.Later(minute)
	w.Do(&messages.Backfill{Socket: "A", Ticks: []int64{w.Now}})
	w.Do(&messages.FireSchedule{Socket: "A", Since: w.start, Nominal: w.Now, Arguments: JSONArgs("1")})
	if n := len(w.calls()); n != 1 {
		t.Errorf("the tick has %d calls", n)
	}
}

func TestSchedulesAreListedInPagesAndGoWithTheirSocket(t *testing.T) {
	w := newWorld(t)
	w.Socket("B")
	var want, got []string
	for i := range 303 {
		set := everyMinute(fmt.Sprintf("%03d", i))
		if i >= 300 {
			set.Socket = "B"
		}
		w.Do(set)
		want = append(want, set.Name)
	}
	for q := (&messages.NamedSchedulesQuery{Rows: 100}); ; {
		page := schedules.ListNamed(w.State, q)
		for _, s := range page.Schedules {
			got = append(got, s.Name)
		}
		if q.From = page.Next; q.From == nil {
			break
		}
	}
	if !slices.Equal(got, want) {
		t.Errorf("the pages have %v", got)
	}
	w.Do(&messages.RemoveSocket{Socket: "A", Force: true})
	w.lead(1)
	w.Ticks()
	if left := schedule.WithNamed(w.State); len(left) != 1 || len(w.calls()) != 0 {
		t.Errorf("the sockets %v have schedules, and the deleted one has %d calls", left, len(w.calls()))
	}
	w.Refuse(messages.NotFound, "being deleted", everyMinute("late"))
}

func TestOnlyTheOwnerChangesASchedule(t *testing.T) {
	w := newWorld(t)
	set := everyMinute("a")
	set.UserId = "first ada"
	w.Do(set)
	change := pausing("a", true)
	change.UserId = "second ada"
	w.Refuse(messages.Denied, "another user", change)
	change.AnyOwner = true
	w.Do(change)
}

// Two leaders with stale plans and clocks that differ must never create two calls for one tick.
// The world checks the indexes after each command.
func TestRandomChangesCreateNoTickTwice(t *testing.T) {
	for seed := range uint64(10) {
		w, random := newWorld(t), rand.New(rand.NewPCG(seed, 0))
		var delayed []*messages.FireSchedules
		for range 150 {
			name := fmt.Sprint(random.IntN(4))
			switch random.IntN(8) {
			case 0:
				w.Do(setting(name, &messages.NamedSchedule{Interval: minute * (1 + random.Int64N(2))}))
			case 1:
				w.Try(pausing(name, random.IntN(2) == 0))
			case 2:
				w.Do(&messages.ChangeSchedule{Socket: "A", Name: name, User: "ada", Change: &messages.ChangeSchedule_Delete{Delete: true}})
			case 3, 4:
				w.Later(random.Int64N(2 * minute))
				commands, _ := w.plan(w.Now - random.Int64N(3*minute))
				delayed = append(delayed, commands...)
			default:
				if len(delayed) > 0 {
					w.Do(delayed[len(delayed)-1-random.IntN(min(3, len(delayed)))])
				}
			}
		}
		seen := map[string]bool{}
		for _, c := range w.calls() {
			key := fmt.Sprint(c.Tags, c.Tick)
			if seen[key] {
				t.Errorf("seed %d: the tick %s has two calls", seed, key)
			}
			seen[key] = true
		}
		if len(seen) == 0 {
			t.Errorf("seed %d created no call", seed)
		}
	}
}
