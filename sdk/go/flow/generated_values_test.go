package flow

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math"
	"math/big"
	"math/rand/v2"
	"net"
	"net/netip"
	"net/url"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/elasticcode/flow/sdk/go/internal/schema"
	"github.com/elasticcode/flow/sdk/go/internal/wire"
)

type (
	// opaqueMessage and openMessage have the shapes that protoc-gen-go generates.
	opaqueMessage struct {
		xxx_hidden_Cents int32
		sizeCache        int32
	}
	openMessage struct {
		Cents     int32
		sizeCache int32
	}
	stamped struct {
		time.Time
		Note string
	}
	buyer     struct{ ID int }
	seller    struct{ ID int }
	ambiguous struct {
		buyer
		seller
	}
	shadowing struct {
		buyer
		ID int
	}
	indirect  struct{ *buyer }
	partial   struct{ N, n int }
	writeOnly int
	rounded   float64
	folded    string
	defaulted struct {
		N int `json:",omitempty"`
	}
	chain struct{ Next *chain }
)

func (*opaqueMessage) ProtoMessage()           {}
func (*openMessage) ProtoMessage()             {}
func (writeOnly) MarshalText() ([]byte, error) { return []byte("text"), nil }
func (r rounded) MarshalJSON() ([]byte, error) { return fmt.Appendf(nil, "%.1f", r), nil }

func (f *folded) UnmarshalText(text []byte) error {
	*f = folded(strings.ToLower(string(text)))
	return nil
}

func (d *defaulted) UnmarshalJSON(text []byte) error {
	type plain defaulted
	d.N = 3
	return json.Unmarshal(text, (*plain)(d))
}

// A valueKind generates values of one type. It sets *risky for one that may be refused or get a warning.
type valueKind struct {
	t    reflect.Type
	make func(r *rand.Rand, risky *bool) reflect.Value
}

// leaf returns a kind whose first values are safe.
func leaf[T any](safe int, values ...T) valueKind {
	return valueKind{reflect.TypeFor[T](), func(r *rand.Rand, risky *bool) reflect.Value {
		i := r.IntN(len(values))
		*risky = *risky || i >= safe
		return reflect.ValueOf(&values[i]).Elem()
	}}
}

func leaves() (keys, all []valueKind) {
	at := time.Date(2030, 1, 2, 3, 4, 5, 6, time.FixedZone("CET", 3600))
	keys = []valueKind{
		leaf(6, "", "a", "A", "<é😀\x00>", "\ufffd", `\ufffd`, "\xff"), leaf[int64](3, 0, math.MinInt64, 1<<53+1), leaf[uint64](2, 0, math.MaxUint64),
		leaf(2, netip.Addr{}, netip.IPv6Loopback()), leaf[folded](1, "a", "A"), leaf[writeOnly](0, 1, 2),
	}
	return keys, append(slices.Clone(keys),
		leaf(2, false, true), leaf(4, 0, 0.1, 1e21, 5e-324, math.NaN()), leaf[float32](2, 0.1, math.MaxFloat32), leaf(0, 1i),
		leaf(3, nil, []byte{}, []byte{255}), leaf(3, nil, Bytes{}, Bytes{255}), leaf(2, File{}, NewFile("a.txt", []byte("a"))),
		leaf(2, time.Time{}, at, at.In(time.FixedZone("LMT", 3208)), at.AddDate(9000, 0, 0)), leaf(1, 0, 5*time.Second), leaf(1, nil, at.Location()),
		leaf[json.Number](1, "1.10", ""), leaf(1, raw(`{"a":1}`)), leaf(2, net.IPv4(10, 0, 0, 1), net.IP{10, 0, 0, 1}),
		leaf(2, big.NewInt(0), new(big.Int).Lsh(big.NewInt(1), 80)), leaf(0, *big.NewInt(7)), leaf(1, big.NewRat(1, 3)),
		leaf(1, url.URL{Host: "a"}, url.URL{User: url.User("ada")}), leaf(1, nil, errors.New("offline"), error(ErrPanic)),
		leaf[any](5, nil, "a", 7, []any{true}, map[string]any{"a": 0.5}, errors.New("offline"), *big.NewInt(7), partial{1, 2}, &opaqueMessage{xxx_hidden_Cents: 5}),
		leaf(1, &opaqueMessage{sizeCache: 1}, &opaqueMessage{xxx_hidden_Cents: 500}), leaf(1, &openMessage{500, 2}),
		leaf(1, stamped{at, ""}, stamped{at, "lost"}), leaf(1, ambiguous{}, ambiguous{buyer{1}, seller{2}}), leaf(1, shadowing{ID: 1}, shadowing{buyer{1}, 2}),
		leaf(1, indirect{}, indirect{&buyer{1}}), leaf(1, partial{N: 1}, partial{1, 2}), leaf[rounded](1, 0.5, 0.25), leaf(1, defaulted{1}, defaulted{0}), leaf(1, chain{&chain{}}),
	)
}

func drawKind(r *rand.Rand, keys, all []valueKind, depth int) valueKind {
	if depth == 0 {
		return all[r.IntN(len(all))]
	}
	key, first, second := keys[r.IntN(len(keys))], drawKind(r, keys, all, depth-1), drawKind(r, keys, all, r.IntN(depth))
	tags := []reflect.StructTag{"", `json:",omitempty"`, `json:",omitzero"`, `json:"a"`, `json:"A"`}
	tag := tags[r.IntN(len(tags))]
	record := reflect.StructOf([]reflect.StructField{{Name: "A", Type: first.t}, {Name: "B", Type: second.t, Tag: tag}})
	t := []reflect.Type{reflect.PointerTo(first.t), reflect.SliceOf(first.t), reflect.ArrayOf(1, first.t), reflect.MapOf(key.t, first.t), record, record}[r.IntN(6)]
	return valueKind{t, func(r *rand.Rand, risky *bool) reflect.Value {
		v, part := reflect.New(t).Elem(), first.make(r, risky)
		switch kind := t.Kind(); {
		case kind == reflect.Struct:
			v.Field(0).Set(part)
			v.Field(1).Set(second.make(r, risky))
			*risky = *risky || tag == `json:"A"`
		case kind == reflect.Array:
			v.Index(0).Set(part)
		case kind == reflect.Map:
			v.Set(reflect.MakeMap(t))
			v.SetMapIndex(key.make(r, risky), part)
			v.SetMapIndex(key.make(r, risky), first.make(r, risky))
		case r.IntN(8) == 0: // nil
		case kind == reflect.Pointer:
			v.Set(reflect.New(first.t))
			v.Elem().Set(part)
		default:
			v.Set(reflect.Append(v, part, first.make(r, risky)))
		}
		return v
	}}
}

// shown describes a value with its unexported fields. It ignores only the changes that the reference lists.
func shown(v reflect.Value) string {
	if v.CanInterface() {
		switch x := v.Interface().(type) {
		case time.Time:
			return x.UTC().String() + x.Format("-07:00:00")
		case net.IP:
			return x.String()
		case json.Number:
			return string(x)
		}
	}
	var parts []string
	switch v.Kind() {
	case reflect.Pointer, reflect.Interface:
		if v.IsNil() {
			return "nil"
		}
		return shown(v.Elem())
	case reflect.Slice, reflect.Array:
		for i := range v.Len() {
			parts = append(parts, shown(v.Index(i)))
		}
	case reflect.Map:
		for key, value := range v.Seq2() {
			parts = append(parts, shown(key)+":"+shown(value))
		}
		slices.Sort(parts)
	case reflect.Struct:
		if v.Type() == reflect.TypeFor[File]() && v.IsZero() {
			return "nil"
		}
		for i := range v.NumField() {
			if v.Type().Field(i).Name != "sizeCache" {
				parts = append(parts, shown(v.Field(i)))
			}
		}
	default:
		return fmt.Sprintf("%#v", v)
	}
	if parts == nil {
		return "nil"
	}
	return fmt.Sprint(parts)
}

// quietAttempt returns an attempt that has ended, so that its warnings reach only its runner's set.
func quietAttempt() *attempt {
	return &attempt{ended: true, runner: &runner{client: new(Client), hello: wire.Hello{MaxResult: maxValue}}}
}

func warningsOf(a *attempt) (all []string) {
	for problem := range a.runner.client.warnings.reported.Range {
		all = append(all, problem.(string))
	}
	return all
}

// valuePositions has functions that send the value behind a pointer, and return a pointer to what arrives.
func valuePositions(t *testing.T) map[string]func(*attempt, reflect.Value) (any, error) {
	read := func(a *attempt, like reflect.Value, text []byte) (any, error) {
		got := reflect.New(like.Type().Elem()).Interface()
		return got, decode(a, "it", text, got)
	}
	return map[string]func(*attempt, reflect.Value) (any, error){
		"input": func(a *attempt, v reflect.Value) (any, error) {
			list, err := target{socket: "t.f", input: v.Interface()}.arguments(a)
			if err != nil {
				return nil, err
			}
			in := v.Type().Elem()
			return (&function{in: in, fields: schema.Fields(in)}).input(a, [][]byte{list[0], list[1]})
		},
		"result": func(a *attempt, v reflect.Value) (any, error) {
			text, err := a.result(v.Interface(), nil)
			if err != nil {
				return nil, err
			}
			return read(a, v, text)
		},
		"state": func(a *attempt, v reflect.Value) (any, error) {
			box := reflect.New(reflect.StructOf([]reflect.StructField{{Name: "V", Type: v.Type().Elem()}}))
			box.Elem().Field(0).Set(v.Elem())
			text, err := (&state{value: box.Interface()}).changed(a)
			if err != nil {
				return nil, err
			}
			loaded, err := loadState(a, box.Type().Elem(), text, false)
			if err != nil {
				t.Errorf("the state %s was committed: %v", text, err)
			}
			return reflect.ValueOf(loaded.value).Elem().Field(0).Addr().Interface(), err
		},
		"entry": func(a *attempt, v reflect.Value) (any, error) {
			tx := &Tx{attempt: a, actor: &actor{}, maps: map[string]*openMap{"m": {entries: map[string]*mapEntry{"k": {value: v.Interface()}}}}}
			if err := tx.writeMaps(); err != nil {
				return nil, err
			}
			got, err := read(a, v, tx.actor.changes.Maps["m"][0][1])
			if err != nil && warningsOf(a) == nil {
				t.Errorf("an entry was committed without a warning: %v", err)
			}
			return got, err
		},
	}
}

func TestNoGeneratedValueChangesSilently(t *testing.T) {
	keys, all := leaves()
	positions, outcomes := valuePositions(t), map[string]int{}
	for seed := uint64(0); seed < 2000 && !t.Failed(); seed++ {
		r := rand.New(rand.NewPCG(seed, 108))
		kind := drawKind(r, keys, all, r.IntN(4))
		for range 5 {
			v, risky := reflect.New(kind.t), checkExported("it", kind.t) != nil
			v.Elem().Set(kind.make(r, &risky))
			for _, name := range slices.Sorted(maps.Keys(positions)) {
				a, outcome := quietAttempt(), "unchanged"
				got, err := positions[name](a, v)
				if err != nil {
					outcome = "refused"
				} else if slices.ContainsFunc(warningsOf(a), func(w string) bool { return !strings.Contains(w, "nanoseconds") }) {
					outcome = "warned"
				} else if arrived := shown(reflect.ValueOf(got)); arrived != shown(v) {
					t.Errorf("seed %d, %s: the %v %s arrived as %s", seed, name, kind.t, shown(v), arrived)
				}
				if outcomes[outcome]++; outcome != "unchanged" && !risky {
					t.Errorf("seed %d, %s: the %v %s is safe, but got %v %q", seed, name, kind.t, shown(v), err, warningsOf(a))
				}
			}
		}
	}
	t.Log(outcomes)
}

func checkKeys[K comparable](t *testing.T, safe int, keys ...K) {
	t.Helper()
	for i, key := range keys {
		if k, err := encodeKey(key); (err == nil) != (i < safe) {
			t.Errorf("%#v: got %v", key, err)
		} else if err == nil {
			if got, err := decodeKey[K](k.text); got != key {
				t.Errorf("%#v arrived as %#v, %v", key, got, err)
			}
		}
	}
}

func TestAKeyArrivesEqualOrIsRefused(t *testing.T) {
	checkKeys[folded](t, 3, "", "A", "[\x00😀", "\xff")
	checkKeys[uint64](t, 1, math.MaxInt64, math.MaxInt64+1)
	checkKeys(t, 1, [2]writeOnly{math.MinInt, 1})
	checkKeys(t, 0, partial{1, 2})
	checkKeys[any](t, 0, 1, 0.5)
	checkKeys(t, 0, time.Time{})
}
