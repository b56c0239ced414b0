package main

import (
	"fmt"
	"slices"
	"strings"

	"google.golang.org/protobuf/compiler/protogen"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// encoded lists the messages that messages.Append encodes directly, including nested messages.
var encoded = []string{"Enqueue", "Complete", "CompleteBatch", "PutChunk", "CallRequest", "CallResponse", "AwaitSomeResponse",
	"CallInfo", "StreamResponse", "ResultsResponse", "Turn", "TurnInput"}

// ofBlock lists the Call fields that a block stores once for all its calls (partition/state/call).
// A block also stores their first event.
var ofBlock = []string{"Id", "Socket", "Name", "Owner", "Received", "Tracking", "Seq", "Priority", "Content", "Trace", "Policy", "RunTags"}

func (w *codecWriter) encoders() {
	w.line("// appendOften appends a message that has an encoder here. false: it has none, or a text that is not UTF-8.")
	w.line("func appendOften(b []byte, m proto.Message) (_ []byte, valid bool) {\nswitch m := m.(type) {")
	var all []*protogen.Message
	for _, name := range encoded {
		w.line("case *%[1]s:\nreturn append%[1]s(b, m), valid%[1]s(m)", name)
		all = withNested(all, w.messages[name])
	}
	w.line("}\nreturn b, false\n}\n")
	for _, m := range all {
		w.encoder(m, "", func(field string) string { return "m." + field })
		w.validator(m)
	}
	w.encoder(w.messages["Call"], "OfBlock", func(field string) string {
		switch {
		case slices.Contains(ofBlock, field):
			return ""
		case field == "Events":
			return "m.Events[min(1, len(m.Events)):]"
		}
		return "m." + field
	})
}

// withNested adds a message and its nested messages, without duplicates.
func withNested(all []*protogen.Message, m *protogen.Message) []*protogen.Message {
	if slices.Contains(all, m) {
		return all
	}
	all = append(all, m)
	for _, f := range m.Fields {
		if shapeOf(f) == nested {
			all = withNested(all, f.Message)
		}
	}
	return all
}

// encoder writes the function that appends a message. The valueOf function returns the expression
// for a field, or "" to omit it.
func (w *codecWriter) encoder(m *protogen.Message, suffix string, valueOf func(field string) string) {
	w.line("func append%[1]s%[2]s(b []byte, m *%[1]s) []byte {", m.GoIdent.GoName, suffix)
	for _, f := range byNumber(m) {
		if value := valueOf(f.GoName); value != "" {
			w.appendField(f, value)
		}
	}
	w.line("return append(b, m.unknownFields...)\n}\n")
}

// appendField inlines the test for the zero value, because most fields are zero and the compiler
// cannot inline the functions of messages/wire.
func (w *codecWriter) appendField(f *protogen.Field, value string) {
	n, list, optional := f.Desc.Number(), f.Desc.IsList(), f.Desc.HasOptionalKeyword()
	switch s := shapeOf(f); {
	case s == nested && list:
		w.line("for _, e := range %s {\nb = appendIn(b, %d, e, append%s)\n}", value, n, f.Message.GoIdent.GoName)
	case s == nested:
		w.line("if %[1]s != nil {\nb = appendIn(b, %[2]d, %[1]s, append%[3]s)\n}", value, n, f.Message.GoIdent.GoName)
	case s == text && list:
		w.line("if len(%[1]s) > 0 {\nb = wire.Each(b, %[2]d, %[1]s)\n}", value, n)
	case s == text && optional:
		w.line("if %s != nil {\nb = wire.Element(b, %d, m.Get%s())\n}", value, n, f.GoName)
	case s == text:
		w.line("if len(%[1]s) > 0 {\nb = wire.Element(b, %[2]d, %[1]s)\n}", value, n)
	case s == number && optional:
		w.line("b = wire.OptionalNumber(b, %d, %s)", n, value)
	case s == number:
		w.line("if %[1]s != 0 {\nb = wire.Number(b, %[2]d, %[1]s)\n}", value, n)
	case s == boolean && !optional:
		w.line("b = wire.Flag(b, %d, %s)", n, value)
	default:
		w.errs = append(w.errs, fmt.Errorf("%s: no encoder is generated for this kind of field; add it to appendField in tools/genproto/encoders.go", f.Desc.FullName()))
	}
}

// validator writes the function that reports whether all strings in a message are valid UTF-8.
func (w *codecWriter) validator(m *protogen.Message) {
	w.line("func valid%[1]s(m *%[1]s) bool {\nif m == nil {\nreturn true\n}", m.GoIdent.GoName)
	var texts, conditions []string
	for _, f := range byNumber(m) {
		switch isString := f.Desc.Kind() == protoreflect.StringKind; {
		case isString && f.Desc.IsList():
			conditions = append(conditions, "wire.Valid(m."+f.GoName+"...)")
		case isString:
			texts = append(texts, "m.Get"+f.GoName+"()")
		case shapeOf(f) == nested && f.Desc.IsList():
			w.line("for _, e := range m.%s {\nif !valid%s(e) {\nreturn false\n}\n}", f.GoName, f.Message.GoIdent.GoName)
		case shapeOf(f) == nested: // most are nil, so skip the call
			conditions = append(conditions, fmt.Sprintf("(m.%[1]s == nil || valid%[2]s(m.%[1]s))", f.GoName, f.Message.GoIdent.GoName))
		}
	}
	conditions = append(conditions, "wire.Valid("+strings.Join(texts, ", ")+")")
	w.line("return %s\n}\n", strings.Join(conditions, " &&\n"))
}
