package tree

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strings"

	"gopkg.in/yaml.v3"

	"github.com/elasticcode/flow/messages/yamlslip"
)

// ReadYAML reads a tree from YAML, of which JSON is a part.
func ReadYAML(text []byte) (*Part, error) {
	if len(text) > MaxBytes {
		return nil, &Error{Reason: fmt.Sprintf("the document has %d bytes, and %d are the most", len(text), MaxBytes)}
	}
	if json.Valid(text) { // as it is: YAML reads some of its numbers and texts otherwise
		return Read(text)
	}
	d := yaml.NewDecoder(strings.NewReader(string(text)))
	var document yaml.Node
	if err := d.Decode(&document); err != nil {
		if errors.Is(err, io.EOF) {
			return nil, &Error{Reason: "the document is empty"}
		}
		return nil, &Error{Reason: "the document is neither JSON nor YAML: " + yamlslip.Reason(text, err)}
	}
	if err := d.Decode(new(yaml.Node)); !errors.Is(err, io.EOF) {
		return nil, &Error{Reason: "the file holds more than one document"}
	}
	w := writer{}
	if err := w.node(document.Content[0], 1); err != nil {
		return nil, err
	}
	return Read(w.Bytes())
}

// maxNesting bounds lists and objects that lie in each other, arguments included.
const maxNesting = 500

// node writes a YAML node as JSON.
func (w *writer) node(n *yaml.Node, depth int) error {
	switch {
	case depth > maxNesting:
		return wrongLine(n, "lists and objects lie in each other deeper than %d levels", maxNesting)
	case n.Kind == yaml.SequenceNode:
		return w.sequence(n, depth)
	case n.Kind == yaml.MappingNode:
		return w.mapping(n, depth)
	case n.Kind == yaml.ScalarNode:
		return w.scalar(n)
	}
	return wrongLine(n, "references to other places (*%s) are not taken: write it out", n.Value)
}

func (w *writer) sequence(n *yaml.Node, depth int) error {
	w.WriteByte('[')
	for i, element := range n.Content {
		if i > 0 {
			w.WriteByte(',')
		}
		if err := w.node(element, depth+1); err != nil {
			return err
		}
	}
	w.WriteByte(']')
	return nil
}

func (w *writer) mapping(n *yaml.Node, depth int) error {
	w.WriteByte('{')
	for i := 0; i < len(n.Content); i += 2 {
		if n.Content[i].Kind != yaml.ScalarNode {
			return wrongLine(n.Content[i], "a key must be a text")
		}
		w.key(n.Content[i].Value)
		if err := w.node(n.Content[i+1], depth+1); err != nil {
			return err
		}
	}
	w.WriteByte('}')
	return nil
}

// number is a number of JSON: its digits are taken as they stand.
var number = regexp.MustCompile(`^-?(0|[1-9][0-9]*)(\.[0-9]+)?([eE][-+]?[0-9]+)?$`)

// leadingZero is octal by YAML 1.1, which the library follows (resolve.go), decimal by 1.2, and mostly meant as a text: a postcode.
var leadingZero = regexp.MustCompile(`^[-+]?0[0-9_]+$`)

func (w *writer) scalar(n *yaml.Node) error {
	switch tag := n.ShortTag(); tag {
	case "!!null":
		w.WriteString("null")
	case "!!int", "!!float", "!!bool":
		if tag != "!!bool" && number.MatchString(n.Value) {
			w.WriteString(n.Value)
			return nil
		}
		if leadingZero.MatchString(n.Value) {
			return wrongLine(n, "%s can be read in several ways: write %q for a text, or the number without its leading zeros", n.Value, n.Value)
		}
		var v any
		if err := n.Decode(&v); err != nil {
			return wrongLine(n, "%v", err)
		}
		value, err := json.Marshal(v)
		if err != nil {
			return wrongLine(n, "%s has no form in JSON", n.Value)
		}
		w.Write(value)
	case "!!str", "!!timestamp":
		value, err := text(n.Value)
		if err != nil {
			return wrongLine(n, "%v", err)
		}
		w.Write(value)
	default:
		return wrongLine(n, "a value of type %s has no form in JSON", tag)
	}
	return nil
}

func wrongLine(n *yaml.Node, format string, args ...any) error {
	return &Error{Reason: fmt.Sprintf("line %d: ", n.Line) + fmt.Sprintf(format, args...)}
}

// JSON writes a value of YAML as JSON, its numbers with the digits that they have.
func JSON(n *yaml.Node) ([]byte, error) {
	w := writer{}
	err := w.node(n, 1)
	return w.Bytes(), err
}
