package protocol

import (
	"encoding/hex"
	"slices"
	"strconv"
	"strings"

	"google.golang.org/protobuf/encoding/protojson"

	"github.com/elasticcode/flow/internal/worker/contract"
	"github.com/elasticcode/flow/messages"
)

// This file encodes a call's context, as specified in docs/internals/worker-protocol.md. Stored
// JSON values are copied without being parsed.

// contextPrefix precedes the function name of a call that has a context.
const contextPrefix = "@"

func hasContext(w *contract.Work) bool {
	return w.Kind != messages.FunctionKind_FUNCTION_PLAIN || len(w.Checkpoint)+len(w.Tags) > 0 || w.RunTags != nil || w.Snoozes > 0
}

// AppendContext appends the JSON of a call's context.
func AppendContext(b []byte, w *contract.Work) []byte {
	b = appendString(append(b, `{"kind":`...), functionKinds[w.Kind])
	b = rawMember(b, "checkpoint", w.Checkpoint)
	tags := w.Tags
	if messages.IsLiveRead(w.Kind, tags) {
		tags = slices.DeleteFunc(slices.Clone(tags), func(tag string) bool { return tag == messages.LiveTag })
		b = boolMember(b, "live", true)
	}
	b = appendTags(b, tags, w.RunTags)
	b = intMember(b, "snoozes", int64(w.Snoozes))
	step := w.Turn.GetStep()
	if step != nil {
		b = appendString(append(member(b, "step"), `{"name":`...), step.Name)
		b = append(messages.CallIDFrom(step.Parent).Append(append(b, `,"parent":"`...)), '"')
		b = stringMember(b, "kind", functionKinds[step.Kind])
		b = appendTags(b, step.Tags, step.RunTags)
		b = append(intMember(b, "request", int64(step.Request)), '}')
	}
	if w.Kind.Method() || step.GetKind().Method() {
		b = appendString(member(b, "actor_id"), w.ActorID)
		b = stringMember(b, "subject", w.Subject)
		b = listMember(b, "visits", w.Visits, appendVisit)
		b = listMember(b, "maps", w.Maps, appendMapInfo)
		b = rawMember(b, "state", w.State)
		b = stringMember(b, "tag", w.StateTag)
		b = appendLoading(b, w)
	}
	if t := w.Turn; t != nil {
		b = openTurn(member(b, "turn"), t.GetTurn())
		b = intMember(b, "round", int64(t.Round))
		b = hexMember(b, "seed", t.Seed)
		b = hexMember(b, "salt", t.Salt)
		b = intMember(b, "rewinds", int64(t.Rewinds))
		b = intMember(b, "tag", int64(t.Tag))
		b = boolMember(b, "upgrade", t.Upgrade)
		b = boolMember(b, "records_patches", t.RecordsPatches)
		b = boolMember(b, "matches", t.Matches)
		b = boolMember(b, "ask_again", t.AskAgain)
		b = boolMember(b, "lists_awaited", t.ListsAwaited)
		b = listMember(b, "awaited", t.Awaited, appendString)
		b = intMember(b, "attempt", int64(t.GetTurn().GetAttempt())) // only flowcli runs a committed turn again
		b = stringMember(b, "runtime", t.Runtime)
		b = intMember(b, "version", int64(t.Version))
		b = append(listMember(b, "history", t.History, appendRecordedTurn), '}')
	}
	return append(b, '}')
}

func appendVisit(b []byte, v *messages.Visit) []byte {
	return append(stringMember(appendString(append(b, `{"id":`...), v.Id), "subject", v.Subject), '}')
}

// openTurn appends the members that live and recorded turns share, and leaves the object open.
func openTurn(b []byte, t *messages.Turn) []byte {
	b = strconv.AppendUint(append(b, `{"number":`...), uint64(t.GetNumber()), 10)
	b = intMember(b, "time", t.GetTime())
	b = boolMember(b, "should_continue", t.GetShouldContinue())
	b = boolMember(b, "unread_answers", t.GetUnreadAnswers())
	b = stringMember(b, "call_id", t.GetCallId())
	b = intMember(b, "next_answer", t.GetNextAnswer())
	b = listMember(b, "patches", t.GetPatches(), appendString)
	b = listMember(b, "accepted", t.GetAccepted(), func(b []byte, r *messages.JournalRef) []byte { return strconv.AppendUint(b, uint64(r.Number), 10) })
	b = listMember(b, "discarded", t.GetDiscarded(), func(b []byte, d *messages.DiscardedAnswer) []byte { return strconv.AppendUint(b, uint64(d.Input), 10) })
	return listMember(b, "inputs", t.GetInputs(), appendInput)
}

func appendRecordedTurn(b []byte, t *messages.Turn) []byte {
	b = intMember(openTurn(b, t), "deadline", t.Deadline)
	b = boolMember(b, "more", t.More)
	b = intMember(b, "attempt", int64(t.Attempt))
	return append(listMember(b, "requests", t.Requests, appendRecordedRequest), '}')
}

func appendInput(b []byte, in *messages.TurnInput) []byte {
	b = appendString(append(b, `{"kind":`...), inputKinds[in.Kind])
	b = intMember(b, "number", int64(in.Number))
	b = intMember(b, "time", in.Time)
	switch in.Kind {
	case messages.InputKind_INPUT_OUTCOME:
		b = intMember(b, "request", int64(in.Request))
		b = stringMember(b, "state", messages.CallState_name[int32(in.State)])
	case messages.InputKind_INPUT_EVENT:
		b = stringMember(b, "event", in.Event)
		b = stringMember(b, "match", in.Match)
		b = intMember(b, "order", int64(in.Order))
		b = hexMember(b, "ask", in.Ask)
		b = stringMember(b, "question_hash", in.QuestionHash)
		b = boolMember(b, "ask_again", in.AskAgain)
	case messages.InputKind_INPUT_CANCEL:
		b = stringMember(b, "reason", in.Reason)
	}
	b = rawMember(b, "value", in.Value)
	if in.Error != nil {
		text, _ := protojson.Marshal(in.Error) // it was decoded from the log, so its strings are valid
		b = rawMember(b, "error", text)
	}
	return append(b, '}')
}

func appendRecordedRequest(b []byte, r *messages.Request) []byte {
	kind := requestKinds[r.Kind]
	if r.Kind == messages.RequestKind_REQUEST_ANSWER_SOCKET && r.Match != "" {
		kind = "answer_match"
	}
	b = appendString(append(b, `{"kind":`...), kind)
	b = intMember(b, "number", int64(r.Number))
	b = stringMember(b, "target", r.Target)
	b = stringMember(b, "event", r.Event)
	b = hexMember(b, "digest", r.Digest)
	b = intMember(b, "ordinal", int64(r.Ordinal))
	return append(stringMember(b, "line", r.Line), '}')
}

// The protocol's names for the kinds of functions, inputs and requests.
var (
	functionKinds = kindNames[messages.FunctionKind](messages.FunctionKind_name)
	inputKinds    = kindNames[messages.InputKind](messages.InputKind_name)
	requestKinds  = kindNames[messages.RequestKind](messages.RequestKind_name)
)

// kindNames turns enum names such as REQUEST_CALL into "call".
func kindNames[K ~int32](enum map[int32]string) map[K]string {
	names := make(map[K]string, len(enum))
	for number, name := range enum {
		_, word, _ := strings.Cut(name, "_")
		names[K(number)] = strings.ToLower(word)
	}
	return names
}

// member starts a member of an object that already has one.
func member(b []byte, name string) []byte {
	return append(append(append(b, ',', '"'), name...), '"', ':')
}

// The remaining functions append a member, unless its value is zero or empty.

func rawMember(b []byte, name string, value []byte) []byte {
	if len(value) == 0 {
		return b
	}
	return append(member(b, name), value...)
}

func stringMember(b []byte, name, value string) []byte {
	if value == "" {
		return b
	}
	return appendString(member(b, name), value)
}

func hexMember(b []byte, name string, value []byte) []byte {
	if len(value) == 0 {
		return b
	}
	return append(hex.AppendEncode(append(member(b, name), '"'), value), '"')
}

func intMember(b []byte, name string, value int64) []byte {
	if value == 0 {
		return b
	}
	return strconv.AppendInt(member(b, name), value, 10)
}

func boolMember(b []byte, name string, value bool) []byte {
	if !value {
		return b
	}
	return append(member(b, name), "true"...)
}

func listMember[T any](b []byte, name string, values []T, appendOne func([]byte, T) []byte) []byte {
	if len(values) == 0 {
		return b
	}
	b = append(member(b, name), '[')
	for _, v := range values {
		b = append(appendOne(b, v), ',')
	}
	b[len(b)-1] = ']'
	return b
}
