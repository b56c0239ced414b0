package main

import (
	"bytes"
	"fmt"
	"strings"

	"google.golang.org/protobuf/reflect/protoreflect"
)

const (
	apiFile       = "messages/api.proto"
	referenceFile = "docs/reference/methods.md"
)

const referenceTop = `# API methods

This page lists every method and type of the API. To call a method, use gRPC or send a JSON object
to ` + "`POST /flow.v1.SERVICE/METHOD`" + `. See [the API](api.md) for conventions and examples.

- Fields are listed by their JSON names.
- Responses encode 64-bit integers as strings, and omit fields that are empty, 0 or false.
- Unix microseconds are microseconds since 1970-01-01 UTC. A timestamp marked "log time" was
  recorded in the replicated log together with the change, so it is the same on every node.

This page is generated from ` + "`" + apiFile + "`" + ` and the files that it imports.

## Terms

The descriptions use the terms that [Concepts](../concepts.md) defines, and these:

| Term | Meaning |
|---|---|
| code override | Source code that replaces one deployed function, without a git commit. |
| follower | A call that does not run, and gets the outcome of another call instead. |
| part, step, path | A workflow is a tree of parts. A step is a part that calls one function. A path is a part's position in the tree. |
| event, answer | A workflow or durable call can wait for a named event, such as an approval. An answer resumes it. |
| durable call | A call of a durable function, which resumes where it left off after a crash. |
| meta log | The replicated log of the meta group. |
`

// reference returns the page that lists the API's methods and types, with their comments
// from the proto files.
func reference(files []protoreflect.FileDescriptor) []byte {
	r := pages{seen: map[protoreflect.FullName]bool{}}
	r.text.WriteString(referenceTop)
	for _, file := range files {
		if file.Path() != apiFile {
			continue
		}
		for i := range file.Services().Len() {
			r.service(file.Services().Get(i))
		}
	}
	r.text.WriteString("\n## Types\n")
	for len(r.due) > 0 {
		m := r.due[0]
		r.due = r.due[1:]
		r.message(m)
	}
	return r.text.Bytes()
}

type pages struct {
	text bytes.Buffer
	seen map[protoreflect.FullName]bool
	due  []protoreflect.Descriptor // messages and enums that are referenced but not yet described
}

func (r *pages) service(s protoreflect.ServiceDescriptor) {
	fmt.Fprintf(&r.text, "\n## %s\n\n%s\n\n| Method | Request | Response | Description |\n|---|---|---|---|\n", s.Name(), comment(s))
	for i := range s.Methods().Len() {
		m := s.Methods().Get(i)
		fmt.Fprintf(&r.text, "| `%s` | %s | %s | %s |\n", m.Name(), many(m.IsStreamingClient())+r.link(m.Input()), many(m.IsStreamingServer())+r.link(m.Output()), comment(m))
	}
}

func many(streams bool) string {
	if streams {
		return "stream of "
	}
	return ""
}

// link returns a link to a type and queues the type to be described.
func (r *pages) link(d protoreflect.Descriptor) string {
	if !r.seen[d.FullName()] {
		r.seen[d.FullName()] = true
		r.due = append(r.due, d)
	}
	return fmt.Sprintf("[%s](#%s)", d.Name(), strings.ToLower(string(d.Name())))
}

func (r *pages) message(d protoreflect.Descriptor) {
	fmt.Fprintf(&r.text, "\n### %s\n", d.Name())
	if text := comment(d); text != "" {
		fmt.Fprintf(&r.text, "\n%s\n", text)
	}
	if e, ok := d.(protoreflect.EnumDescriptor); ok {
		var names []string
		for i := range e.Values().Len() {
			names = append(names, "`"+string(e.Values().Get(i).Name())+"`")
		}
		fmt.Fprintf(&r.text, "\nOne of %s.\n", strings.Join(names, ", "))
		return
	}
	fields := d.(protoreflect.MessageDescriptor).Fields()
	if fields.Len() == 0 {
		r.text.WriteString("\nThis type has no fields.\n")
		return
	}
	r.text.WriteString("\n| Field | Type | Description |\n|---|---|---|\n")
	for i := range fields.Len() {
		f := fields.Get(i)
		fmt.Fprintf(&r.text, "| `%s` | %s | %s |\n", f.JSONName(), r.typeOf(f), comment(f))
	}
}

func (r *pages) typeOf(f protoreflect.FieldDescriptor) string {
	switch {
	case f.IsMap():
		return "map of string to " + r.single(f.MapValue())
	case f.IsList():
		return "array of " + r.single(f)
	}
	return r.single(f)
}

func (r *pages) single(f protoreflect.FieldDescriptor) string {
	switch f.Kind() {
	case protoreflect.MessageKind:
		return r.link(f.Message())
	case protoreflect.EnumKind:
		return r.link(f.Enum())
	case protoreflect.StringKind:
		return "string"
	case protoreflect.BytesKind:
		return "bytes (base64)"
	case protoreflect.BoolKind:
		return "boolean"
	}
	return "number"
}

// comment returns a descriptor's comment from the proto file, on one line.
func comment(d protoreflect.Descriptor) string {
	at := d.ParentFile().SourceLocations().ByDescriptor(d)
	text := at.LeadingComments
	if at.TrailingComments != "" {
		text = at.TrailingComments
	}
	return strings.ReplaceAll(strings.Join(strings.Fields(text), " "), "|", "\\|")
}
