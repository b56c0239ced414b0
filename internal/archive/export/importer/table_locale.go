package importer

import (
	"context"
	"strings"

	"github.com/elasticcode/flow/internal/archive/export/csvfile"
	"github.com/elasticcode/flow/internal/archive/export/fieldtype"
)

// survey collects the evidence for one of two ways to read a column.
type survey struct {
	position int
	read     func(string, fieldtype.Locale) (string, error)
	setting  *bool // becomes true for the second way
	flags    [2]string

	only      [2]int // for each way, the first row that cannot be read in the other
	ambiguous error  // for the first cell that has two values
}

// findLocales sets the locale of each column from the options, or else from its own cells.
func (t *table) findLocales(ctx context.Context) error {
	var surveys []*survey
	for _, c := range t.columns {
		c.DayFirst, c.DecimalComma = t.Dates == "dmy", t.Decimal == ","
		if t.Dates == "" && c.HasDates() {
			surveys = append(surveys, &survey{position: c.position, read: fieldtype.ReadDate, setting: &c.DayFirst, flags: [2]string{"--dates mdy", "--dates dmy"}})
		}
		if t.Decimal == "" && c.HasNumbers() {
			surveys = append(surveys, &survey{position: c.position, read: fieldtype.ReadNumber, setting: &c.DecimalComma, flags: [2]string{"--decimal .", "--decimal ,"}})
		}
	}
	err := t.eachRow(ctx, func(row csvfile.Row) (err error) {
		for i := 0; i < len(surveys) && err == nil; i++ {
			err = surveys[i].add(t, row)
		}
		return err
	})
	for _, s := range surveys {
		if *s.setting = s.only[1] != 0; err == nil && s.only == [2]int{} {
			err = s.ambiguous
		}
	}
	return err
}

// add examines a row. It leaves a cell that neither way can read to the conversion.
func (s *survey) add(t *table, row csvfile.Row) error {
	text := strings.TrimSpace(row.Cells[s.position].Text)
	first, firstErr := s.read(text, fieldtype.Locale{})
	second, secondErr := s.read(text, fieldtype.Locale{DayFirst: true, DecimalComma: true})
	if (firstErr == nil) == (secondErr == nil) {
		if firstErr == nil && first != second && s.ambiguous == nil {
			s.ambiguous = t.invalid(row.Number, s.position, "%.60q is ambiguous", text).
				WithHint("pass `%s` if it means %s, or `%s` if it means %s", s.flags[0], first, s.flags[1], second)
		}
		return nil
	}
	way := 0
	if firstErr != nil {
		way = 1
	}
	if other := s.only[1-way]; other != 0 {
		return t.invalid(row.Number, s.position, "%.60q needs `%s`, but row %d needs `%s`", text, s.flags[way], other, s.flags[1-way]).
			WithHint("write the whole column in one way")
	}
	if s.only[way] == 0 {
		s.only[way] = row.Number
	}
	return nil
}
