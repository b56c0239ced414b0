package call

import (
	"strings"
	"testing"

	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/messages"
)

func TestTypedWordsKeepTheirCharacters(t *testing.T) {
	argument := func(name string, kind messages.ArgumentKind, declared string) *messages.Object {
		return &messages.Object{Name: name, Spec: &messages.Object_Argument{Argument: &messages.Argument{Kind: kind, Type: declared}}}
	}
	for _, c := range []struct {
		language, source string
		arguments        []*messages.Object
		words            map[string]string
		note             bool // about the last zero of 3.10
	}{
		{language: "Python", source: "def f(v: str): ...", words: map[string]string{"3.10": `"3.10"`, "1234e56": `"1234e56"`, "0x10": `"0x10"`}},
		{language: "Python without a type", source: "def f(v): ...", note: true, words: map[string]string{
			"3.10": "3.10", "1234e56": `"1234e56"`, "0123e45": `"0123e45"`, "01.10": `"01.10"`, "00": `"00"`, "1e6": "1e6", "0": "0", "0.5": "0.5", ".5": "0.5", "0x10": "16"}},
		{language: "TypeScript", arguments: []*messages.Object{argument("v", messages.ArgumentKind_POSITIONAL_OR_KEYWORD, "string")},
			words: map[string]string{"3.10": `"3.10"`, "true": `"true"`, "[1]": `"[1]"`}},
		{language: "bash", arguments: []*messages.Object{argument("words", messages.ArgumentKind_VAR_POSITIONAL, ""), argument("variables", messages.ArgumentKind_VAR_KEYWORD, "")},
			words: map[string]string{"3.10": "3.10", "1234e56": `"1234e56"`, "0xff": `"0xff"`, ".5": `".5"`, "1.": `"1."`}},
	} {
		var notes strings.Builder
		f := function{c: cli.New(cli.System{Err: &notes, Getenv: func(string) string { return "" }})}
		f.describe(&messages.Task{Source: c.source}, c.arguments)
		for word, want := range c.words {
			for _, name := range []string{"", "v"} {
				if got, err := f.value(name, 0, word); got != want || err != nil {
					t.Errorf("%s: %s=%s is sent as %s, %v; want %s", c.language, name, word, got, err, want)
				}
			}
		}
		if strings.Contains(notes.String(), `'"3.10"'`) != c.note {
			t.Errorf("%s: stderr is %q", c.language, notes.String())
		}
	}
}

func TestProgramReceivesWordsAsTyped(t *testing.T) {
	f := function{c: cli.New(cli.System{}), program: true}
	for word, want := range map[string]string{
		"True": `"True"`, "None": `"None"`, "0x10": `"0x10"`, "(1,2)": `"(1,2)"`, "['a']": `"['a']"`, "{1}": `"{1}"`, "'a'": `"'a'"`,
		"1.10": "1.10", "true": "true", `{"a": 1}`: `{"a": 1}`,
	} {
		if got, err := f.value("", 0, word); got != want || err != nil {
			t.Errorf("%s: got %s, %v; want %s", word, got, err, want)
		}
	}
}
