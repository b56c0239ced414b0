package flow

import (
	"cmp"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"reflect"
	"strings"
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

// The contexts are generated from the types, so a new field needs no edit here.
func TestRandomContextsDecodeAsWithEncodingJSON(t *testing.T) {
	random, valid := rand.New(rand.NewPCG(1, 0)), 0
	for range 2000 {
		text := []byte(randomContextValue(random, reflect.TypeFor[callContext](), 6))
		var got, want callContext
		err, wantErr := got.decode(text), json.Unmarshal(text, &want)
		if (err == nil) != (wantErr == nil) || err == nil && !reflect.DeepEqual(got, want) {
			t.Fatalf("%s: got %+v, %v, want %+v, %v", text, got, err, want, wantErr)
		}
		if err == nil && got.Turn != nil {
			valid++
		}
	}
	if valid < 500 {
		t.Errorf("only %d contexts had a valid turn", valid)
	}
}

func randomContextValue(random *rand.Rand, t reflect.Type, depth int) string {
	pick := func(texts ...string) string { return texts[random.IntN(len(texts))] }
	var parts []string
	switch kind := t.Kind(); {
	case depth == 0:
	case t == reflect.TypeFor[raw]() || random.IntN(200) == 0:
		return pick(`null`, `1.5`, `"x"`, `{ "a":["}"]}`, `[]`)
	case kind == reflect.Pointer:
		return randomContextValue(random, t.Elem(), depth)
	case kind == reflect.String:
		return pick(`""`, `"a"`, `"é:,}"`, `"\"\\"`)
	case kind == reflect.Bool:
		return pick("true", "false")
	case kind == reflect.Int || kind == reflect.Int64:
		return pick("0", "-1", "7", "1800000000000000")
	case kind == reflect.Slice:
		for range random.IntN(3) {
			parts = append(parts, randomContextValue(random, t.Elem(), depth-1))
		}
		return "[" + strings.Join(parts, pick(",", " , ")) + "]"
	case kind == reflect.Struct:
		for _, field := range reflect.VisibleFields(t) {
			if name, _, _ := strings.Cut(field.Tag.Get("json"), ","); field.IsExported() && random.IntN(3) > 0 {
				parts = append(parts, fmt.Sprintf("%q:%s", cmp.Or(name, strings.ToLower(field.Name)), randomContextValue(random, field.Type, depth-1)))
			}
		}
		return "{" + strings.Join(parts, pick(",", ",", " , ")) + "}"
	}
	return "null"
}
