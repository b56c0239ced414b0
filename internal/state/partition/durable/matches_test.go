package durable_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition"
	. "github.com/elasticcode/flow/internal/state/partition/partitiontest"
	"github.com/elasticcode/flow/internal/state/partition/state/inbox"
	"github.com/elasticcode/flow/internal/state/partition/state/match"
	"github.com/elasticcode/flow/internal/testsupport/conditions"
	"github.com/elasticcode/flow/messages"
)

// These tests need more calls, answers or bytes than a scenario can show.

func awaitsMatch(m string) *messages.Changes {
	return &messages.Changes{Awaits: []*messages.Awaited{{Event: "go", Match: m}}}
}

// matchAnswer returns an answer whose key is its value.
func matchAnswer(m string, value int) *messages.AnswerSocket {
	return &messages.AnswerSocket{Socket: "F", Answer: &messages.Answer{Event: "go", Match: m, Id: fmt.Sprint(value), Value: fmt.Append(nil, value)}}
}

// crowd suspends calls that wait for the match "m", and returns the last one's name. One command wakes fewer.
func (w world) crowd() (last string) { return w.crowdOf(20) }

func (w world) crowdOf(n int) (last string) {
	for i := range n {
		last = fmt.Sprint("f", i)
		changes := awaitsMatch("m")
		changes.Awaits = append(changes.Awaits, &messages.Awaited{Event: "ping"})
		w.suspend(w.begin(last), changes)
	}
	return last
}

func TestLargeDeliveryDelaysNoOtherMatch(t *testing.T) {
	w := newWorld(t)
	last := w.crowd()
	w.suspend(w.begin("other"), awaitsMatch("n"))
	w.Do(matchAnswer("m", 1))
	w.wantSuspended(last)
	w.Do(matchAnswer("n", 2))
	w.turn("other", "go 2")

	// The delivery has passed this call when the next answer arrives.
	w.suspend(w.turn("f0", "go 1"), awaitsMatch("m"))
	w.Do(matchAnswer("m", 3))
	w.Ticks()
	w.turn(last, "go 1")
	w.turn("f0", "go 3")
}

func TestDeliveryWakesManyCallsOnlyInAnIdlePartition(t *testing.T) {
	for _, c := range []struct {
		name   string
		level  uint32
		calls  int // that arrive just before the tick
		parent []byte
		slow   bool
	}{
		{name: "idle", level: messages.Level080},
		{name: "earlier level", level: messages.Level080 - 1, slow: true},
		{name: "a client's call", level: messages.Level080, calls: 1, slow: true},
		{name: "some children", level: messages.Level080, calls: 10, parent: ID("f0").Bytes()},
		{name: "many children", level: messages.Level080, calls: 1000, parent: ID("f0").Bytes(), slow: true},
	} {
		t.Run(c.name, func(t *testing.T) {
			w := worldAt(t, c.level)
			last := w.crowdOf(25)
			w.Do(matchAnswer("m", 1))
			w.Later(time.Second.Microseconds())
			if c.calls > 0 {
				batch := BatchOf("A", "others", c.calls)
				batch.Parent = c.parent
				w.Do(batch)
			}
			w.Do(&messages.Tick{})
			want(t, "the last call is suspended", w.Get(last).Held == messages.Hold_HOLD_SUSPENDED, c.slow)
		})
	}
}

func TestTurnTakesAnAnswerThatItsDeliveryHasNotReached(t *testing.T) {
	w := newWorld(t)
	last := w.crowd()
	w.Do(matchAnswer("m", 1))
	w.Do(answerOf(last, "ping", "", "2"))
	w.turn(last, "ping 2", "go 1")
}

func TestStoredAnswerKeepsItsLargeValue(t *testing.T) {
	w, text := newWorld(t), LargeText("receipt")
	s := w.begin("f")
	m := matchAnswer("m", 1)
	m.Answer.Value = w.Put(text)
	id := w.Do(m).Reply.GetEnqueued().Id
	w.Leap(24 * time.Hour)
	w.suspend(s, awaitsMatch("m"))
	w.Do(&messages.EraseCalls{Ids: [][]byte{id}})
	w.Leap(24 * time.Hour)
	want(t, "the journal's value", w.HasValue(text), true)
	want(t, "stored answers", w.Kept("J/x/a"), 0)
}

func TestLookbackFindsItsStartAmongManyAnswers(t *testing.T) {
	conditions.Skip(t, "a lookback is a period of real time, which includes a downtime", conditions.Downtime)
	w := newWorld(t)
	const answers = 9
	for i := range answers {
		w.Do(matchAnswer("m", i))
		w.Later(Second)
	}
	for first := range answers {
		name, changes := fmt.Sprint("f", first), awaitsMatch("m")
		changes.Awaits[0].Lookback = int64(answers-first) * Second
		w.suspend(w.begin(name), changes)
		w.turn(name, fmt.Sprint("go ", first))
	}
}

func TestCallForgetsPositionsWithoutAnswers(t *testing.T) {
	w := newWorld(t)
	s, changes := w.begin("f"), new(messages.Changes)
	var answers []proto.Message
	for i := range 70 {
		answers = append(answers, matchAnswer(fmt.Sprint(i), i))
		changes.Awaits = append(changes.Awaits, &messages.Awaited{Event: "go", Match: fmt.Sprint(i)})
	}
	erase := new(messages.EraseCalls)
	for _, r := range w.Entry(answers...)[1:] {
		erase.Ids = append(erase.Ids, r.Reply.GetEnqueued().Id)
	}
	w.suspend(s, changes)
	w.Do(erase)
	w.suspend(w.leased(ID("f")), awaitsMatch("0"))
	w.wantSuspended("f") // it still knows that it has received that answer
	want(t, "positions", len(inbox.Of(w.Get("f")).Positions(w.State)), 1)
}

// The test writes the indexes directly, because 50,000 commands would take too long.
func TestTooManyPositionsStallACall(t *testing.T) {
	w := newWorld(t)
	s := w.begin("f")
	box, crowded := inbox.Of(w.Get("f")), kv.NewOverlay(w.State)
	for positions := range uint64(messages.MaxMatchPositions + 2) {
		if positions >= messages.MaxMatchPositions {
			box.SetReader(crowded, inbox.Reader{Positions: positions})
			end := CompleteOf(s)
			end.Outcome, end.Changes = messages.Outcome_SUSPENDED, awaitsMatch("new")
			stalled := stallReasonAfter(t, crowded, w, end)
			want(t, fmt.Sprintf("stall with %d positions (%s)", positions, stalled), stalled != "", positions > messages.MaxMatchPositions)
		}
		a := &match.Answer{Topic: match.TopicOf("F", "go", fmt.Sprint(positions)), Seq: 1, Input: new(messages.TurnInput)}
		a.Save(crowded)
		box.SetPosition(crowded, a.Topic, inbox.Position{Next: 2})
	}
}

func stallReasonAfter(t *testing.T, view kv.View, w world, end *messages.Complete) string {
	c, err := messages.NewCommand(end)
	tx := kv.NewOverlay(view)
	if err == nil {
		_, err = (&partition.Machine{Group: Partition}).Apply(tx, w.Index+1, w.Now, c)
	}
	if err != nil {
		t.Fatal(err)
	}
	after, _ := partition.GetCall(tx, messages.CallIDFrom(end.Call), false, w.Now)
	return after.Stalled
}

// routed returns the configuration of F with shards in some partitions, starting with its home.
func routed(partitions ...uint32) func(*messages.ConfigureSocket) {
	return func(c *messages.ConfigureSocket) {
		durably(c)
		c.Route = &messages.Route{Partitions: partitions, Widths: []uint32{1, uint32(len(partitions))}}
	}
}

func TestProbeIsBehindUntilTheBackfillHasEnded(t *testing.T) {
	w, other := newWorld(t), uint32(Partition)+1
	probe := &messages.ProbeAnswers{Socket: "F", Call: messages.NewCallID("f", messages.GroupID(other), 0).Bytes(), Time: 1}
	w.Do(matchAnswer("m", 1))
	w.Do(probe) // home does not know the shard yet
	w.Socket("F", routed(uint32(Partition), other))
	w.Do(matchAnswer("m", 2))
	w.Do(probe)
	w.Ticks()
	w.Do(matchAnswer("m", 3))
	w.Do(probe)
	var got []string
	for _, m := range mail[*messages.CopyAnswer](w) {
		got = append(got, fmt.Sprintf("%s %t", m.Input.Value, m.Backfilled))
	}
	for _, m := range mail[*messages.ProbeAnswers](w) {
		got = append(got, fmt.Sprint("behind ", m.Behind))
	}
	if wanted := []string{"1 true", "2 true", "3 false", "behind true", "behind true", "behind false"}; !slices.Equal(got, wanted) {
		t.Errorf("home has sent %q, want %q", got, wanted)
	}
}

func TestTimeoutDoesNotWaitForALostHome(t *testing.T) {
	w, home := newWorld(t), Partition+1
	s, changes := w.begin("f"), awaitsMatch("m")
	w.Socket("F", routed(uint32(home), uint32(Partition)))
	changes.Deadline, changes.Awaits[0].Until = w.Now, w.Now
	w.suspend(s, changes)
	w.wantSuspended("f")
	tx := kv.NewOverlay(w.State)
	if _, err := (&partition.Machine{Group: Partition}).WriteOff(tx, w.Index+1, w.Now, partition.Loss{Partition: home}); err != nil {
		t.Fatal(err)
	}
	after, _ := partition.GetCall(tx, ID("f"), false, w.Now)
	want(t, "state", after.State, messages.CallState_RUNNING)
}

func TestOnlyAMatchWithAQuestionIsAnApproval(t *testing.T) {
	w, asks := newWorld(t), awaitsMatch("m")
	asks.Awaits[0].Question = []byte("1")
	w.suspend(w.begin("silent"), awaitsMatch("m"))
	w.suspend(w.begin("asks"), asks)
	listed := partition.ListCalls(w.State, &messages.ListCallsRequest{Durable: true, Awaiting: true, Approvals: true}, nil, 0, w.Now).Calls
	if len(listed) != 1 || messages.CallIDFrom(listed[0].Id) != ID("asks") {
		t.Errorf("the approvals are %v", listed)
	}
}
