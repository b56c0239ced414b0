package connections

import (
	"context"
	"errors"
	"net"
	"os"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/elasticcode/flow/internal/api/admission"
	"github.com/elasticcode/flow/messages"
)

func TestClientThatLeavesWhileItsCallRunsIsMissed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		client, node := net.Pipe()
		defer node.Close()
		ctx, leave := context.WithCancel(t.Context())
		l := newFastConn(opened(node), leave)
		l.begin()
		client.Close()
		time.Sleep(2 * lookAfter)
		synctest.Wait()
		if ctx.Err() == nil {
			t.Error("its call is still waited for")
		}
		l.end()
	})
}

func TestClientThatWaitsIsThere(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		client, node := net.Pipe()
		defer client.Close()
		defer node.Close()
		ctx, leave := context.WithCancel(t.Context())
		defer leave()
		l := newFastConn(opened(node), leave)
		for range 2 { // it is listened to anew with each call
			l.begin()
			time.Sleep(2 * HeaderTimeout)
			l.end()
			if ctx.Err() != nil {
				t.Fatal("it was taken for gone")
			}
		}
	})
}

// TestAClientHasTimeForItsNextCall: nearly all of IdleTimeout, however long the last one took.
func TestAClientHasTimeForItsNextCall(t *testing.T) {
	for _, took := range []time.Duration{0, time.Millisecond, 2 * IdleTimeout} {
		synctest.Test(t, func(t *testing.T) {
			client, node := net.Pipe()
			defer client.Close()
			defer node.Close()
			l := newFastConn(opened(node), func() { t.Error("the client was taken for gone") })
			for range 3 {
				l.begin()
				time.Sleep(took)
				l.end()
				go func() {
					time.Sleep(IdleTimeout - 2*idleSpread)
					_, _ = client.Write(asked(t))
				}()
				if _, err := l.next(t.Context()); err != nil {
					t.Fatalf("after a call of %v: %v", took, err)
				}
			}
			l.begin()
			l.end()
			if _, err := l.next(t.Context()); !errors.Is(err, os.ErrDeadlineExceeded) {
				t.Errorf("a client that sends nothing more: %v", err)
			}
		})
	}
}

// TestWhatComesEarlyIsKept: whoever hears whether the client is there reads a byte of it.
func TestWhatComesEarlyIsKept(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		client, node := net.Pipe()
		defer client.Close()
		defer node.Close()
		l := newFastConn(opened(node), func() { t.Error("the client was taken for gone") })
		l.begin()
		go func() { _, _ = client.Write(asked(t)) }()
		time.Sleep(2 * lookAfter)
		l.end()
		if r, err := l.next(t.Context()); err != nil || r.run.Socket != "sample.add" {
			t.Errorf("%+v, %v", r, err)
		}
	})
}

// TestSlowBeginningIsNotWaitedForLong: each byte does not begin the time anew.
func TestSlowBeginningIsNotWaitedForLong(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		client, node := net.Pipe()
		l := newFastConn(opened(node), func() {})
		begun := time.Now()
		var sending sync.WaitGroup
		sending.Go(func() {
			for i := range runLine {
				if _, err := client.Write([]byte(runLine[i : i+1])); err != nil {
					return
				}
				time.Sleep(HeaderTimeout / 4)
			}
		})
		if _, err := l.next(t.Context()); err == nil || time.Since(begun) > 2*HeaderTimeout {
			t.Errorf("%v after %v", err, time.Since(begun))
		}
		node.Close()
		sending.Wait()
	})
}

func TestSingleAnswerThatNobodyTakesIsGivenUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ours, theirs := net.Pipe()
		defer ours.Close()
		conn := &connection{Conn: theirs}
		from := admission.NewClient(admission.NewBudget(), conn, theirs)
		h := admission.NewReservation(from)
		defer h.Release()
		result := strings.Repeat("x", 8<<20)
		if err := h.ReserveAnswer(t.Context(), int64(len(result))); err != nil {
			t.Fatal(err)
		}
		if err := newFastConn(conn, func() {}).tell(&messages.CallInfo{Result: &result}, from); !errors.Is(err, os.ErrDeadlineExceeded) {
			t.Errorf("it ended with %v", err)
		}
	})
}
