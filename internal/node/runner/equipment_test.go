package runner

import (
	"context"
	"testing"

	"github.com/elasticcode/flow/internal/worker"
	"github.com/elasticcode/flow/messages"
)

func TestWorkersOfOnePoolShareTheirSecretsAndToken(t *testing.T) {
	w, issued, valid := newWorkers(nil), 0, 0
	w.Variables = func(context.Context, []string) (map[string]string, error) { return map[string]string{}, nil }
	w.Token = func(_, shared string) (string, func()) {
		issued++
		valid++
		return "the token of " + shared, func() { valid-- }
	}
	start := func(sharing *messages.Sharing, token string) (end func()) {
		env := messages.Environment{Sharing: sharing}
		masked, end, err := w.equipShared(t.Context(), &env)
		if err != nil || masked == nil || !env.Closed || env.Variables["FLOW_TOKEN"] != token {
			t.Fatalf("got %v, %v", env.Variables, err)
		}
		return end
	}
	pool := &messages.Sharing{Code: "a", Processes: 2}
	first, second := start(pool, "the token of a"), start(pool, "the token of a")
	start(&messages.Sharing{Code: "b", Processes: 2}, "the token of b")()
	start(nil, "the token of ")()
	if first(); issued != 3 || valid != 1 {
		t.Errorf("%d tokens were issued, and %d are valid", issued, valid)
	}
	if start(pool, "the token of a")(); issued != 3 {
		t.Error("a pool that still has a worker got a second token")
	}
	if second(); valid != 0 || len(w.pools.byCode) != 0 {
		t.Errorf("%d tokens are valid without workers", valid)
	}
	w.inProcess = new(worker.InProcess)
	if masked, _, _ := w.equipShared(t.Context(), new(messages.Environment)); masked != nil || valid != 0 {
		t.Error("a handler in the node's own process got secrets")
	}
}

func TestWorkerThatLosesTheRaceForAPoolRevokesItsToken(t *testing.T) {
	w, valid, raced := newWorkers(nil), 0, false
	var ends []func()
	start := func() {
		_, end, _ := w.equipShared(t.Context(), &messages.Environment{Sharing: &messages.Sharing{Code: "a", Processes: 2}})
		ends = append(ends, end)
	}
	w.Token = func(string, string) (string, func()) { valid++; return "token", func() { valid-- } }
	w.Variables = func(context.Context, []string) (map[string]string, error) {
		if !raced {
			raced = true
			start()
		}
		return map[string]string{}, nil
	}
	start()
	for i, end := range ends {
		if valid != 1 {
			t.Errorf("%d tokens are valid after %d exits", valid, i)
		}
		end()
	}
	if valid != 0 {
		t.Errorf("%d tokens are valid without workers", valid)
	}
}
