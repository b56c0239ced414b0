package flow

import (
	"errors"
	"fmt"
	"reflect"
	"strings"
	"testing"
)

type (
	celsius struct {
		C int `json:"c,omitempty"`
	}
	fahrenheit struct {
		F int `json:"f"`
	}
	rankine struct {
		R int `json:"r"`
	}
)

func toFahrenheit(c int) (int, error) {
	if c < -273 {
		return 0, errors.New("too cold")
	}
	return c*9/5 + 32, nil
}

// warming returns a method that adds its input to the state's only field, and returns the sum.
func warming[S any](options ...Option) []Handler {
	return []Handler{HandleMethod("t.Room.warm", func(s *S, _ *Tx, n int64) (int64, error) {
		field := reflect.ValueOf(s).Elem().Field(0)
		field.SetInt(field.Int() + n)
		return field.Int(), nil
	}, options...), HandleActor[S](nil, nil)}
}

func TestConversionsLeaveMarkers(t *testing.T) {
	forward := Convert("f", "c", toFahrenheit)
	converts, back := warming[fahrenheit](forward), warming[celsius](Convert("c", "f", func(f int) (int, error) { return (f - 32) * 5 / 9, nil }))
	chained := warming[rankine](forward, Convert("r", "f", func(f int) (int, error) { return f + 460, nil }))
	expand := strings.NewReplacer("<", `{"$flow.moved":"`, ">", `"}`).Replace
	for _, test := range []struct {
		handlers      []Handler
		before, after string // after is empty if the call stalls
	}{
		{converts, ``, `{"c":<f>,"f":2}`},
		{converts, `{"c":100,"x":1}`, `{"c":<f>,"f":214,"x":1}`},
		{converts, `{"C":100}`, `{"C":<f>,"f":214}`},
		{converts, `{}`, `{"c":<f>,"f":34}`},
		{converts, `{"f":1}`, `{"c":<f>,"f":3}`},
		{chained, `{"c":100}`, `{"c":<f>,"f":<r>,"r":674}`},
		{chained, `{"c":<f>,"f":1}`, `{"c":<f>,"f":<r>,"r":463}`},
		{chained, `{"r":1}`, `{"c":<f>,"f":<r>,"r":3}`},
		{back, `{"c":<f>,"f":212}`, `{"c":102,"f":<c>}`},
		{back, `{"f":<c>}`, `{"c":2,"f":<c>}`},
		{warming[fahrenheit](), `{"c":<f>,"f":1}`, `{"c":<f>,"f":3}`},
		{warming[celsius](), `{"c":<f>,"f":1}`, ``},
		{converts, `{"c":<k>,"k":1}`, ``},
		{converts, `{"c":1,"f":1}`, ``},
		{converts, `{"c":-300}`, ``},
		{converts, `{"c":"warm"}`, ``},
		{warming[fahrenheit](Convert("f", "c", func(c int) (int, error) { return 1 / c, nil })), `{"c":0}`, ``},
		{warming[fahrenheit](Convert("f", "c", func(int) (string, error) { return "", nil })), `{"c":0}`, ``},
	} {
		for _, handlers := range [][]Handler{test.handlers[:1], test.handlers} {
			h, before := newMethodHost(t, handlers...), expand(test.before)
			if before != "" {
				h.states["a"] = aheadState{tag: "first", state: raw(before)}
			}
			if result := h.run("t.Room.warm", "a", 0); (result == "unreadable_state") != (test.after == "") || h.last.State != nil {
				t.Errorf("%s: loading returned %s and wrote %s", before, result, h.last.State)
			}
			h.run("t.Room.warm", "a", 1)
			if h.run("t.Room.warm", "a", 1); string(h.last.State) != expand(test.after) {
				t.Errorf("%s: wrote %s, want %s", before, h.last.State, test.after)
			}
		}
	}
}

func TestInvalidConversionsFailTheDeployment(t *testing.T) {
	for want, options := range map[string][]Option{
		"still has":          {Convert("f", "F", toFahrenheit)},
		"lacks the new":      {Convert("f", "c", toFahrenheit), Convert("c", "k", toFahrenheit)},
		"another conversion": {Convert("f", "c", toFahrenheit), Convert("f", "k", toFahrenheit)},
		"a function":         {Convert[int, int]("f", "c", nil)},
	} {
		if _, err := newApp(warming[fahrenheit](options...)); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestOptionsOfAClassApplyToAllItsMethods(t *testing.T) {
	options := []Option{Convert("f", "c", toFahrenheit), Uses(StoredMap[string, bool]("m"))}
	a := newMethodHost(t, append(warming[fahrenheit](options...), methodOf[fahrenheit]("t.Room.air"))...).runner.app
	f := a["t.Room.air"]
	const want = `{"properties":{"f":{"default":0,"type":"integer"}},"type":"object","x-convert":[{"to":"f","from":"c"}],` +
		`"x-maps":{"m":{"key":{"type":"string"},"value":{"type":"boolean"}}},"x-open":false}`
	if got := a.stateSchema(f); got != want {
		t.Errorf("the schema is %s", got)
	}
	if got := a.settings(a["t.Room.warm"]); got != nil {
		t.Errorf("the settings are %s", got)
	}
	var found fahrenheit
	if err := layoutOf(f.state, "t.Room").decode(noBlobs{}, "the state", raw(`{"c":100}`), &found); err != nil || found.F != 212 {
		t.Errorf("a lookup read %v, %v", found, err)
	}
}

func TestFailuresNameWhatDoesNotFit(t *testing.T) {
	a := newMethodHost(t, warming[celsius]()...).runner.app
	f := a["t.Room.warm"]
	_, ofInput := f.input(noBlobs{}, [][]byte{[]byte(`"a"`), []byte(`"text"`), []byte(`{}`)})
	_, ofState := loadActor(noBlobs{}, a, f, &callContext{State: raw(`{"c":"text"}`)})
	for what, err := range map[string]error{misfitArguments: ofInput, misfitState: ofState} {
		if r := responseOf(nil, err); !errors.Is(err, ErrBadValue) || string(r.Result) != fmt.Sprintf("\n\n{\"misfit\":%q}", what) {
			t.Errorf("%s: got %v with %q", what, err, r.Result)
		}
	}
}

func TestLookupsWarnAboutUnconvertedStates(t *testing.T) {
	l := layout{state: reflect.TypeFor[fahrenheit]()}
	for _, test := range []struct {
		indexed, state string
		warns          bool
	}{
		{"x", `{"c":100}`, true},
		{"f", `{"c":100}`, false},
		{"x", `{"F":1,"other":1}`, false},
		{"x", `{"c":{"$flow.moved":"f"}}`, false},
		{"x", `{}`, false},
	} {
		l.warnIfUnconverted(t.Name(), test.indexed, raw(test.state))
		if _, warned := warnedLayouts.LoadAndDelete(layoutKey{l.state, t.Name()}); warned != test.warns {
			t.Errorf("%+v: warned is %t", test, warned)
		}
	}
}
