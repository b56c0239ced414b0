package target

import (
	"cmp"
	"slices"

	"github.com/elasticcode/flow/internal/code/pydef"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/messages"
)

// tableParameters returns the parameters that a function of edition 1 converts to DataFrames, in the
// form of GetEditionResponse.tables.
func tableParameters(view kv.View, task *messages.Object) map[string]int32 {
	t := task.GetTask()
	names := pydef.Tables(cmp.Or(t.GetCode(), t.GetSource()))
	if t.GetEdition() >= 2 || len(names) == 0 {
		return nil
	}
	tables := map[string]int32{}
	for i, p := range givenByCaller(model.TaskArguments(view, task.Id)) {
		switch kind := p.GetArgument().GetKind(); {
		case !slices.Contains(names, p.Name):
		case kind == messages.ArgumentKind_KEYWORD_ONLY:
			tables[p.Name] = -1
		case kind == messages.ArgumentKind_POSITIONAL_ONLY, kind == messages.ArgumentKind_POSITIONAL_OR_KEYWORD:
			tables[p.Name] = int32(i)
		}
	}
	return tables
}
