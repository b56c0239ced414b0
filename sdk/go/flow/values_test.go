package flow

import (
	"cmp"
	"context"
	"encoding/json"
	"math/big"
	"reflect"
	"strings"
	"testing"
	"time"
)

// A balance was stored in dollars by an earlier version.
type balance struct{ Cents int }

func (b *balance) UnmarshalJSON(text []byte) error {
	var stored struct{ Cents, Dollars int }
	err := json.Unmarshal(text, &stored)
	b.Cents = cmp.Or(100*stored.Dollars, stored.Cents)
	return err
}

func TestAnUnmarshalerLosesNeitherChangesNorMembers(t *testing.T) {
	type account struct{ B *balance }
	for stored, want := range map[string]string{
		`{"B":{"Dollars":2}}`:       `{"B":{"Cents":201}}`,
		`{"B":{"Cents":2,"New":1}}`: `{"B":{"Cents":3,"New":1}}`,
	} {
		for _, exact := range []bool{false, true} {
			s, err := loadState(noBlobs{}, reflect.TypeFor[account](), raw(stored), exact)
			if err != nil {
				t.Fatal(err)
			}
			s.value.(*account).B.Cents++
			if got, err := s.changed(noBlobs{}); string(got) != want {
				t.Errorf("%s, exact %v: got %s, %v", stored, exact, got, err)
			}
		}
	}

	entry := &mapEntry{value: &balance{201}, stored: raw(`{"Dollars":2}`), loaded: raw(`{"Cents":200}`)}
	tx := &Tx{actor: &actor{}, maps: map[string]*openMap{"m": {entries: map[string]*mapEntry{"k": entry}}}}
	if err := tx.writeMaps(); err != nil || string(tx.actor.changes.Maps["m"][0][1]) != `{"Cents":201}` {
		t.Errorf("the map's writes are %s, %v", tx.actor.changes.Maps, err)
	}
}

func TestAValueWithoutExportedFieldsIsRefused(t *testing.T) {
	type hidden struct{ n int }
	type mixed struct{ n, N int }
	type nested []nested
	for _, v := range []any{nil, None{}, struct{ Named }{}, mixed{n: 1}, nested{}, time.Time{}, big.NewInt(1), File{}, map[int]struct{}{}} {
		if _, err := encode(noBlobs{}, "it", v, maxValue); err != nil {
			t.Errorf("%T: %v", v, err)
		}
	}
	_, sent := encode(noBlobs{}, "it", map[string][]*hidden{}, maxValue)
	_, deployed := newApp([]Handler{HandleTask("t.f", func(_ context.Context, h hidden) (int, error) { return h.n, nil })})
	for _, err := range []error{sent, deployed} {
		if err == nil || !strings.Contains(err.Error(), "hidden.n") {
			t.Errorf("got %v", err)
		}
	}
}

func TestBinaryIDsAndKeysAreRefused(t *testing.T) {
	id := "\xff"
	if got, err := newTarget("t.A.m", &id, 1).arguments(noBlobs{}); err == nil {
		t.Errorf("the arguments are %s", got)
	}
	if _, err := readOptions(onClientCall, []Option{Key(id)}); err == nil {
		t.Error("the key was accepted")
	}
}
