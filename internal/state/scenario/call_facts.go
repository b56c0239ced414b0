package scenario

import (
	"fmt"
	"slices"
	"strings"

	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/internal/state/partition"
	"github.com/elasticcode/flow/internal/state/partition/letters"
	"github.com/elasticcode/flow/messages"
)

// calls returns the calls of all partitions with their values, each partition's in order of arrival.
func (w *world) calls() (all []*messages.Call) {
	for _, g := range w.partitions() {
		q := &messages.ListCallsRequest{Ascend: true, NoTotal: true, Rows: messages.MaxPageRows}
		for _, listed := range partition.ListCalls(g.state, q, nil, 0, w.now).Calls {
			c, _ := partition.GetCall(g.state, messages.CallIDFrom(listed.Id), true, w.now)
			all = append(all, c)
		}
	}
	return all
}

// callFacts describes each call. A call that the scenario has not named starts with its function and arguments.
func callFacts(w *world) (facts []fact) {
	all := slices.DeleteFunc(w.calls(), isStoredAnswer)
	for _, c := range all {
		if c.Kind.IsBatch() {
			w.names.of(c) // its members refer to it
		}
	}
	for _, c := range all {
		id := messages.CallIDFrom(c.Id)
		_, named := w.names.byID[id]
		f := fact{subject: w.names.of(c), text: w.describeCall(c)}
		if !named {
			f.intro = describeOrigin(c) + ", "
		}
		f.intro += w.shardOf(c)
		facts = append(facts, f)
		if fields := w.watched[id]; fields != nil {
			facts = append(facts, fact{subject: f.subject + " fields", text: formatFields(c, fields)})
		}
	}
	return facts
}

func describeOrigin(c *messages.Call) string {
	if step := c.Step.GetClosure(); step != nil {
		return "step " + step.Name
	}
	return c.Name + formatArguments(c.Arguments)
}

func (w *world) describeCall(c *messages.Call) string {
	parts := []string{strings.ToLower(c.State.String())}
	switch {
	case c.State == messages.CallState_RUNNING:
		parts = w.describeAttempt(c)
	case c.State == messages.CallState_FINISHED && string(c.Result) != "null":
		parts[0] += " with " + formatBytes(c.Result)
	case c.Finished != 0 && c.Error != nil:
		parts = append(parts, formatFailure(c.Error))
	}
	if c.Waiting != "" && c.Waiting != fmt.Sprintf("running on node %s, attempt %d", c.Node, c.Attempt) {
		parts = append(parts, c.Waiting)
	}
	return strings.Join(parts, ", ")
}

// describeAttempt returns where a call runs, and what its worker has received.
func (w *world) describeAttempt(c *messages.Call) []string {
	if c.BatchSeq != 0 {
		return []string{"running in " + w.withNames(messages.CallIDFrom(c.Batch).String()), fmt.Sprint("attempt ", c.Attempt)}
	}
	start := w.latestStart(w.names.of(c))
	parts := []string{"running on " + c.Node, fmt.Sprint("attempt ", c.Attempt)}
	if turn := start.GetTurn(); turn != nil && turn.Step == nil {
		parts[1] = describeTurn(turn.Turn)
	}
	if o, ok := model.Get(w.model(), messages.Kind_KIND_PROCESSOR, start.GetProcessor()); ok && w.commits(o.Name) > 1 {
		parts = append(parts, "commit "+start.Commit)
	}
	if len(start.GetState()) > 0 {
		parts = append(parts, "state "+formatBytes(start.State))
	}
	return parts
}

// letterFacts lists the dead letters.
func letterFacts(w *world) []fact {
	var names []string
	for _, g := range w.partitions() {
		for _, l := range letters.List(g.state, &messages.DeadQuery{Rows: messages.MaxPageRows}).Letters {
			name := w.names.of(l.Call)
			if l.Message { // it is not a call, so no other fact describes it
				name += " (" + formatFailure(l.Call.Error) + ")"
			}
			names = append(names, name)
		}
	}
	if len(names) == 0 {
		return nil
	}
	slices.Sort(names)
	return []fact{{subject: "dead letters", text: strings.Join(names, ", "), gone: "none"}}
}
