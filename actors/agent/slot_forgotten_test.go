package agent

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/messages"
)

// A grant that was sent before a crash can be committed after it. The slot then discards leases that
// the partition still holds.
func TestLeasesBetweenACrashAndItsReplyAreNotLost(t *testing.T) {
	for _, cancel := range []bool{false, true} {
		t.Run(fmt.Sprint("cancel=", cancel), func(t *testing.T) {
			inWorld(t, 1, 1, func(t *testing.T, w *world) {
				f := w.partition
				f.beforeReply = func(m proto.Message) {
					if !endsIn(m, crash) {
						return
					}
					late := commands[*messages.Grant](f)[0]
					f.set(func() { f.apply(late) })
					time.Sleep(time.Millisecond) // the new lease arrives first
				}
				w.place("c1", on(1))
				id := f.run("crash once", 1)[0]
				w.until("the call is leased again", time.Second, func() bool { return f.call(id).attempt > 1 })
				want := 6
				if cancel {
					time.Sleep(10 * time.Millisecond)
					f.set(func() { f.apply(&messages.Cancel{Call: id.Bytes()}) })
					want--
				}
				f.run("1ms", 5)
				w.until("the calls finish", 10*time.Second, w.finished(want))
				w.until("no lease is left", 10*time.Second, func() bool { return len(f.all()[0].leases) == 0 })
			})
		})
	}
}

func TestCancellingACallDuringItsBuildStartsTheNext(t *testing.T) {
	inWorld(t, 1, 1, func(t *testing.T, w *world) {
		f := w.partition
		f.lease = func(start *messages.Start) {
			if start.Function == "1ms" {
				start.Commit, start.Code = "c0", &messages.Code{}
			}
		}
		w.place("c1", on(1))
		f.run("100us", 200)
		w.until("the window is wide", 10*time.Second, w.finished(200))
		w.builds[lead1].set(func() { w.builds[lead1].took = time.Minute })
		pinned := f.run("1ms", 1)[0]
		f.run("100us", 1)
		time.Sleep(time.Second)
		f.set(func() { f.apply(&messages.Cancel{Call: pinned.Bytes()}) })
		w.until("the next call finishes", time.Second, w.finished(201))
	})
}

// Commands overtake each other, and leases overtake replies.
func TestEveryCallEndsWhateverTheOrderOfMessages(t *testing.T) {
	functions := []string{"100us", "100us", "100us", "1ms", "50ms", "raise", "crash once", "hang once"}
	for seed := range uint64(20) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			inWorld(t, 1, 2, func(t *testing.T, w *world) {
				f, random := w.partition, rand.New(rand.NewPCG(seed, 1))
				pick := func(n int) (i int) {
					f.set(func() { i = random.IntN(n) })
					return i
				}
				delay := func(proto.Message) time.Duration { return 100 * time.Microsecond << pick(10) }
				f.slow, f.beforeReply = delay, func(m proto.Message) { time.Sleep(delay(m)) }
				f.limit = 200 * time.Millisecond
				f.lease = func(start *messages.Start) {
					if start.Function == "1ms" {
						start.Commit, start.Code = "c0", &messages.Code{}
					}
				}
				w.place("c1", on(2))
				for range 10 {
					for range 8 {
						ids := f.run(functions[pick(len(functions))], 1+pick(3))
						if time.Sleep(delay(nil)); pick(4) == 0 {
							f.set(func() { f.apply(&messages.Cancel{Call: ids[0].Bytes()}) })
						}
					}
					w.until("every lease ends", 5*time.Minute, func() bool {
						return f.count(messages.CallState_QUEUED) == 0 && !slices.ContainsFunc(f.all(), func(s fakeSlot) bool { return len(s.leases) > 0 })
					})
				}
				time.Sleep(time.Second) // lets the last replies arrive
			})
		})
	}
}
