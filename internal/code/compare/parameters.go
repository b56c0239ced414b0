package compare

import (
	"encoding/json"
	"slices"

	"github.com/elasticcode/flow/messages"
)

const parameterRemedy = "accept the old arguments until queued calls have run, and callers have been updated"

// parameterChanges returns the changes that affect the calls of a function's old version.
func parameterChanges(old, f *messages.Function) []Change {
	var before, after document
	if old.InputSchema != f.InputSchema { // a function need not have a schema
		_, _ = json.Unmarshal([]byte(old.InputSchema), &before), json.Unmarshal([]byte(f.InputSchema), &after)
	}
	w := newWalk(f.Name, before, after)
	w.noun = "parameter"
	takesAnyName := slices.ContainsFunc(f.Parameters, func(p *messages.Parameter) bool { return p.Kind == messages.ArgumentKind_VAR_KEYWORD })
	for i, was := range old.Parameters {
		path, at := []string{was.Name}, counterpart(f.Parameters, was, i)
		switch {
		case !isArgument(was), at < 0 && takesAnyName:
		case at < 0:
			w.add(Behavior, path, "was removed", "")
		case was.Kind != messages.ArgumentKind_KEYWORD_ONLY && (at != i || f.Parameters[at].Kind == messages.ArgumentKind_KEYWORD_ONLY):
			w.add(Behavior, path, "has another position", "")
		case isOptional(was) && !isOptional(f.Parameters[at]):
			w.add(Behavior, path, "is now required", "")
		case was.DefaultText != "" && f.Parameters[at].DefaultText != "" && was.DefaultText != f.Parameters[at].DefaultText:
			w.add(Behavior, path, "has another default, which queued calls get too", "pass the argument in calls that need the old value")
		}
		if at >= 0 {
			w.value(path, before.Properties[was.Name], after.Properties[f.Parameters[at].Name])
		}
	}
	wasVariadic := slices.ContainsFunc(old.Parameters, isVariadic)
	for i, p := range f.Parameters {
		if isArgument(p) && !isOptional(p) && !wasVariadic && counterpart(old.Parameters, p, i) < 0 {
			w.add(Behavior, []string{p.Name}, "is new, and has no default", "")
		}
	}
	for i := range w.changes {
		if c := &w.changes[i]; c.Loses() || c.Remedy == "" {
			c.Kind, c.Remedy = Behavior, parameterRemedy
		}
	}
	return w.changes
}

// counterpart returns the position of a parameter among those of the other version, or -1.
func counterpart(others []*messages.Parameter, p *messages.Parameter, position int) int {
	at := slices.IndexFunc(others, func(other *messages.Parameter) bool { return other.Name == p.Name })
	if at < 0 && p.Kind == messages.ArgumentKind_POSITIONAL_ONLY && position < len(others) {
		return position
	}
	return at
}

func isVariadic(p *messages.Parameter) bool {
	return p.Kind == messages.ArgumentKind_VAR_POSITIONAL || p.Kind == messages.ArgumentKind_VAR_KEYWORD
}

// isArgument reports whether a parameter takes one value from the caller. The worker supplies plugs and output.
func isArgument(p *messages.Parameter) bool {
	return !isVariadic(p) && p.Name != "plugs" && p.Name != "output"
}

func isOptional(p *messages.Parameter) bool { return p.HasDefault || p.DefaultText != "" }
