package document

import (
	"encoding/json"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"
)

var sample = Object{
	{"z", "first"},
	{"number", json.RawMessage(`9223372036854775809`)},
	{"larger", json.RawMessage(`118059162071741130342400`)},
	{"float", json.RawMessage(`[1, 1.0, 1e5, -0.10]`)},
	{"html", "<a&b>"},
	{"none", nil},
	{"yes", true},
	{"looks", []string{"yes", "1", "null", ""}},
	{"empty", []Object{}},
	{"nested", Object{{"a", 1}}},
	{"lines", "one\ntwo"},
}

func TestJSONKeepsOrderAndNumbers(t *testing.T) {
	var b strings.Builder
	if err := WriteJSON(&b, sample); err != nil {
		t.Fatal(err)
	}
	want := `{
  "z": "first",
  "number": 9223372036854775809,
  "larger": 118059162071741130342400,
  "float": [
    1,
    1.0,
    1e5,
    -0.10
  ],
  "html": "<a&b>",
  "none": null,
  "yes": true,
  "looks": [
    "yes",
    "1",
    "null",
    ""
  ],
  "empty": [],
  "nested": {
    "a": 1
  },
  "lines": "one\ntwo"
}
`
	if b.String() != want {
		t.Errorf("got %s", b.String())
	}
}

func TestLinesMatchTheStandardEncoder(t *testing.T) {
	values := []any{nil, int32(-1 << 31), uint32(1<<32 - 1), "", "<a&b>", "ö", "\u2028", strings.Repeat("long ", 10_000)}
	for c := range 256 {
		values = append(values, string([]byte{'a', byte(c)}))
	}
	var got, want strings.Builder
	e := json.NewEncoder(&want)
	e.SetEscapeHTML(false)
	for _, v := range values {
		if err := e.Encode(v); err != nil {
			t.Fatal(err)
		}
	}
	if err := WriteLines(&got, values); err != nil || got.String() != want.String() {
		t.Errorf("got %q, %v", got.String(), err)
	}
}

func TestYAMLKeepsOrderAndNumbers(t *testing.T) {
	var b strings.Builder
	if err := WriteYAML(&b, sample); err != nil {
		t.Fatal(err)
	}
	want := `z: first
number: 9223372036854775809
larger: 118059162071741130342400
float:
  - 1
  - 1.0
  - 1e5
  - -0.10
html: <a&b>
none: null
"yes": true
looks:
  - "yes"
  - "1"
  - "null"
  - ""
empty: []
nested:
  a: 1
lines: |-
  one
  two
`
	if b.String() != want {
		t.Errorf("got %s", b.String())
	}
}

func TestBrokenJSONIsAnError(t *testing.T) {
	if err := WriteJSON(&strings.Builder{}, Object{{"result", json.RawMessage(`{`)}}); err == nil {
		t.Error("half an object was written")
	}
}

func TestYAMLKeepsWhiteSpaceInText(t *testing.T) {
	for _, want := range []string{"\tselect 1\n\tfrom orders\n", " a\nb ", "\na", "a\r\nb\r\n", "a\n\n"} {
		var b strings.Builder
		if err := WriteYAML(&b, Object{{"text", want}}); err != nil {
			t.Fatal(err)
		}
		var got struct{ Text string }
		if err := yaml.Unmarshal([]byte(b.String()), &got); err != nil || got.Text != want {
			t.Errorf("got %q, %v; want %q", got.Text, err, want)
		}
	}
}
