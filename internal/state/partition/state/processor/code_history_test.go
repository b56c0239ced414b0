package processor_test

import (
	"fmt"
	"testing"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/state/processor"
	"github.com/elasticcode/flow/messages"
)

// Each model index maps to the code that was serving then.
func TestFormerCodeIsFoundByModelIndex(t *testing.T) {
	const replaced = processor.MaxFormer + 5
	tx := kv.NewOverlay(kv.NewMap())
	p := &processor.Processor{ID: "P"}
	serve := func(n uint64) { // version n serves from index 10n
		code := &messages.Code{Commit: fmt.Sprint("c", n)}
		c := &messages.ConfigureProcessor{Processor: "P", Commit: code.Commit, Code: code, Since: 10 * n}
		p.Replaced(tx, messages.LevelCountedPins-1, 0, c)
		p.Config = c
	}
	for n := range uint64(replaced + 1) {
		serve(n)
		serve(n) // a repeated configuration replaces nothing
	}
	for moment, want := range map[uint64]string{
		10 * replaced: "", 10*replaced + 7: "", 10*replaced - 1: fmt.Sprint("c", replaced-1), 10 * (replaced - 1): fmt.Sprint("c", replaced-1),
		10 * (replaced - processor.MaxFormer): fmt.Sprint("c", replaced-processor.MaxFormer), 0: "",
	} {
		if code, forgotten := processor.CodeAt(tx, "P", moment); code.GetCommit() != want || forgotten {
			t.Errorf("as of %d it is %q, and should be %q; forgotten: %t", moment, code.GetCommit(), want, forgotten)
		}
	}
	if _, forgotten := processor.CodeAt(tx, "P", 10*(replaced-processor.MaxFormer)-1); !forgotten {
		t.Error("nobody says that the code is gone which served before all that are kept")
	}

	p.Pinned = 10*replaced + 25 // a workflow ran before the partition received the code that it was pinned to
	serve(replaced + 1)
	if code, _ := processor.CodeAt(tx, "P", p.Pinned); code.GetCommit() != fmt.Sprint("c", replaced) {
		t.Errorf("what has run changes to %q", code.GetCommit())
	}
}
