package compose

import (
	"testing"

	"github.com/elasticcode/flow/messages"
)

func TestEnvCanBeAMapping(t *testing.T) {
	for _, env := range []string{`{A: 1.10, B: "x, y", C: "", D: True}`, `[A=1.10, "B=x, y", C=, D=True]`} {
		d, err := Read("processors: [{module: m, env: " + env + "}]")
		if err != nil {
			t.Fatal(err)
		}
		if got, want := d.Objects[0].Values["env"], `["A=1.10","B=x, y","C=","D=True"]`; got != want {
			t.Errorf("%s: got %s, want %s", env, got, want)
		}
	}
}

func TestErrorsNameTheirCause(t *testing.T) {
	for text, words := range map[string][]string{
		"processors: [{module: m, env: {A: }}]":      {"A in env has no value"},
		"processors: [{module: m, env: {A=b}}]":      {"cannot contain ="},
		"processors: [{module: m, secrets: {a: b}}]": {"must be a list"},
		"```yaml\nqueues: []\n```\n":                 {"line 1", "Markdown"},
		"queues: []\n```\n":                          {"line 2", "Markdown"},
		"queues:\n\u00a0\u00a0- name: a\n":           {"line 2", "no-break space"},
		"queues:\n  - name:\u00a0a\n":                {"line 2", "no-break space"},
		"queues:\n\t- name: a\n":                     {"line 2", "with tabs"},
		"queues:\n  - name: a\n\ttype: topic\n":      {"line 3", "with tabs"},
		"processors:\n- module: m\n  code:\n    f: |\n      if x:\n      \ty\n  typo: 1\n": {"line 7", "typo"},
	} {
		_, err := Read(text)
		wantError(t, err, messages.Invalid, words...)
	}
}
