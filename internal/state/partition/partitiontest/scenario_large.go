package partitiontest

import (
	"bytes"
	"encoding/json"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/cespare/xxhash/v2"
	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/internal/state/partition/values"
	"github.com/elasticcode/flow/internal/testsupport/conditions"
	"github.com/elasticcode/flow/messages"
)

// padding exceeds the limits for a result or state within a record, and the smallest page of items.
const padding = 5 << 10

// negative matches the answers that a workflow refuses if it would ignore them. It reads only inline values.
var negative = regexp.MustCompile(`(?i)^(false|"false"|"no")$`)

// withLargeValues pads JSON values with tabs, or passes them by reference.
func (s *Scenario) withLargeValues(random *rand.Rand) {
	l := &enlarger{Replica: s.fork(kv.NewMap(), 0), salt: random.Uint64(), texts: map[string][]byte{}}
	tolerance := conditions.Tolerance(func(f conditions.Field, want, got any) bool {
		if text, ok := want.([]byte); ok && !f.Is("Step.trail") { // a digest of the arguments
			return bytes.Equal(l.plain(text), l.plain(got.([]byte)))
		}
		if f.Is("ActorInfo.state") {
			return want == strings.ReplaceAll(got.(string), "\t", "")
		}
		return f.Is("size", "large", "retained_bytes", "Step.trail", "shares_deadline")
	})
	encoded := encodedArguments(s.steps())
	for _, step := range s.steps() {
		l.MoveTo(step)
		commands := step.Commands()
		for _, m := range commands {
			if !claimsTurn(m) {
				l.enlargeCommand(m, encoded)
			}
		}
		tolerance.Results(step, l.Apply(commands...))
	}
	s.sameCalls(l.Replica, tolerance)
	s.requireNoLeaks(l.Replica, random)
}

// claimsTurn reports whether a step's result claims the next turn, which only a small result can.
func claimsTurn(m proto.Message) (found bool) {
	conditions.Rewrite(m, func(f conditions.Field, value any) any {
		found = found || f.Is("Complete.claim")
		return value
	})
	return found
}

// encodedArguments returns the document and input of each workflow in Complete.workflow. Those are encoded, so
// they keep their form.
func encodedArguments(steps []conditions.Step) (all []*messages.Arguments) {
	for _, step := range steps {
		for _, m := range step.Commands() {
			var returned messages.StartWorkflow
			if done, ok := m.(*messages.Complete); ok && proto.Unmarshal(done.Workflow, &returned) == nil && returned.Call != nil {
				all = append(all, returned.Call.Arguments)
			}
		}
	}
	return all
}

// returnedElsewhere returns the call of a workflow that a function has returned in another partition, or nil.
func returnedElsewhere(m proto.Message) *messages.Enqueue {
	switch m := m.(type) {
	case *messages.SendCall:
		return m.GetReturned().GetWorkflow().GetCall()
	case *messages.EndedStep:
		return m.GetNext().GetCall()
	}
	return nil
}

type enlarger struct {
	*conditions.Replica
	salt  uint64
	texts map[string][]byte // cache of plain, by reference
}

// enlargeCommand enlarges a command's values. A returned workflow keeps its document and input if an encoded one
// has the same, because it resumes that workflow only if they are equal.
func (l *enlarger) enlargeCommand(m proto.Message, encoded []*messages.Arguments) {
	c := returnedElsewhere(m)
	if c == nil || !slices.ContainsFunc(encoded, func(a *messages.Arguments) bool { return proto.Equal(a, c.Arguments) }) {
		conditions.Rewrite(m, l.enlarge)
		return
	}
	kept := c.Arguments
	c.Arguments = nil
	conditions.Rewrite(m, l.enlarge)
	c.Arguments = kept
}

// enlarge returns a value's larger form. Equal values get the same form, as they do in a network.
func (l *enlarger) enlarge(f conditions.Field, value any) any {
	text, ok := value.([]byte)
	if !ok || len(text) > 200 || !json.Valid(text) || !utf8.Valid(text) || len(messages.References(text)) > 0 || overdue(l.Replica) {
		return value
	}
	switch choice := (xxhash.Sum64(text) ^ l.salt) % 32; {
	case f.Is("Answer.value") && negative.Match(text):
		return padded(text, 600)
	case f.Is("Complete.result", "Complete.output", "EndedStep.result", "Answer.value", "Arrive.value", "AskReply.value"):
		if choice == 0 {
			return l.store(padded(text, messages.MaxInline))
		} else if choice < 10 {
			return padded(text, 600)
		}
		return l.store(text)
	case f.Is("Arguments.positional", "NamedValue.value") && !l.readsArguments():
		return l.store(text) // the size of arguments affects the order of dispatch
	case f.Is("Changes.state", "SetState.state", "ActorData.state", "items", "checkpoint"):
		return padded(text, padding)
	}
	return value
}

// readsArguments reports whether arguments can contain keys, which senders keep inline.
func (l *enlarger) readsArguments() bool {
	return slices.ContainsFunc(socket.All(l.State), func(k *socket.Socket) bool {
		return k.Config.Keys != nil || k.Config.SharedLimit != "" || strings.Contains(k.Config.Function, ".")
	})
}

// padded adds tabs to a JSON value.
func padded(text []byte, n int) []byte {
	at := len(text)
	if text[0] == '{' || text[0] == '[' {
		at = 1
	}
	return slices.Concat(text[:at], bytes.Repeat([]byte{'\t'}, n), text[at:])
}

func (l *enlarger) store(text []byte) []byte {
	r := messages.ReferenceAt(apply.LoadPartition(l.State).Level, text)
	for i := range r.Chunks() {
		l.Do(Chunk(r, text, i))
	}
	if l.texts[string(r.Value())] == nil {
		l.texts[string(r.Value())] = l.plain(text)
	}
	return r.Value()
}

// plain resolves a reference, and removes the padding.
func (l *enlarger) plain(value []byte) []byte {
	if text, ok := l.texts[string(value)]; ok {
		return text
	}
	text := bytes.Clone(value)
	if r, ok := messages.ReadReference(value); ok {
		text = bytes.Join(values.Chunks(l.State, r.Hash[:], 0, r.Chunks()), nil)
	}
	return slices.DeleteFunc(text, func(b byte) bool { return b == '\t' })
}
