package bucket

import (
	"errors"
	"testing"
	"time"

	"github.com/elasticcode/flow/internal/blob"
	"github.com/elasticcode/flow/internal/blob/s3store"
	"github.com/elasticcode/flow/internal/blob/s3store/s3test"
	"github.com/elasticcode/flow/messages"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func newStore(t *testing.T) blob.Archive {
	server := s3test.Start()
	t.Cleanup(server.Close)
	store, err := s3store.OpenArchive(t.Context(), server.Address("flow"), new(s3test.SecretKey))
	must(t, err)
	return store
}

// fill stores a base of generation g, and a log that starts with number 2. It skips empty headers.
func fill(t *testing.T, store blob.Archive, network string, began int64, log ...Header) Folder {
	f := FolderOf(store, network)
	must(t, f.createHeader(t.Context(), f.BaseKey(Base{2, began}), Header{Kind: KindBase, Network: network, Generation: "g"}))
	for i, h := range log {
		if h.Network = network; h.Kind != "" {
			must(t, f.Mark(t.Context(), uint64(i+2), h))
		}
	}
	return f
}

func segment(g Generation, start uint64, at int64) Header {
	return Header{Kind: KindSegment, Generation: g, Start: start, Time: at}
}

func TestPositionIdentifiesOneObject(t *testing.T) {
	f := fill(t, newStore(t), "a", 10, segment("g", 1, 20), segment("", 1, 30))
	for p, want := range map[Position]bool{
		{"g", 2, 20}: true, {"", 2, 20}: true, {"g", 3, 30}: true,
		{"other", 2, 20}: false, {"g", 2, 21}: false, {"", 3, 31}: false, {"g", 4, 30}: false,
	} {
		if held, err := f.Holds(t.Context(), p); held != want || err != nil {
			t.Errorf("%v: got %t, %v", p, held, err)
		}
	}
}

func TestPeriodEndsWhereARestoreWould(t *testing.T) {
	first := segment("g", 1, 20)
	for name, test := range map[string]struct {
		log   []Header
		until int64
	}{
		"no log":           {nil, 10},
		"complete":         {[]Header{first, segment("g", 1, 30)}, 30},
		"hole":             {[]Header{first, {}, segment("g", 1, 40)}, 20},
		"gap":              {[]Header{first, {Kind: KindStart, Start: 3, Time: 30}, segment("", 3, 40)}, 20},
		"claim":            {[]Header{first, {Kind: KindClaim, Time: 30}}, 20},
		"other generation": {[]Header{segment("other", 1, 20)}, 10},
	} {
		all, err := Periods(t.Context(), fill(t, newStore(t), "a", 10, test.log...).Store)
		if err != nil || len(all) != 1 || all[0].From != 10 || all[0].Until != test.until {
			t.Errorf("%s: got %+v, %v", name, all, err)
		}
	}
}

func TestStopCountsUntilTheNetworkReturns(t *testing.T) {
	f, ctx := fill(t, newStore(t), "a", 10, segment("g", 1, 20)), t.Context()
	wantEnding := func(want string) {
		t.Helper()
		if all, err := Periods(ctx, f.Store); err != nil || all[0].Ending != want {
			t.Errorf("got %+v, %v; want %q", all, err, want)
		}
	}
	must(t, f.MarkStopped(ctx, time.UnixMicro(25), true))
	wantEnding("the network moved its backup to another address at " + Format(25))
	must(t, f.Mark(ctx, 3, segment("g", 1, 30)))
	wantEnding("")
	must(t, f.MarkStopped(ctx, time.UnixMicro(35), false))
	wantEnding("the network turned off its backup at " + Format(35))
}

func TestChooseFollowsClaims(t *testing.T) {
	store, ctx, former := newStore(t), t.Context(), []string{"a"}
	fill(t, store, "a", 10, Header{Kind: KindClaim, Successor: "b"})
	fill(t, store, "b", 20, Header{Kind: KindClaim, Successor: "never-resumed", Former: former})
	must(t, FolderOf(store, "never-resumed").Mark(ctx, 1, Header{Kind: KindClaim, Network: "never-resumed", Successor: "c"}))
	fill(t, store, "c", 30, Header{Kind: KindSegment, Former: former})
	fill(t, store, "copy", 40, Header{Kind: KindSegment, Former: former})
	for at, want := range map[int64]string{15: "a/", 25: "b/", 35: "c/"} {
		if f, err := Choose(ctx, store, time.UnixMicro(at)); f.Prefix != want {
			t.Errorf("at %d: got %q, %v", at, f.Prefix, err)
		}
	}
	if _, err := Choose(ctx, store, time.Time{}); !errors.Is(err, messages.Conflict) {
		t.Errorf("with a copy that claimed nothing: %v", err)
	}
}
