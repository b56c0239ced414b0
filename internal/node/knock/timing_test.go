package knock

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

func TestKnockerPollsMembersMoreOftenAndWarnsOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log strings.Builder
		knocks := map[string]*atomic.Int32{"foreign": {}, "parked": {}, "starting": {}, "join": {}, "down": {}, "hung": {}}
		handlers := map[string]http.Handler{"foreign": WrapParked("new", healthy), "parked": WrapParked("old", healthy), "starting": healthy, "join": WrapParked("new", healthy)}
		targets := []Target{{"foreign", true, "a"}, {"parked", true, "b"}, {"starting", true, "c"}, {"join", false, ""}, {"down", false, ""}}
		k := &Knocker{Network: func() string { return "" }, Targets: func() []Target { return targets }, Log: slog.New(slog.NewTextHandler(&log, nil))}
		k.Dial = func(_ context.Context, address string) (net.Conn, error) {
			if knocks[address].Add(1); address == "down" {
				return nil, net.ErrClosed
			}
			here, there := net.Pipe()
			go func() {
				if r, err := http.ReadRequest(bufio.NewReader(there)); err == nil && address != "hung" {
					w := httptest.NewRecorder()
					handlers[address].ServeHTTP(w, r)
					w.Result().Write(there)
				}
				io.Copy(io.Discard, there) // the bubble fails if a connection stays open
			}()
			return here, nil
		}
		k.Knock(t.Context(), true) // a server without a network does not knock
		k.Network = func() string { return "old" }
		ctx, cancel := context.WithTimeout(t.Context(), 12500*time.Millisecond)
		defer cancel()
		k.Run(ctx)
		got := fmt.Sprintln(knocks["foreign"].Load(), knocks["join"].Load(), knocks["down"].Load(), k.Parked(), foundBy(k.Foreign()), strings.Count(log.String(), "second_network"))
		if want := "12 2 2 [b] memberjoin 2\n"; got != want {
			t.Errorf("got %swant %s", got, want)
		}
		targets = []Target{{"foreign", false, ""}, {"hung", true, "d"}} // the member was deleted
		if k.Knock(ctx, false); len(k.Foreign())+len(k.Parked()) > 0 {
			t.Errorf("still reports %v and %v", k.Foreign(), k.Parked())
		}
	})
}

func TestDoorRemembersAKnockForALimitedTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log strings.Builder
		var parked atomic.Bool
		d := newDoor(&parked)
		d.Log = slog.New(slog.NewTextHandler(&log, nil))
		for i, step := range []struct {
			after                       time.Duration
			path, knock                 string
			remembered, responds, warns bool
		}{
			{0, "/readyz", "network=old&member=a", false, false, false},
			{0, path, "", false, false, false},
			{0, path, "member=a", false, true, false},
			{FounderWindow, path, "network=old&member=a", false, true, true},
			{Memory, path, "network=old&member=a", true, true, false},
			{Memory + 1, path, "network=old&member=a", false, true, true},
		} {
			time.Sleep(step.after)
			log.Reset()
			remembered, r, w := d.Foreign() != nil, httptest.NewRequest(http.MethodGet, step.path, nil), httptest.NewRecorder()
			r.Header.Set(header, step.knock)
			d.Wrap(http.NotFoundHandler()).ServeHTTP(w, r)
			if parked.Load() || remembered != step.remembered || (w.Header().Get(header) != "") != step.responds || (log.Len() > 0) != step.warns || w.Code != http.StatusNotFound {
				t.Errorf("step %d: parked %t, remembered %t, response %v, log %q", i, parked.Load(), remembered, w, &log)
			}
		}
	})
}
