package partitiontest

import (
	"github.com/elasticcode/flow/internal/state/partition/letters"
	"github.com/elasticcode/flow/messages"
)

func (w *World) Letter(name string) *messages.DeadLetter {
	w.T.Helper()
	page := letters.List(w.State, &messages.DeadQuery{Id: ID(name).Bytes()})
	if len(page.Letters) != 1 {
		w.T.Fatalf("there is no dead letter %s", name)
	}
	return page.Letters[0]
}
