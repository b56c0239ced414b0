package flow

import (
	"errors"
	"reflect"
	"testing"
	"time"
)

func TestATickWithoutDataGivesAnEmptyInput(t *testing.T) {
	const tick = `"2030-01-02T03:04:05Z"`
	input := func(h Handler, value string) (any, error) {
		functions, _ := functionsOf([]Handler{h})
		in, err := functions[0].input(noBlobs{}, [][]byte{[]byte(value), []byte("{}")})
		if err != nil {
			return nil, err
		}
		return reflect.ValueOf(in).Elem().Interface(), nil
	}
	for _, test := range []struct {
		handler Handler
		want    any
	}{
		{taskOf[struct{}, None](), struct{}{}},
		{taskOf[*struct{}, None](), &struct{}{}},
		{taskOf[[]int, None](), []int(nil)},
		{taskOf[map[string]int, None](), map[string]int(nil)},
		{taskOf[*int, None](), (*int)(nil)},
		{taskOf[string, None](), tick[1 : len(tick)-1]},
		{taskOf[time.Time, None](), time.Date(2030, 1, 2, 3, 4, 5, 0, time.UTC)},
	} {
		if got, err := input(test.handler, tick); err != nil || !reflect.DeepEqual(got, test.want) {
			t.Errorf("got %#v, %v, want %#v", got, err, test.want)
		}
	}
	for value, h := range map[string]Handler{tick: taskOf[int, None](), `"text"`: taskOf[[]int, None]()} {
		if got, err := input(h, value); !errors.Is(err, ErrBadValue) {
			t.Errorf("%s: got %v, %v", value, got, err)
		}
	}
}
