package runner

import (
	"context"
	"log/slog"
	"strings"
	"testing"

	"github.com/elasticcode/flow/actors/agent"
	"github.com/elasticcode/flow/internal/worker"
	"github.com/elasticcode/flow/messages"
)

func TestStrayErrorIsLoggedWithItsCallAndWithoutSecrets(t *testing.T) {
	w := newWorkers(func(_ context.Context, _ messages.Environment, events func(...worker.Event)) (process, error) {
		events(worker.Stray{Call: "the-call", Error: "cannot reach postgres://joe:pw"})
		return talker{}, nil
	})
	var log strings.Builder
	w.logger = slog.New(slog.NewTextHandler(&log, nil))
	w.Variables = func(context.Context, []string) (map[string]string, error) {
		return map[string]string{"URL": "postgres://joe:pw"}, nil
	}
	if _, err := w.Start(t.Context(), messages.Environment{}, func(some ...agent.Event) { t.Errorf("the slot received %v", some) }); err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(log.String(), `call=the-call error="cannot reach ***"`) {
		t.Errorf("the log is %s", log.String())
	}
}

func TestSharedOutputIsMasked(t *testing.T) {
	e := maskOf(map[string]string{"URL": "postgres://joe:pw"}, nil).event(worker.SharedOutput{Text: []byte("using postgres://joe:pw")})
	if text := string(e.(worker.SharedOutput).Text); !strings.HasPrefix(text, "using ") || strings.Contains(text, "joe:pw") {
		t.Errorf("the output is %q", text)
	}
}

func TestWarningReachesTheLogAndTheAgentWithoutSecrets(t *testing.T) {
	w := newWorkers(func(_ context.Context, _ messages.Environment, events func(...worker.Event)) (process, error) {
		events(worker.Warning{Text: "shop.py:7: postgres://joe:pw"})
		return talker{}, nil
	})
	var log strings.Builder
	w.logger = slog.New(slog.NewTextHandler(&log, nil))
	w.Variables = func(context.Context, []string) (map[string]string, error) {
		return map[string]string{"URL": "postgres://joe:pw"}, nil
	}
	var got []agent.Event
	if _, err := w.Start(t.Context(), messages.Environment{}, func(some ...agent.Event) { got = some }); err != nil {
		t.Fatal(err)
	}
	if want := (worker.Warning{Text: "shop.py:7: ***"}); len(got) != 1 || got[0] != want || !strings.Contains(log.String(), want.Text) {
		t.Errorf("the agent received %v, and the log is %s", got, log.String())
	}
}
