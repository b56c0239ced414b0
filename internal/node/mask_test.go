package node

import (
	"context"
	"testing"

	"github.com/elasticcode/flow/actors"
	"github.com/elasticcode/flow/internal/worker"
	"github.com/elasticcode/flow/messages"
)

// talker is a process that prints secrets.
type talker struct{ process }

func (talker) Printed(*messages.PrintedQuery) *messages.PrintedAnswer {
	return &messages.PrintedAnswer{Text: []byte("at postgres://joe:pw")}
}

// TestSecretsAreMasked in all that functions print, and in their errors, but not in results.
func TestSecretsAreMasked(t *testing.T) {
	w := newWorkers(func(_ context.Context, _ messages.Environment, events func(...worker.Event)) (process, error) {
		events(&worker.Done{Result: []byte(`"postgres://joe:pw"`), Log: []byte("at postgres://joe:pw/db, abc"),
			Failure: &messages.Failure{Message: "no postgres://joe:pw/db", Traceback: "f('postgres://joe:pw')", Args: `[1, "postgres:\/\/joe:pw"]`}},
			worker.Exited{Tail: "postgres://joe:pw", Log: []byte("postgres://joe:pw!")})
		return talker{}, nil
	})
	w.variables = func(context.Context, []string) (map[string]string, error) {
		return map[string]string{"SHORT": "abc", "HOST": "postgres://joe:pw", "URL": "postgres://joe:pw/db"}, nil
	}
	var told []actors.Event
	p, err := w.Start(t.Context(), messages.Environment{Secrets: []string{"URL=db"}}, func(some ...actors.Event) { told = some })
	if err != nil {
		t.Fatal(err)
	}
	done, exited := told[0].(*actors.Done), told[1].(actors.Exited)
	for _, row := range [][2]string{
		{string(done.Log), "at ***, abc"}, {done.Failure.Message, "no ***"}, {done.Failure.Traceback, "f('***')"}, {string(done.Result), `"postgres://joe:pw"`},
		{done.Failure.Args, ""}, {exited.Tail, "***"}, {string(exited.Log), "***!"}, {string(p.Printed(nil).Text), "at ***"},
	} {
		if row[0] != row[1] {
			t.Errorf("%q, want %q", row[0], row[1])
		}
	}
}
