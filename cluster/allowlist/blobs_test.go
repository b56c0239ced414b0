package allowlist

import (
	"testing"

	"github.com/elasticcode/flow/messages"
)

var handle = string(messages.Blob{Size: 7, Type: "text/plain", Name: "a b.txt"}.Stored())

func TestStoredHandlesAreValidated(t *testing.T) {
	values := map[string]bool{
		handle:                            true,
		"[" + handle + "," + handle + "]": true,
		"{" + handle + " :1}":             false,
		`"a\` + handle:                    false,
		`"a` + handle[1:]:                 false,
		handle[:40] + `"`:                 false,
		string(messages.Blob{Name: "../a"}.Stored()):               false,
		string(messages.Blob{Size: messages.MaxBlob + 1}.Stored()): false,
	}
	for name, set := range places {
		for value, valid := range values {
			c := &messages.Complete{Outcome: messages.Outcome_OK, Changes: new(messages.Changes)}
			set(c, []byte(value))
			if sanitizeOutcome(c); (c.Outcome == messages.Outcome_OK) != valid {
				t.Errorf("%s %q: got %v", name, value, c.Outcome)
			}
		}
	}
	for value, valid := range values {
		for _, m := range []*messages.AppendItems{{Items: [][]byte{[]byte(value)}}, {Checkpoint: []byte(value)}} {
			if err := checkItems(m); (err == nil) != valid {
				t.Errorf("item or checkpoint %q: got %v", value, err)
			}
		}
	}
	c := &messages.Complete{Progress: &messages.Progress{Data: handle}, Failure: &messages.Failure{Args: handle}}
	if sanitizeOutcome(c); c.Progress.Data+c.Failure.Args != "" {
		t.Error("a stored handle was accepted in progress data or a failure")
	}
}

func TestInvalidArtifactsAreDropped(t *testing.T) {
	for text, valid := range map[string]bool{
		`{"a":` + handle + `}`: true, `{"a":1}`: false, `{"a":[` + handle + `]}`: false, handle: false, "null": false, string(missing): false,
	} {
		c := &messages.Complete{Artifacts: []byte(text)}
		if sanitizeOutcome(c); (c.Artifacts != nil) != valid {
			t.Errorf("%q: got %q", text, c.Artifacts)
		}
	}
}
