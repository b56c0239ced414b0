package compose

import (
	"testing"

	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/messages"
)

func TestOnlyAnEditedStartMovesASource(t *testing.T) {
	m := newMemory(t)
	file := func(start string) *messages.ComposeRequest {
		return &messages.ComposeRequest{Text: `{name: x, processors: [{name: events, gitrepo: "builtin:kafka", module: kafka}], sources: [{name: s, from: events/t, to: f, start: "` + start + `"}]}`}
	}
	for i, step := range []struct {
		by, start string
		moves     uint64
	}{
		{"file", "earliest", 0}, {"user", "latest", 1}, {"file", "earliest", 1}, {"user", "group:a", 2}, {"file", "earliest", 2},
		{"file", "group:a", 2}, {"user", "latest", 3}, {"file", "group:a", 3}, {"file", "earliest", 4},
	} {
		if step.by == "file" {
			m.compose(file(step.start))
		} else {
			m.must(&messages.Update{Kind: messages.Kind_KIND_SOURCE, Name: "s", Fields: []string{"source.start"},
				Object: &messages.Object{Spec: &messages.Object_Source{Source: &messages.Source{Start: step.start}}}})
		}
		if o, _ := model.Get(m.state, messages.Kind_KIND_SOURCE, "s"); o.GetSource().Starts != step.moves || o.GetSource().StartTime == 0 {
			t.Fatalf("after step %d, the source is %v, want %d moves", i, o, step.moves)
		}
	}
	for _, start := range []string{"2026-13-01", "2026-02-30", "2026-12-01T25:00:00Z"} {
		m.refused(file(start), messages.Invalid, "no such date")
	}
}
