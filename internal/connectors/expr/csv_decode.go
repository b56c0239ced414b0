package expr

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"
	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/unicode"
)

const (
	maxCSVFields = 2_000_000 // in one decoded text
	csvSample    = 20        // records from which the delimiter is detected

	byteOrderMark = "\ufeff"
)

var errTooManyFields = fmt.Errorf("the text has too many fields (limit %d)", maxCSVFields)

// decodeCSV implements csv.decode.
func decodeCSV(args ...ref.Val) ref.Val {
	rows, err := csvRows(args)
	if err != nil {
		return types.NewErr("csv.decode: %v", err)
	}
	return types.NewRefValList(types.DefaultTypeAdapter, rows)
}

func csvRows(args []ref.Val) ([]ref.Val, error) {
	options, err := csvOptionsOf(args[1:], "delimiter", "header", "skip", "encoding")
	if err != nil {
		return nil, err
	}
	text, err := csvText(args[0], options.encoding)
	if err != nil {
		return nil, err
	}
	r := newCSVReader(text, options)
	if line, sure := r.headerBelowTitle(); sure && options.header && (options.skip > 0 || !options.hasSkip) {
		return nil, fmt.Errorf(`the header seems to be on line %d, below a title or comment; set the option {"skip": %d}, or a delimiter`, line, line-1)
	} else if line > 0 && options.header && !options.hasSkip {
		return nil, fmt.Errorf(`the first row may be a title above a header on line %d; set the option {"skip": %d}, or {"skip": 0} if the first row is the header`, line, line-1)
	}
	records, err := r.read(-1)
	if err != nil {
		return nil, err
	}
	for len(records) > 0 && records[len(records)-1].blank { // spreadsheets save the rows that were cleared
		records = records[:len(records)-1]
	}
	if options.header && len(records) > 0 {
		return csvObjects(records[0].fields, records[1:])
	}
	rows := make([]ref.Val, len(records))
	for i, record := range records {
		rows[i] = types.NewStringList(types.DefaultTypeAdapter, record.fields)
	}
	return rows, nil
}

// csvText returns a string as it is, and decodes bytes in the encodings that spreadsheets write.
func csvText(value ref.Val, declared encoding.Encoding) (string, error) {
	if text, ok := value.(types.String); ok {
		if declared != nil {
			return "", errors.New("the option encoding needs bytes; read the file as base64, and use base64.decode")
		}
		return string(text), nil
	}
	raw, ok := value.(types.Bytes)
	var err error
	switch {
	case !ok:
		err = fmt.Errorf("expected a string or bytes, but got the type %s", typeName(value))
	case bytes.HasPrefix(raw, []byte("\xff\xfe")), bytes.HasPrefix(raw, []byte("\xfe\xff")):
		raw, err = unicode.UTF16(unicode.LittleEndian, unicode.ExpectBOM).NewDecoder().Bytes(raw)
	case declared != nil && !bytes.HasPrefix(raw, []byte(byteOrderMark)):
		raw, err = declared.NewDecoder().Bytes(raw)
	case !utf8.Valid(raw):
		raw, err = charmap.Windows1252.NewDecoder().Bytes(raw)
	}
	return string(raw), err
}

// csvObjects returns an object for each record. Missing fields are empty.
func csvObjects(header []string, records []csvRecord) ([]ref.Val, error) {
	hasValue := func(field string) bool { return strings.TrimSpace(field) != "" }
	width := len(header)
	for width > 0 && !hasValue(header[width-1]) { // lines can end with delimiters
		width--
	}
	for _, record := range records {
		for i := width; i < len(record.fields); i++ {
			if hasValue(record.fields[i]) {
				width = i + 1
			}
		}
		if width > len(header) {
			return nil, fmt.Errorf("line %d has %d fields, but the header has %d; check the options delimiter and skip", record.line, width, len(header))
		}
	}
	if width*len(records) > maxCSVFields {
		return nil, errTooManyFields
	}
	names, rows := columnNames(header[:width]), make([]ref.Val, len(records))
	for i, record := range records {
		row := make(map[ref.Val]ref.Val, width)
		for j, name := range names {
			row[name] = types.String("")
			if j < len(record.fields) {
				row[name] = types.String(record.fields[j])
			}
		}
		rows[i] = types.NewRefValMap(types.DefaultTypeAdapter, row)
	}
	return rows, nil
}

// columnNames returns a distinct name for each column. An empty or repeated name gets the column's number.
func columnNames(header []string) []ref.Val {
	names, taken := make([]ref.Val, len(header)), map[string]bool{}
	for i, name := range header {
		if name = strings.TrimSpace(name); name == "" {
			name = fmt.Sprintf("column_%d", i+1)
		}
		for taken[name] {
			name = fmt.Sprintf("%s_%d", name, i+1)
		}
		names[i], taken[name] = types.String(name), true
	}
	return names
}

type csvRecord struct {
	line   int
	fields []string
	blank  bool // it consists of delimiters
}

// csvReader splits text into records. Package encoding/csv rejects a quote in an unquoted field and
// lines that end with CR, and its lenient mode reads the rest of a file into an unclosed field.
type csvReader struct {
	rest      string
	line      int  // of the start of rest
	delimiter byte // a line feed if there is only one column
}

func newCSVReader(text string, options csvOptions) csvReader {
	r := csvReader{rest: strings.TrimPrefix(text, byteOrderMark), line: 1, delimiter: options.delimiter}
	for r.line <= options.skip && r.rest != "" {
		r.skipLine()
	}
	// Excel reads the delimiter from a first line such as sep=;
	if rest, ok := strings.CutPrefix(r.rest, "sep="); ok && strings.IndexAny(rest, "\r\n") == 1 {
		if r.skipLine(); r.delimiter == 0 {
			r.delimiter = rest[0]
		}
	}
	if r.delimiter == 0 {
		r.delimiter = r.detectDelimiter()
	}
	return r
}

// detectDelimiter prefers a delimiter that gives the first records the same number of fields, and
// then the one that gives the most fields.
func (r csvReader) detectDelimiter() byte {
	best, bestScore := byte('\n'), 0
	for _, r.delimiter = range []byte(",;\t|") {
		records, err := r.read(csvSample)
		if len(records) == 0 || len(records[0].fields) == 1 {
			continue
		}
		score := len(records[0].fields)
		if err == nil && !slices.ContainsFunc(records, func(other csvRecord) bool { return len(other.fields) != score }) {
			score += maxCSVFields
		}
		if score > bestScore {
			best, bestScore = r.delimiter, score
		}
	}
	return best
}

// read returns up to limit records, or all of them if limit is negative. It skips empty lines.
func (r csvReader) read(limit int) (records []csvRecord, err error) {
	for total := 0; r.rest != "" && len(records) != limit; r.skipLine() {
		record := csvRecord{line: r.line, blank: true}
		for {
			field, quoted, err := r.field()
			if err != nil {
				return records, err
			}
			if total++; total > maxCSVFields {
				return records, errTooManyFields
			}
			record.fields, record.blank = append(record.fields, field), record.blank && !quoted && strings.TrimSpace(field) == ""
			if r.rest == "" || r.rest[0] == '\r' || r.rest[0] == '\n' {
				break
			}
			r.rest = r.rest[1:]
		}
		if !record.blank || len(record.fields) > 1 {
			records = append(records, record)
		}
	}
	return records, nil
}

// field reads up to the next delimiter or line end. Spaces around a quoted field are ignored.
func (r *csvReader) field() (text string, quoted bool, err error) {
	inside, quoted := strings.CutPrefix(strings.TrimLeft(r.rest, " "), `"`)
	if !quoted {
		return r.unquoted(), false, nil
	}
	end := closingQuote(inside)
	if end < 0 {
		return "", true, fmt.Errorf("line %d has a quoted field without a closing quote", r.line)
	}
	start := r.rest
	text, r.rest = inside[:end], inside[end+1:]
	if strings.TrimSpace(r.unquoted()) != "" { // the quotes are part of the value, as in "Big" box
		if strings.ContainsAny(text, "\r\n"+string(r.delimiter)) {
			return "", true, fmt.Errorf(`line %d has a stray quote; inside a quoted field, write each quote as ""`, r.line)
		}
		r.rest = start
		return r.unquoted(), false, nil
	}
	r.line += strings.Count(text, "\n") + strings.Count(text, "\r") - strings.Count(text, "\r\n")
	return strings.ReplaceAll(text, `""`, `"`), true, nil
}

// closingQuote returns the index of the first quote that is not doubled, or -1.
func closingQuote(text string) int {
	for i := 0; i < len(text); i++ {
		if strings.HasPrefix(text[i:], `""`) {
			i++
		} else if text[i] == '"' {
			return i
		}
	}
	return -1
}

func (r *csvReader) unquoted() (text string) {
	end := 0
	for end < len(r.rest) && r.rest[end] != r.delimiter && r.rest[end] != '\r' && r.rest[end] != '\n' {
		end++
	}
	text, r.rest = r.rest[:end], r.rest[end:]
	return text
}

// skipLine advances past the next CRLF, LF or CR.
func (r *csvReader) skipLine() {
	end := strings.IndexAny(r.rest, "\r\n")
	if end < 0 {
		r.rest = ""
		return
	}
	r.rest = strings.TrimPrefix(strings.TrimPrefix(r.rest[end:], "\r"), "\n")
	r.line++
}
