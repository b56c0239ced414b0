package flow

import (
	"reflect"
	"strings"
	"testing"
)

func TestTurnReportsSchemasAndDiscardedAnswers(t *testing.T) {
	w := &eventWait{awaited{Event: "go"}, reflect.TypeFor[int](), func(in input) (any, error) { return nil, decode(noBlobs{}, "the answer", in.Value, new(int)) }}
	d := &Durable{answers: map[string][]input{"go": {{Number: 3, Value: raw(`"many"`)}}}, blocked: []*future{{event: w}}}
	d.skipMisfits(w)
	response, _ := d.respond()
	for _, want := range []string{`"discarded":[{"input":3,"reason":"bad_value: cannot decode the answer`, `"schema":"{\"type\":\"integer\"}"`} {
		if !strings.Contains(string(response.Changes), want) {
			t.Errorf("the changes lack %s: %s", want, response.Changes)
		}
	}
}
