package api

import (
	"context"
	"errors"
	"log/slog"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"connectrpc.com/connect"

	"github.com/elasticcode/flow/internal/api/admission"
	"github.com/elasticcode/flow/internal/api/guard"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/messagesconnect"
)

func TestDirectRequestsReportPanicsAndOverload(t *testing.T) {
	const run = messagesconnect.TasksRunProcedure
	running := new(admission.InFlight)
	d := &direct{guard: new(guard.Guard), overload: admission.RefuseOverload(running), memory: admission.NewBudget(), logger: slog.New(slog.DiscardHandler),
		methods: map[string]connect.UnaryFunc{run: func(context.Context, connect.AnyRequest) (connect.AnyResponse, error) { panic("bug") }}}
	for count, want := range map[int64]messages.ErrorKind{0: messages.ErrorKind_INTERNAL, admission.MaxInFlight: messages.ErrorKind_EXHAUSTED} {
		running.Count.Store(count)
		if _, err := d.serve(t.Context(), run, connect.NewRequest(new(messages.RunRequest))); detailOf(err).GetKind() != want {
			t.Errorf("with %d requests in flight, got %v, want %v", count, err, want)
		}
	}

	wire := connect.NewError(connect.CodeInternal, errors.New("bug"))
	other, _ := connect.NewErrorDetail(new(messages.Position))
	wire.AddDetail(other)
	for _, err := range []error{wire, wire.Unwrap()} {
		if got := detailOf(err); got.GetKind() != messages.ErrorKind_INTERNAL {
			t.Errorf("%v became %v", err, got)
		}
	}
}

func TestDirectRequestsEnterOnlyWhileTheAPIIsServed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := new(direct)
		expect := func(when string, want bool) {
			if entered := d.enter() != nil; entered != want {
				t.Fatalf("%s: got %t", when, entered)
			} else if entered {
				d.running.Done()
			}
		}
		expect("before the start", false)
		stop := d.open(t.Context())
		expect("after the start", true)
		d.enter()
		var completed atomic.Bool
		time.AfterFunc(time.Second, func() { completed.Store(true); d.running.Done() })
		if stop(); !completed.Load() {
			t.Error("the stop did not wait for a request")
		}
		expect("after the stop", false)
		stopping, cancel := context.WithCancel(t.Context())
		defer d.open(stopping)()
		cancel()
		expect("during the stop", false)
	})
}
