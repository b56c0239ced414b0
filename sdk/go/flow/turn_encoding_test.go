package flow

import (
	"bytes"
	"math/rand/v2"
	"reflect"
	"testing"
)

// The changes are generated from the types, so a new field needs no edit here.
func TestRandomTurnsEncodeAsWithEncodingJSON(t *testing.T) {
	random, usual := rand.New(rand.NewPCG(1, 0)), 0
	for range 20000 {
		var c changes
		var ofTurn turnChanges
		setRandomly(random, reflect.ValueOf(&c).Elem())
		setRandomly(random, reflect.ValueOf(&ofTurn).Elem())
		for range random.IntN(3) {
			c.Requests = append(c.Requests, new(request))
			setRandomly(random, reflect.ValueOf(c.Requests[len(c.Requests)-1]).Elem())
		}
		got := marshalTurn(&c, &ofTurn)
		if c.turnChanges = &ofTurn; !bytes.Equal(got, mustMarshal(&c)) {
			t.Fatalf("got %s, want %s", got, mustMarshal(&c))
		}
		if c.isUsual() && ofTurn.isUsual() && len(c.Requests) > 0 {
			usual++
		}
	}
	if usual < 1000 {
		t.Errorf("only %d turns were usual", usual)
	}
}

// setRandomly gives v a value that is not zero. Of a struct, it sets only a few fields.
func setRandomly(random *rand.Rand, v reflect.Value) {
	switch kind := v.Kind(); {
	case kind == reflect.Struct:
		for i := range v.NumField() {
			if f := v.Field(i); f.Kind() == reflect.Struct || f.CanSet() && random.IntN(25) == 0 {
				setRandomly(random, f)
			}
		}
	case v.Type() == reflect.TypeFor[raw]():
		v.SetBytes([]byte("[1, 2]"))
	case kind == reflect.String:
		v.SetString([]string{"main.go:7", "<&>", `"`, `\`, "\n", "é\u2028", "\xff"}[random.IntN(7)])
	case kind == reflect.Bool:
		v.SetBool(true)
	case v.CanInt():
		v.SetInt([]int64{-1, 7, 1 << 30}[random.IntN(3)])
	case kind == reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
	case kind == reflect.Map:
		v.Set(reflect.MakeMap(v.Type()))
		v.SetMapIndex(reflect.ValueOf("a"), reflect.Zero(v.Type().Elem()))
	case kind == reflect.Slice:
		for range 1 + random.IntN(2) {
			v.Set(reflect.Append(v, reflect.Zero(v.Type().Elem())))
			setRandomly(random, v.Index(v.Len()-1))
		}
	}
}
