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
