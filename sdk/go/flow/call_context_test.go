package flow

import (
	"encoding/json"
	"reflect"
	"testing"
)

func TestContextDecodesAsWithEncodingJSON(t *testing.T) {
	for _, text := range []string{
		`{"kind":"plain","snoozes":1}`,
		`{"kind":"method","actor_id":"","state":null}`,
		`{"kind":"method","actor_id":"a\"\\,\u00e9","subject":"ada","tag":"c/1","run_ahead":true,"slow_load":true}`,
		`{"kind":"readonly_method","actor_id":"é:,}","maps":[{"name":"a"},{"name":"b"}],"state": {"tag":"x\\","kind":["}",{}]} ,"memory":1,"unknown":1}`,
	} {
		var got, want callContext
		if err := got.decode([]byte(text)); err != nil || json.Unmarshal([]byte(text), &want) != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s: got %+v, %v, want %+v", text, got, err, want)
		}
	}
}
