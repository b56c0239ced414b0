package main

import (
	"fmt"
	"slices"

	"google.golang.org/protobuf/compiler/protogen"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// decoded lists the messages that get a decoder. Protobuf decodes any other messages nested in
// them.
var decoded = []string{"Enqueue", "EnqueueBatch", "Complete", "PutChunk", "Arguments", "NamedValue",
	"CallRequest", "CallResponse", "AwaitSomeResponse", "Call", "Event",
	"RunRequest", "StreamRequest", "StreamResponse", "ResultsResponse", "CallInfo", "Position", "RunTags", "Changes", "Request", "JournalRef"}

// The three tables below save allocations. A new field needs no entry in them. The names that they
// use are defined in messages/decode_alloc.go.

// parameters are a decoder's extra parameters: a previous message whose strings can be reused, or
// memory for nested values.
var parameters = map[string]string{
	"Enqueue":  ", like *Enqueue",
	"Complete": ", like *Complete",
	"Call":     ", events *firstEvents",
	"CallInfo": ", parts *callInfoParts",
}

// makers are the expressions that allocate and read a message.
var makers = map[string]string{
	"Arguments": "r.arguments()",
	"Enqueue":   "r.enqueue(nil)",
	"Call":      "r.call()",
	"CallInfo":  "r.callInfo()",
}

// statements override the default code that reads a field.
var statements = map[string]string{
	"Enqueue.Socket":    "m.Socket = r.word(like.GetSocket())",
	"Enqueue.Owner":     "m.Owner = r.word(like.GetOwner())",
	"Complete.Session":  "m.Session = r.word(like.GetSession())",
	"Complete.Slot":     "m.Slot = r.word(like.GetSlot())",
	"Call.Events":       "m.Events = r.event(m.Events, events)",
	"CallInfo.Socket":   "m.Socket = r.word(m.Name)",
	"CallInfo.Tracking": "m.Tracking = r.word(m.Id)",
	"CallInfo.Result":   "parts.result = r.string()\nm.Result = &parts.result",
	"CallInfo.Events":   "m.Events = r.event(m.Events, &parts.firstEvents)",
	"CallInfo.Position": "m.Position = r.position(&parts.position)",
	// Protobuf copies the values, which a client retains after the response buffer is reused.
	"CallInfo.Arguments": "m.Arguments = new(Arguments)\nr.byProtobuf(m.Arguments)",
}

func (w *codecWriter) decoders() {
	for _, name := range decoded {
		w.line("func (r *reader) read%[1]s(m *%[1]s%[2]s) {\nfor r.more() {", name, parameters[name])
		// Most tags are one byte, and varint is too large for the compiler to inline.
		w.line("tag := uint64(r.body[r.at])\nif tag < 0x80 {\nr.at++\n} else {\ntag = r.varint()\n}\nswitch tag {")
		for _, f := range byNumber(w.messages[name]) {
			w.readField(f)
		}
		w.line("default:\nr.bad = true\n}\n}\n}\n")
	}
}

// readField writes the switch case for a field. A message with a field that has no case falls back
// to protobuf.
func (w *codecWriter) readField(f *protogen.Field) {
	switch shapeOf(f) {
	case unsupported:
		return
	case number, boolean:
		w.line("case %d<<3 | number:", f.Desc.Number())
	case text, nested:
		w.line("case %d<<3 | text:", f.Desc.Number())
	}
	if f.Message != nil && !f.Desc.IsList() {
		w.line("r.bad = r.bad || m.%s != nil // protobuf would merge them", f.GoName)
	}
	if s, ok := statements[f.Parent.GoIdent.GoName+"."+f.GoName]; ok {
		w.line("%s", s)
		return
	}
	value := "v"
	if f.Message != nil {
		w.readNested(f)
	} else {
		value = scalar(f)
	}
	switch {
	case f.Desc.IsList():
		w.line("m.%[1]s = append(m.%[1]s, %[2]s)", f.GoName, value)
	case f.Desc.HasOptionalKeyword() && f.Message == nil && f.Desc.Kind() != protoreflect.BytesKind:
		w.line("v := %s\nm.%s = &v", value, f.GoName)
	default:
		w.line("m.%s = %s", f.GoName, value)
	}
}

// readNested writes the code that reads a field's message into v.
func (w *codecWriter) readNested(f *protogen.Field) {
	switch name := f.Message.GoIdent.GoName; {
	case !slices.Contains(decoded, name):
		w.line("v := new(%s)\nr.byProtobuf(v)", name)
	case makers[name] != "":
		w.line("outer := r.enter()\nv := %s\nr.leave(outer)", makers[name])
	case f.Message == f.Parent: // one level only; protobuf limits deeper recursion
		w.line("r.bad, r.recursing = r.bad || r.recursing, true")
		w.line("v, outer := new(%[1]s), r.enter()\nr.read%[1]s(v)\nr.leave(outer)\nr.recursing = false", name)
	default:
		w.line("v, outer := new(%[1]s), r.enter()\nr.read%[1]s(v)\nr.leave(outer)", name)
	}
}

// scalar returns the expression that reads a non-message field.
func scalar(f *protogen.Field) string {
	switch kind := f.Desc.Kind(); kind {
	case protoreflect.StringKind:
		return "r.string()"
	case protoreflect.BytesKind:
		if f.Desc.IsList() || f.Desc.HasOptionalKeyword() {
			return "orEmpty(r.bytes())"
		}
		return "r.bytes()"
	case protoreflect.BoolKind:
		return "r.varint() != 0"
	case protoreflect.EnumKind:
		return f.Enum.GoIdent.GoName + "(r.varint())"
	default:
		return fmt.Sprintf("%s(r.varint())", kind)
	}
}
