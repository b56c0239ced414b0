package flow

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/elasticcode/flow/sdk/go/internal/wire"
)

func taskOf[In, Out any](options ...Option) Handler {
	return HandleTask("t.f", func(context.Context, In) (out Out, _ error) { return out, nil }, options...)
}

func TestADeploymentWarnsAboutTypes(t *testing.T) {
	type job struct{ Wait time.Duration }
	type own time.Duration
	for want, h := range map[string]Handler{
		"[t.f: in the input, job.Wait is sent as nanoseconds":       taskOf[job, None](),
		"[t.f: in the input, flow.opaqueMessage is a protobuf":      taskOf[[]*opaqueMessage, None](),
		"[t.f: in the input, fmt.Stringer is an interface":          taskOf[fmt.Stringer, None](),
		"[t.f: in the result, map[float64]int is refused":           taskOf[None, map[float64]int](),
		"[t.A.m: in the actor's state, struct.Last is an interface": methodOf[struct{ Last error }]("t.A.m"),
		"[]": taskOf[map[own]*openMessage, fmt.Stringer](),
	} {
		if a, err := newApp([]Handler{h}); err != nil || !strings.HasPrefix(fmt.Sprint(a.warnings()), want) {
			t.Errorf("got %q, %v, want %s", a.warnings(), err, want)
		}
	}
}

func TestADurationKeepsItsEncoding(t *testing.T) {
	wait := 5 * time.Second
	for by, want := range map[reader]int{anyLanguage: 1, sameProgram: 0} {
		a := quietAttempt()
		if text, err := encodeFor(by, a, "it", &wait, maxValue); string(text) != "5000000000" || len(warningsOf(a)) != want {
			t.Errorf("reader %d: got %s, %v, %q", by, text, err, warningsOf(a))
		}
	}
}

func TestANewCommitDescribesTheEnumsOfItsArguments(t *testing.T) {
	type action int
	a, _ := newApp([]Handler{taskOf[struct{ Do action }, None]()})
	a.setConstants(`{"` + reflect.TypeFor[action]().PkgPath() + `.action":{"Keep":1}}`)
	for _, strict := range []bool{false, true} {
		if text := string(a.manifest(strict)); strings.Contains(text, `x-members\":{\"Keep\":1}`) != strict {
			t.Errorf("strict %t: got %s", strict, text)
		}
	}
}

func strictAttempt() *attempt {
	a := quietAttempt()
	a.runner.hello.Strict = true
	return a
}

func TestANewCommitRefusesADurationThatLeavesTheProgram(t *testing.T) {
	type own time.Duration
	wait := 5 * time.Second
	for name, blobs := range map[string]blobStore{"an attempt": strictAttempt(), "a replay": (&Durable{strict: true}).blobs(), "a client": &clientBlobs{ctx: t.Context()}} {
		if _, err := encode(blobs, "it", &wait, maxValue); !errors.Is(err, ErrBadResult) || !strings.Contains(err.Error(), "type Wait time.Duration") {
			t.Errorf("%s: got %v", name, err)
		}
		for by, value := range map[reader]any{anyLanguage: (*own)(&wait), sameProgram: &wait, sameActor: &wait, nextMethod: &wait} {
			if text, err := encodeFor(by, blobs, "it", value, maxValue); string(text) != "5000000000" {
				t.Errorf("%s, reader %d: got %s, %v", name, by, text, err)
			}
		}
	}
}

// masked writes no digits of its number.
type masked struct{ Number string }

func (masked) MarshalJSON() ([]byte, error) { return []byte(`{"Number":"***"}`), nil }

func TestANewCommitRefusesAValueThatWouldLoseAPart(t *testing.T) {
	type quote struct {
		SKU   string
		cents int
	}
	type cached struct {
		SKU   string
		cents int `json:"-"`
	}
	type stamped struct {
		time.Time
		Note string
	}
	for _, c := range []struct {
		value             any
		forOthers, forOwn string // in the errors; empty if the value is accepted
	}{
		{&quote{"tea", 500}, "quote.cents is unexported", "quote.cents is unexported"},
		{&[]string{"\xff"}, "not valid UTF-8", "not valid UTF-8"},
		{&stamped{time.Unix(1, 0).UTC(), "late"}, "has or embeds", "has or embeds"},
		{&masked{"4242"}, "", "has or embeds"},
		{&quote{SKU: "tea"}, "", ""},
		{&cached{"tea", 500}, "", ""},
	} {
		for by, want := range map[reader]string{anyLanguage: c.forOthers, sameProgram: c.forOwn} {
			if _, err := encodeFor(by, strictAttempt(), "it", c.value, maxValue); (err == nil) != (want == "") || !strings.Contains(fmt.Sprint(err), want) {
				t.Errorf("%T for reader %d: got %v, want %q", c.value, by, err, want)
			}
			if _, err := encodeFor(by, quietAttempt(), "it", c.value, maxValue); err != nil {
				t.Errorf("%T in a commit of 0.7.0: got %v", c.value, err)
			}
		}
	}
}

func TestANewCommitDeclaresNoDurationInInputsOrResults(t *testing.T) {
	type job struct{ Wait time.Duration }
	type own time.Duration
	for want, h := range map[string]Handler{
		"t.f: in the input, job.Wait is sent as nanoseconds": taskOf[job, None](),
		"t.f: in the result, time.Duration is sent":          taskOf[own, []time.Duration](),
		"<nil>": methodOf[job]("t.A.m"),
	} {
		if a, _ := newApp([]Handler{h}); !strings.HasPrefix(fmt.Sprint(a.checkDurations()), want) {
			t.Errorf("got %v, want %s", a.checkDurations(), want)
		}
	}
}

func TestAnOpaqueMessageIsRefusedOnlyWithContent(t *testing.T) {
	var v struct{ Payments []*opaqueMessage }
	if err := decode(noBlobs{}, "it", raw(`{"payments":[{"cents":500}]}`), &v); !errors.Is(err, ErrBadValue) {
		t.Errorf("got %v", err)
	}
	if err := decode(noBlobs{}, "it", raw(`{"payments":[{}],"other":1}`), &v); err != nil {
		t.Fatal(err)
	}
	v.Payments[0].xxx_hidden_Cents = 500
	if _, err := encode(noBlobs{}, "it", v, maxValue); !errors.Is(err, ErrBadResult) {
		t.Errorf("got %v", err)
	}
}

func TestAStateIsRefusedOnlyIfItCannotBeLoaded(t *testing.T) {
	deep := &chain{}
	for range 10_000 {
		deep = &chain{deep}
	}
	for i, v := range []any{deep, &struct{ E error }{ErrPanic}, deep.Next, &struct{ E error }{(*RemoteError)(nil)}, &struct{ V any }{writeOnly(1)}} {
		if _, err := (&state{value: v}).changed(noBlobs{}); errors.Is(err, ErrBadResult) != (i < 2) {
			t.Errorf("state %d: got %v", i, err)
		}
	}
}

func TestNoRetryCanBeRepeated(t *testing.T) {
	options := []Option{NoRetry("A"), Retries(1), NoRetry("B", "A")}
	if c, err := readOptions(onStep, options); string(mustMarshal(c.Policy)) != `{"no_retry":["A","B"],"retries":1}` {
		t.Errorf("got %v, %v", c.Policy, err)
	}
	if a, _ := newApp([]Handler{taskOf[None, None](options...)}); !strings.Contains(string(a.manifest(false)), `{"name":"no_retry","value":"A,B"}]`) {
		t.Errorf("got %s", a.manifest(false))
	}
}

func TestCheckLearnsOfEntriesThatDoNotFit(t *testing.T) {
	a, _ := newApp([]Handler{methodOf[buyer]("t.A.m"), methodOf[buyer]("t.A.n", Uses(StoredMap[int, buyer]("buyers")))})
	for _, c := range [][3]string{
		{"buyers", `[[1,{"ID":1}]]`, `""`},
		{"buyers", `[[1,{}],[2,{"ID":"x"}]]`, `"cannot decode the entry 2 of the map buyers`},
		{"buyers", `[["a",{}]]`, `"cannot decode the map's key`},
		{"other", `[]`, `null`},
	} {
		got, err := a.probe(wire.Call{Function: "?map_misfit", Arguments: [][]byte{raw(`"t.A.m"`), mustMarshal(c[0]), mustMarshal(c[1]), raw("{}")}})
		if !strings.HasPrefix(string(got), c[2]) {
			t.Errorf("%s: got %s, %v", c[1], got, err)
		}
	}
}
