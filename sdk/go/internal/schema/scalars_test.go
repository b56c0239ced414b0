package schema

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"reflect"
	"testing"
	"time"
)

func randomText(random *rand.Rand, parts ...string) (text []byte) {
	for range random.IntN(4) {
		text = append(text, parts[random.IntN(len(parts))]...)
	}
	return text
}

func TestScalarsConvertAsWithEncodingJSON(t *testing.T) {
	random, converted := rand.New(rand.NewPCG(1, 0)), 0
	for range 10000 {
		text := randomText(random, "-", "0", "7", "922337203685477580", "8", ".5", "e1", " ", "true", "false", "null", `"`, `"`, `"a<"`, `\`, "\n", "\x7f", "é", "\xff")
		for _, v := range []any{random.Int(), -random.Int64(), random.IntN(2) == 0, string(text)} {
			got, want := reflect.New(reflect.TypeOf(v)), reflect.New(reflect.TypeOf(v))
			got.Elem().Set(reflect.ValueOf(v))
			for _, v := range []any{v, got.Interface(), reflect.Zero(got.Type()).Interface()} {
				if want, _ := MarshalPlain(v); MarshalScalar(v) != nil && !bytes.Equal(MarshalScalar(v), want) {
					t.Fatalf("got %s, want %s", MarshalScalar(v), want)
				}
			}
			if UnmarshalScalar(text, got.Interface()) {
				if converted++; json.Unmarshal(text, want.Interface()) != nil || !got.Elem().Equal(want.Elem()) {
					t.Fatalf("%q: got %v, want %v", text, got.Elem(), want.Elem())
				}
			}
		}
	}
	if converted < 500 {
		t.Errorf("only %d texts were decoded", converted)
	}
}

// A textEraser overwrites the text that it decodes.
type textEraser struct{}

func (*textEraser) UnmarshalJSON(text []byte) error {
	clear(text)
	return nil
}

func TestUnmarshalAgreesWithADecoder(t *testing.T) {
	type static struct {
		A []int
		B *static
		T time.Time
	}
	type embedded struct{ A []any }
	random := rand.New(rand.NewPCG(1, 0))
	for range 2000 {
		text := randomText(random, `{"A":[1]}`, `{"A":["x"]}`, `{"B":{"A":[2]},"T":"2020-01-02T03:04:05Z"}`, `{"T":"x"}`, `{"A":`, " ", "}", "1", "null")
		for _, v := range []any{static{}, 1.5, map[string][]any{}, struct{ embedded }{}, struct{ B *textEraser }{}} {
			got, want := reflect.New(reflect.TypeOf(v)).Interface(), reflect.New(reflect.TypeOf(v)).Interface()
			d, given := json.NewDecoder(bytes.NewReader(text)), bytes.Clone(text)
			d.UseNumber()
			if err, wantErr := unmarshalPlain(given, got), d.Decode(want); fmt.Sprint(err) != fmt.Sprint(wantErr) || !reflect.DeepEqual(got, want) || !bytes.Equal(given, text) {
				t.Fatalf("%s became %q: got %#v, %v, want %#v, %v", text, given, got, err, want, wantErr)
			}
		}
	}
}
