package table

import (
	"encoding/csv"
	"io"
	"regexp"
	"strings"
	"unicode"
)

// WriteCSV writes rows as CSV. A cell that a spreadsheet would run as a formula gets an apostrophe
// in front, which marks it as text.
func WriteCSV(w io.Writer, rows [][]string) error {
	to := csv.NewWriter(w)
	var cells []string
	for _, row := range rows {
		cells = cells[:0]
		for _, cell := range row {
			if isFormula(cell) {
				cell = "'" + cell
			}
			cells = append(cells, cell)
		}
		if err := to.Write(cells); err != nil {
			return err
		}
	}
	to.Flush()
	return to.Error()
}

var negativeNumber = regexp.MustCompile(`^-[0-9]+(\.[0-9]+)?([eE][-+]?[0-9]+)?$`)

// isFormula reports whether a cell starts like a formula. Spreadsheets may skip leading white space,
// and those for East Asian languages accept the full-width signs too.
func isFormula(cell string) bool {
	trimmed := strings.TrimLeftFunc(cell, func(r rune) bool { return unicode.IsSpace(r) || unicode.IsControl(r) })
	return strings.IndexAny(trimmed, "=+-@＝＋－＠") == 0 && !negativeNumber.MatchString(cell)
}
