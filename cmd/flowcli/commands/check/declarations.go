package check

import (
	"context"
	"encoding/json"
	"slices"

	"github.com/elasticcode/flow/cmd/flowcli/recording"
	"github.com/elasticcode/flow/internal/code/compare"
	"github.com/elasticcode/flow/messages"
)

// compareDeclarations finds the warnings that a deployment of the working files would have.
func (k *checking) compareDeclarations(ctx context.Context, working []*messages.Function) error {
	var serving []*messages.Function
	seen := map[string]bool{}
	for _, socket := range k.processor.Sockets {
		if socket.Retired || seen[socket.Function] {
			continue
		}
		seen[socket.Function] = true
		f, err := recording.Deployed(ctx, k.net, socket.Name)
		if err != nil && !isHidden(err) {
			return err
		}
		if f.Name != "" && !k.isOverridden(socket) {
			serving = append(serving, f.Function)
		}
	}
	if code := k.working.config.Code; code.App == "" && code.Language == messages.Python {
		for _, f := range serving { // the local manifest of such a module has no parameters
			f.Parameters = nil
		}
	}
	k.working.classes, k.servingClasses = compare.Classes(working), compare.Classes(serving)
	// The calls of removed functions are checked one by one.
	k.report.warnings = slices.DeleteFunc(compare.Versions(serving, working), func(c compare.Change) bool { return c.Kind == compare.RemovedFunction })
	k.working.losses = map[string][]compare.Change{}
	for _, c := range k.report.warnings {
		if c.Loses() {
			k.working.losses[c.Subject] = append(k.working.losses[c.Subject], c)
		}
	}
	return nil
}

// causes reports whether the working files' declarations explain a problem with a state of a class.
func (k *checking) causes(class string, p problem) bool {
	if p.key == missingKey || p.field == "" && k.working.classes[class].Converts() {
		return true
	}
	return slices.ContainsFunc(k.working.losses[class], func(c compare.Change) bool { return p.field == "" || p.field == c.Path[0] })
}

// ignoredData returns the problems of an actor that only a comparison of declarations shows.
func (e *examiner) ignoredData(class string, actor *messages.ActorInfo) (problems []problem) {
	isPython := e.config.Code.Language == messages.Python // its probes find removed maps and typed members
	for _, c := range e.losses[class] {
		isStored := c.Kind == compare.IgnoredField && len(c.Path) > 1 && (!isPython || !e.classes[class].HasType(c.Path[0])) && hasMember([]byte(actor.State), c.Path)
		for _, m := range actor.Maps {
			isStored = isStored || c.Kind == compare.IgnoredMap && m.Name == c.Path[0] && m.Entries > 0 && !isPython
			isStored = isStored || c.Kind == compare.IgnoredField && m.Name == c.Path[0] && m.Entries > 0
		}
		if isStored {
			problems = append(problems, lossProblem(c))
		}
	}
	return problems
}

func lossProblem(c compare.Change) problem {
	return problem{level: levelChange, key: c.Message, text: c.Message, field: c.Path[0]}
}

func hasMember(value json.RawMessage, path []string) bool {
	for _, name := range path {
		var members map[string]json.RawMessage
		_ = json.Unmarshal(value, &members) // other values have no members
		value = members[name]
	}
	return value != nil
}

// reportUnread counts a class's losses as changes, because actors beyond the limit may have that data.
func (k *checking) reportUnread(class, subject string) {
	g := k.report.group(subject, "declaration")
	for _, c := range k.working.losses[class] {
		g.total++
		g.add(lossProblem(c), "actors beyond --limit")
	}
}
