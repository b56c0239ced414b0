package flow

import (
	"encoding/json"
	"errors"
	"reflect"
	"strconv"
	"testing"
)

// A priceList fails to decode a negative version, and changes one above a billion.
type priceList struct {
	Version int
	Rows    []priceRow
}

type priceRow struct {
	ID, N int
	Name  string
}

func (p *priceList) UnmarshalJSON(text []byte) error {
	type plain priceList
	err := json.Unmarshal(text, (*plain)(p))
	if p.Version = min(p.Version, 1e9); p.Version < 0 {
		return errors.New("negative version")
	}
	return err
}

func priceListJSON(rows int) raw {
	var p priceList
	for i := range rows {
		p.Rows = append(p.Rows, priceRow{ID: i, Name: "name" + strconv.Itoa(i)})
	}
	return mustMarshal(p)
}

func BenchmarkWriteWithUnmarshalJSON(b *testing.B) {
	text := priceListJSON(5400)
	for range b.N {
		s, err := loadState(noBlobs{}, reflect.TypeFor[priceList](), text, false)
		if err != nil {
			b.Fatal(err)
		}
		s.value.(*priceList).Version++
		if text, err = s.changed(noBlobs{}); err != nil {
			b.Fatal(err)
		}
	}
}

// BenchmarkStateCheck compares what a method does with its state, and the check that a strict commit adds.
func BenchmarkStateCheck(b *testing.B) {
	type table struct{ Rows []priceRow }
	for _, rows := range []int{10, 500, 5000} {
		text := priceListJSON(rows)
		load := func(b *testing.B) *state {
			s, err := loadState(noBlobs{}, reflect.TypeFor[table](), text, false)
			if err != nil {
				b.Fatal(err)
			}
			return &s
		}
		b.Run("method/"+strconv.Itoa(rows), func(b *testing.B) {
			for range b.N {
				s := load(b)
				s.value.(*table).Rows[0].N++
				if _, err := s.changed(noBlobs{}); err != nil {
					b.Fatal(err)
				}
			}
		})
		b.Run("check/"+strconv.Itoa(rows), func(b *testing.B) {
			value := reflect.ValueOf(load(b).value)
			b.ResetTimer()
			for range b.N {
				if field := (referenceSet{}).repeated(value, "table"); field != "" {
					b.Fatal(field)
				}
			}
		})
	}
}
