// Package audit holds what became of calls and messages against what plugs and
// gates promise. It knows the records of all partitions, and works out by itself
// which records there must be: it shares no code with the state machine.
package audit

import (
	"fmt"
	"slices"
	"strings"

	"github.com/elasticcode/flow/messages"
)

// Plan is what was asked of a network: its sockets and the plugs between them.
// It must not have changed while calls ran.
type Plan map[string]*Socket // by id

// Socket is one of a plan's.
type Socket struct {
	ID, Name  string
	Partition messages.GroupID
	Spread    []messages.GroupID // the other shards that have ever owned its calls
	Method    bool               // its calls run at their actors' owners
	Keyed     bool               // or at those of their mailbox keys
	Plugs     []Plug
	Inputs    []string // the arguments that its gate waits for; none: it has no gate
	ByRun     []bool   // by input: it is joined with the others of which this is said only if it is of the same run
}

// Plug leads from its socket to a target.
type Plug struct {
	ID, Name string
	Type     string // RESULT or ERROR
	Target   string // id of a socket
	Argument string // empty: the first
}

// Records are the calls and the messages at gates of all partitions, after all
// has come to rest. Calls have their arguments and results.
type Records struct {
	Calls    []*messages.Call
	Arrivals []*messages.Arrival

	HasPlaceholders bool // all calls ran at a feature level with placeholders
}

// Check gives what is wrong with the records, in words; nothing if all is well.
// accepted are the ids of the calls that clients were told of.
func Check(p Plan, accepted []messages.CallID, r Records) []string {
	c := &check{plan: p, accepted: map[messages.CallID]bool{}, calls: map[messages.CallID]*messages.Call{},
		arrivals: map[messages.CallID]*messages.Arrival{}, due: map[messages.CallID]bool{}}
	for _, id := range accepted {
		c.accepted[id] = true
	}
	c.index(r)
	c.lost(accepted)
	for _, m := range r.Calls {
		c.ended(m)
		c.fired(m)
		c.inShards(m)
		c.relayed(m)
	}
	c.oneForEachKey(r.Calls)
	arrivals := slices.DeleteFunc(slices.Clone(r.Arrivals), isRefusedSend)
	c.gates(arrivals)
	c.placeholders(r)
	for _, m := range r.Calls {
		c.caused(messages.CallIDFrom(m.Id), "call", m.Socket)
	}
	for _, a := range r.Arrivals {
		if isRefusedSend(a) {
			c.refused(a)
		} else {
			c.caused(messages.CallIDFrom(a.Id), "message", a.Socket)
		}
	}
	return c.wrong
}

func isRefusedSend(a *messages.Arrival) bool { return a.Input == "refused send" }

// refused checks that the record of a refused send is a dead letter of its sender.
func (c *check) refused(a *messages.Arrival) {
	sender := c.calls[messages.CallIDFrom(a.Parent)]
	if a.State != messages.ArrivalState_ARRIVAL_DEAD || sender == nil || sender.Socket != a.Socket || string(sender.Tracking) != string(a.Tracking) {
		c.say("refused send %s of %s is %s, or does not match its sender %x", messages.CallIDFrom(a.Id), c.name(a.Socket), a.State, a.Parent)
	}
}

type check struct {
	plan     Plan
	accepted map[messages.CallID]bool
	calls    map[messages.CallID]*messages.Call
	arrivals map[messages.CallID]*messages.Arrival
	due      map[messages.CallID]bool // what plugs and gates must have made
	wrong    []string
}

func (c *check) say(format string, args ...any) {
	c.wrong = append(c.wrong, fmt.Sprintf(format, args...))
}

func (c *check) name(socket string) string {
	if s := c.plan[socket]; s != nil {
		return s.Name
	}
	return "unknown socket " + socket
}

// index finds records by id; an id has one record.
func (c *check) index(r Records) {
	for _, m := range r.Calls {
		id := messages.CallIDFrom(m.Id)
		if c.calls[id] != nil {
			c.say("call %s of %s has two records", id, c.name(m.Socket))
		}
		c.calls[id] = m
	}
	for _, a := range r.Arrivals {
		id := messages.CallIDFrom(a.Id)
		if c.arrivals[id] != nil || c.calls[id] != nil {
			c.say("message %s at %s has two records", id, c.name(a.Socket))
		}
		c.arrivals[id] = a
	}
}

func (c *check) lost(accepted []messages.CallID) {
	for _, id := range accepted {
		if c.calls[id] == nil {
			c.say("call %s was accepted but is missing", id)
		}
	}
}

// ended: each call has its end, and an end that fits.
func (c *check) ended(m *messages.Call) {
	id := messages.CallIDFrom(m.Id)
	switch {
	case m.State == messages.CallState_FINISHED && m.Error != nil:
		c.say("call %s of %s has finished and has the error %v", id, c.name(m.Socket), m.Error)
	case m.State == messages.CallState_FAILED && (m.Error == nil || m.HasResult):
		c.say("call %s of %s failed but has a result or no error", id, c.name(m.Socket))
	case m.State < messages.CallState_FINISHED:
		c.say("call %s of %s is stuck in state %s", id, c.name(m.Socket), m.State)
	}
}

// fired: each plug of a call that ended has sent one message, with its value.
func (c *check) fired(m *messages.Call) {
	source := c.plan[m.Socket]
	if source == nil || m.State < messages.CallState_FINISHED || !firesPlugs(m) {
		return
	}
	from := messages.CallIDFrom(m.Id)
	for _, p := range source.Plugs {
		if !Fires(p.Type, strings.ToLower(m.State.String())) {
			continue
		}
		target := c.plan[p.Target]
		id := c.messageID(from, p, target)
		c.due[id] = true
		if len(target.Inputs) > 0 {
			c.arrived(id, m, p, target)
		} else {
			c.called(id, m, p, target)
		}
	}
}

// firesPlugs is false for a follower, and for a call whose loop another call of the socket waits for.
func firesPlugs(m *messages.Call) bool {
	return len(m.Leader) == 0 && !slices.Contains(m.Step.GetLoop().GetSockets(), m.Socket)
}

// Fires says whether plugs of a type fire when a call ends in a state. It is written apart from what it judges.
func Fires(kind, state string) bool {
	return kind == "RESULT" && state == "finished" || kind == "ERROR" && (state == "failed" || state == "expired")
}

// called: a message to a socket without a gate is a call of it.
func (c *check) called(id messages.CallID, from *messages.Call, p Plug, target *Socket) {
	got := c.calls[id]
	if got == nil {
		c.say("plug %s of call %s was dropped: %s has no call %s", p.Name, messages.CallIDFrom(from.Id), target.Name, id)
		return
	}
	if got.Socket != target.ID || string(got.Parent) != string(from.Id) || string(got.Tracking) != string(from.Tracking) || got.Plug != p.Name {
		c.say("call %s, created by plug %s, has socket %s, source %q, parent %x and run %x", id, p.Name, c.name(got.Socket), got.Plug, got.Parent, got.Tracking)
	}
	if value := argument(got.Arguments, p.Argument); !carries(from, value) {
		c.say("call %s, created by plug %s, has %s from call %s, which returned %s", id, p.Name, value, messages.CallIDFrom(from.Id), from.Result)
	}
}

// arrived: a message to a gate is there under its id.
func (c *check) arrived(id messages.CallID, from *messages.Call, p Plug, target *Socket) {
	got := c.arrivals[id]
	if got == nil {
		c.say("plug %s of call %s was dropped: the gate of %s has no message %s", p.Name, messages.CallIDFrom(from.Id), target.Name, id)
		return
	}
	if got.Socket != target.ID || string(got.Parent) != string(from.Id) || string(got.Tracking) != string(from.Tracking) || got.Input != p.Argument {
		c.say("message %s, which plug %s sent, is at %s for %q with parent %x of run %x", id, p.Name, c.name(got.Socket), got.Input, got.Parent, got.Tracking)
	}
}

// caused: nothing is there that no client sent and no plug or gate made.
func (c *check) caused(id messages.CallID, kind, socket string) {
	if !c.accepted[id] && !c.due[id] {
		c.say("%s %s of %s has no cause: a plug fired twice, or a gate matched a message that it did not have", kind, id, c.name(socket))
	}
}

// argument gives the value of an argument: by name, else the first.
func argument(a *messages.Arguments, name string) string {
	for _, n := range a.GetNamed() {
		if n.Name == name {
			return string(n.Value)
		}
	}
	if len(a.GetPositional()) > 0 {
		return string(a.Positional[0])
	}
	return ""
}

// carries says whether a value is what a call's plugs carry: the result as it is,
// or an error that names the call.
func carries(from *messages.Call, value string) bool {
	if from.State == messages.CallState_FINISHED {
		return value == string(from.Result)
	}
	return names(value, messages.CallIDFrom(from.Id))
}

// sockets gives a plan's sockets in the order of their names.
func (p Plan) sockets() (all []*Socket) {
	for _, s := range p {
		all = append(all, s)
	}
	slices.SortFunc(all, func(a, b *Socket) int { return slices.Compare([]string{a.Name, a.ID}, []string{b.Name, b.ID}) })
	return all
}
