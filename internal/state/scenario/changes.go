package scenario

import (
	"bytes"

	"github.com/elasticcode/flow/internal/state/scenario/script"
	"github.com/elasticcode/flow/messages"
)

// changeClauses describe what a method or a turn commits.
var changeClauses = []script.Clause{
	{Usage: "state JSON", Help: "The actor's new state."},
	{Usage: "remind METHOD [FIELD=VALUE...]", Help: "A reminder, with the fields after, every or cancel."},
	{Usage: "call SOCKET [blocks]" + argumentsUsage + " [FIELD=VALUE...]", Help: "A call, with the fields of Request. A turn awaits it. With blocks, nothing else can wake the turn."},
	{Usage: "step NAME [FIELD=VALUE...]", Help: "A step of a durable function."},
	{Usage: "cancel-child N [FIELD=VALUE...]", Help: "Cancels the child of the durable function's request N."},
	{Usage: "send-ask CALL EVENT [FIELD=VALUE...]", Help: "Sends an event to another durable call, and waits for its reply."},
	{Usage: "send-answer SOCKET EVENT MATCH [value=VALUE] [FIELD=VALUE...]", Help: "Sends an answer with a match to a durable function."},
	{Usage: "announce TOPIC VALUE [FIELD=VALUE...]", Help: "Publishes a message, with the fields routing_key and optional."},
	{Usage: "await EVENT [FIELD=VALUE...]", Help: "Waits for an event."},
	{Usage: "sleep TIME", Help: "Sets the durable function's timer."},
	{Usage: "new-branch PATCH [replayed]", Help: "The code has taken a patch's new branch. The turn records the patch, unless it has only replayed it."},
	{Usage: "old-branch PATCH", Help: "The code has taken a patch's old branch."},
	{Usage: "continue-as-new VALUE", Help: "Starts the durable function's next round, with one argument."},
}

// changes converts the clauses of changeClauses.
func (w *world) changes(start *messages.Start, clauses []*script.Line) *messages.Changes {
	c := &messages.Changes{}
	earlier := w.recordedRequests(start)
	add := func(r *messages.Request, clause *script.Line) {
		r.Digest = digest(r.Kind.String()+r.Target, r.Arguments)
		r.Number = uint32(len(earlier) + 1)
		for _, other := range earlier {
			if bytes.Equal(other.Digest, r.Digest) {
				r.Ordinal++
			}
		}
		w.setFields(r, clause.Rest)
		earlier = append(earlier, r)
		c.Requests = append(c.Requests, r)
	}
	for _, clause := range clauses {
		switch word := clause.Words[0]; clause.Name {
		case "state":
			c.State = []byte(word)
		case "remind":
			reminder := &messages.Reminder{Method: word}
			w.setFields(reminder, clause.Rest)
			c.Reminders = append(c.Reminders, reminder)
		case "call":
			o, _ := w.socket(word)
			add(&messages.Request{Target: o.Name, Name: o.Name, Socket: o.Id, Partition: w.childPartition(start, o, len(earlier)+1),
				Arguments: arguments(clause), Awaited: start.Turn != nil}, clause)
			if clause.Has("blocks") {
				c.Waits = append(c.Waits, &messages.JournalRef{Number: uint32(len(earlier))})
			}
		case "step":
			add(&messages.Request{Kind: messages.RequestKind_REQUEST_STEP, Target: word, Awaited: true}, clause)
		case "cancel-child":
			add(&messages.Request{Kind: messages.RequestKind_REQUEST_CANCEL, Of: uint32(clause.ParseInt(word))}, clause)
		case "send-ask":
			id, g := w.call(word)
			add(&messages.Request{Kind: messages.RequestKind_REQUEST_ASK, Target: word, Call: id.Bytes(), Partition: uint32(g.id), Event: clause.Words[1],
				Arguments: &messages.Arguments{Positional: [][]byte{[]byte("null")}}, Awaited: true}, clause)
		case "send-answer":
			o, home := w.socket(word)
			add(&messages.Request{Kind: messages.RequestKind_REQUEST_ANSWER_SOCKET, Target: o.Name, Socket: o.Id, Partition: uint32(home.id),
				Event: clause.Words[1], Match: clause.Words[2], Arguments: messages.Only(jsonValue(clause.Text("value", "null")))}, clause)
		case "announce":
			add(w.messageRequest(start, word, clause.Words[1]), clause)
		case "await":
			awaited := &messages.Awaited{Event: word}
			w.setFields(awaited, clause.Rest)
			c.Awaits = append(c.Awaits, awaited)
		case "sleep":
			c.Deadline = w.now + clause.ParseDuration(word).Microseconds()
		case "new-branch":
			c.NewBranches = append(c.NewBranches, word)
			if !clause.Has("replayed") {
				c.Patches = append(c.Patches, word)
			}
		case "old-branch":
			c.OldBranches = append(c.OldBranches, word)
		case "continue-as-new":
			c.ContinueAsNew = &messages.Arguments{Positional: [][]byte{jsonValue(word)}}
		}
	}
	return c
}
