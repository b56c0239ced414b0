package compose

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/elasticcode/flow/messages"
)

// YAML encodes a document in the format that Read accepts, omitting defaults.
func (d *Document) YAML() string {
	var text strings.Builder
	e := yaml.NewEncoder(&text)
	e.SetIndent(2)
	n := d.node(false)
	if len(n.Content) == 0 {
		return ""
	}
	if err := e.Encode(n); err != nil {
		panic("compose: cannot encode document as YAML: " + err.Error())
	}
	return text.String()
}

// JSON encodes a document with all sockets in one list, which is easier for programs.
func (d *Document) JSON() string {
	var v any
	if err := d.node(true).Decode(&v); err != nil {
		panic("compose: " + err.Error())
	}
	return encodeJSON(v)
}

// mapping builds a YAML mapping.
type mapping struct{ *yaml.Node }

func newMapping() mapping { return mapping{&yaml.Node{Kind: yaml.MappingNode, Tag: "!!map"}} }

func (m mapping) put(key string, value *yaml.Node) {
	m.Content = append(m.Content, text(key), value)
}

// text returns a scalar that older YAML parsers also read as a string.
func text(value string) *yaml.Node {
	n := &yaml.Node{}
	n.SetString(value)
	n.Tag = "!!str"
	switch strings.ToLower(value) {
	case "y", "n", "yes", "no", "on", "off":
		n.Style = yaml.DoubleQuotedStyle
	}
	if strings.HasPrefix(value, "\t") { // a block that starts with a tab cannot be read back
		n.Style = yaml.DoubleQuotedStyle
	}
	return n
}

// node converts the document to a YAML tree. If flat is true, sockets get their own list instead of
// being nested in processors.
func (d *Document) node(flat bool) *yaml.Node {
	top := newMapping()
	if d.Name != "" {
		top.put("name", text(d.Name))
	}
	if d.Partial {
		top.put("partial", &yaml.Node{Kind: yaml.ScalarNode, Tag: "!!bool", Value: "true"})
	}
	sockets, objects := map[string][]*Object{}, d.Objects // by processor in the document
	kept := &yaml.Node{}
	if !flat {
		kept, objects = d.splitWorkflows()
		for _, o := range objects {
			if o.Kind == messages.Kind_KIND_PROCESSOR {
				sockets[o.Name] = nil
			}
		}
	}
	for _, o := range objects {
		if of, inside := sockets[o.Values["processor"]]; inside && o.Kind == messages.Kind_KIND_SOCKET {
			sockets[o.Values["processor"]] = append(of, o)
		}
	}
	for _, s := range sections {
		list := &yaml.Node{Kind: yaml.SequenceNode, Tag: "!!seq"}
		for _, o := range objects {
			_, inside := sockets[o.Values["processor"]]
			if o.Kind != s.kind || o.Kind == messages.Kind_KIND_SOCKET && inside {
				continue
			}
			item := o.node(flat)
			if of := sockets[o.Name]; o.Kind == messages.Kind_KIND_PROCESSOR && len(of) > 0 {
				item.put("sockets", socketsNode(o.Name, of))
			} else if s.kind != messages.Kind_KIND_PROCESSOR {
				inline(item.Node)
			}
			if s.kind == messages.Kind_KIND_NETWORK {
				top.put(s.name, item.Node)
				continue
			}
			list.Content = append(list.Content, item.Node)
		}
		if len(list.Content) > 0 {
			top.put(s.name, list)
		}
		if s.kind == messages.Kind_KIND_SOCKET && len(kept.Content) > 0 {
			top.put(workflows, kept)
		}
	}
	if len(d.Remove) > 0 {
		top.put("remove", d.removeNode())
	}
	return top.Node
}

// node converts one object. If all is true, it includes defaults.
func (o *Object) node(flat bool) mapping {
	m := newMapping()
	if o.Name != "" && (flat || o.Kind != messages.Kind_KIND_PLUG || o.Name != o.wiring().name()) {
		m.put("name", text(o.Name))
	}
	o.words(m, func(w word) bool { return flat && w.leads() })
	return m
}

// words writes the non-default and the required keys.
func (o *Object) words(m mapping, always func(word) bool) {
	for _, w := range sectionOf(o.Kind).words {
		value := o.get(w)
		_, mentioned := o.Values[w.name]
		told := always(w) || w.stays && mentioned && o.stored == nil // otherwise the current value would be kept
		told = told || w.form == asConcurrency && o.autoCode         // otherwise a new processor would get auto
		emptied := told && w.stays && w.form == asList
		if value == "" && !emptied || value == o.defaultValue(w) && !told {
			continue
		}
		m.put(w.name, w.node(value))
	}
}

// node converts a value to a YAML node of its type.
func (w word) node(value string) *yaml.Node {
	switch w.form {
	case asNumber, asSize:
		return &yaml.Node{Kind: yaml.ScalarNode, Tag: "!!int", Value: value}
	case asConcurrency, asDecimal:
		if !strings.HasPrefix(value, "auto") {
			return &yaml.Node{Kind: yaml.ScalarNode, Value: value}
		}
	case asBoolean:
		return &yaml.Node{Kind: yaml.ScalarNode, Tag: "!!bool", Value: value}
	case asResources:
		return resourcesNode(value)
	case asPairs:
		list := &yaml.Node{Kind: yaml.SequenceNode, Tag: "!!seq"}
		for _, pair := range pairsIn(value) {
			list.Content = append(list.Content, &yaml.Node{Kind: yaml.ScalarNode, Tag: "!!str", Value: pair})
		}
		return list
	case asList:
		list := &yaml.Node{Kind: yaml.SequenceNode, Tag: "!!seq", Style: yaml.FlowStyle}
		if value == "" {
			return list
		}
		for part := range strings.SplitSeq(value, ", ") {
			list.Content = append(list.Content, text(part))
		}
		return list
	case asOverrides, asMixins:
		texts := map[string]string{}
		_ = json.Unmarshal([]byte(value), &texts) // the value is normalized
		var names []string
		for name := range texts {
			names = append(names, name)
		}
		slices.Sort(names)
		m := newMapping()
		for _, name := range names {
			m.put(name, text(texts[name]))
		}
		return m.Node
	}
	return text(value)
}

// socketsNode nests sockets in their processor, keyed by the rest of their name or by their function.
func socketsNode(processor string, sockets []*Object) *yaml.Node {
	all, taken := newMapping(), map[string]bool{}
	others := map[string]int{} // by function, the sockets that already use its name
	for _, o := range sockets {
		if rest, below := strings.CutPrefix(o.Name, processor+"."); below {
			taken[rest] = true
		}
	}
	for _, o := range sockets {
		key, below := strings.CutPrefix(o.Name, processor+".")
		item := newMapping()
		if !below {
			function := o.Values["function"]
			for key = function; taken[key]; key = fmt.Sprintf("%s_%d", function, others[function]+1) {
				others[function]++
			}
			taken[key] = true
			item.put("name", text(o.Name))
		}
		o.words(item, func(w word) bool { return w.name == "function" && key != o.Values["function"] })
		item.drop("processor")
		if key == o.Values["function"] {
			item.drop("function")
		}
		all.put(key, inline(item.Node))
	}
	return all.Node
}

func (m mapping) drop(key string) {
	for i := 0; i < len(m.Content); i += 2 {
		if m.Content[i].Value == key {
			m.Content = slices.Delete(m.Content, i, i+2)
			return
		}
	}
}

// longest is the maximum number of value bytes on one line.
const longest = 140

// inline writes a mapping in one line, if it is short.
func inline(n *yaml.Node) *yaml.Node {
	size := 0
	for _, part := range n.Content {
		if size += len(part.Value) + 2; part.Kind == yaml.MappingNode || strings.Contains(part.Value, "\n") {
			return n
		}
	}
	if size <= longest {
		n.Style = yaml.FlowStyle
	}
	return n
}

// removeNode lists the names to remove, by section.
func (d *Document) removeNode() *yaml.Node {
	m := newMapping()
	for _, s := range sections {
		names := &yaml.Node{Kind: yaml.SequenceNode, Tag: "!!seq", Style: yaml.FlowStyle}
		for _, r := range d.Remove {
			if r.Kind == s.kind {
				names.Content = append(names.Content, text(r.Name))
			}
		}
		if len(names.Content) > 0 {
			m.put(s.name, names)
		}
	}
	return m.Node
}
