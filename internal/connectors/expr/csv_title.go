package expr

import (
	"slices"
	"strings"
)

// headerBelowTitle returns the line of a table's header if the lines before it look like a title, or
// else 0. Most such texts are also valid tables. It is sure only if a comment sign or an empty line
// separates the title.
func (r csvReader) headerBelowTitle() (line int, sure bool) {
	all, _ := r.read(csvSample) // the caller's own read reports an error
	if r.delimiter != '\n' {
		return headerBelowPadding(all), false
	}
	comment := strings.HasPrefix(r.rest, "# ")
	for last := r.line + csvSample; r.delimiter == '\n' && r.line < last && r.rest != ""; r.delimiter = r.detectDelimiter() {
		r.skipLine()
	}
	records, _ := r.read(csvSample)
	if r.delimiter == '\n' || len(records) < 2 || len(records[0].fields) != len(records[1].fields) || records[0].hasAmount() {
		return 0, false
	}
	separated := records[0].line > r.line
	if comment || records[1].hasAmount() {
		return records[0].line, comment || separated
	}
	if isProse := strings.HasPrefix(records[0].fields[1], " "); isProse && !separated { // as in "Lovelace, Ada"
		return 0, false
	}
	return records[0].line, false
}

// headerBelowPadding finds the header below a title that a spreadsheet has padded with delimiters.
func headerBelowPadding(records []csvRecord) (line int) {
	if len(records) < 2 {
		return 0
	}
	first, widest := records[0], slices.MaxFunc(records, func(a, b csvRecord) int { return a.width() - b.width() })
	if first.width() < widest.width() && (first.width() <= 1 || records[1].blank || !widest.hasAmount()) {
		return widest.line
	}
	return 0
}

// width returns the number of fields without the empty ones at the end.
func (r csvRecord) width() int {
	n := len(r.fields)
	for n > 0 && strings.TrimSpace(r.fields[n-1]) == "" {
		n--
	}
	return n
}

func (r csvRecord) hasAmount() bool { return slices.ContainsFunc(r.fields, amount.MatchString) }
