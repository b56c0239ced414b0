package builtin

import (
	"context"
	"encoding/json"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgtype"
)

const maxRows = 10_000

// sqlType describes how values of a PostgreSQL type are converted.
type sqlType struct {
	oid       uint32   // for a domain, that of its base type
	element   *sqlType // nil unless it is an array
	delimiter byte     // between an array's elements
}

func (t *sqlType) isJSON() bool { return t.oid == pgtype.JSONOID || t.oid == pgtype.JSONBOID }

// sqlTypes converts the parameters and the columns of one statement.
type sqlTypes struct {
	standard *pgtype.Map
	byOID    map[uint32]*sqlType
}

func describeTypes(ctx context.Context, conn *pgconn.PgConn, standard *pgtype.Map, statement *pgconn.StatementDescription) (*sqlTypes, error) {
	s := &sqlTypes{standard, map[uint32]*sqlType{}}
	oids := slices.Clone(statement.ParamOIDs)
	for _, field := range statement.Fields {
		oids = append(oids, field.DataTypeOID)
	}
	for _, oid := range oids {
		if _, err := s.load(ctx, conn, oid); err != nil {
			return nil, err
		}
	}
	return s, nil
}

// load describes a type. It reads the server's catalog only if the driver does not know the type.
func (s *sqlTypes) load(ctx context.Context, conn *pgconn.PgConn, oid uint32) (t *sqlType, err error) {
	if t = s.byOID[oid]; t != nil {
		return t, nil
	}
	t = &sqlType{oid: oid, delimiter: ','}
	var base, element uint32
	if known, ok := s.standard.TypeForOID(oid); !ok {
		const query = "select typbasetype, typelem, typdelim from pg_catalog.pg_type where oid = $1 and (typtype = 'd' or typinput::text = 'array_in')"
		found := conn.ExecParams(ctx, query, [][]byte{strconv.AppendUint(nil, uint64(oid), 10)}, nil, nil, nil).Read()
		if found.Err != nil {
			return nil, found.Err
		}
		if len(found.Rows) == 1 && len(found.Rows[0][2]) == 1 {
			base, element, t.delimiter = parseOID(found.Rows[0][0]), parseOID(found.Rows[0][1]), found.Rows[0][2][0]
		}
	} else if array, ok := known.Codec.(*pgtype.ArrayCodec); ok {
		if element = array.ElementType.OID; element == pgtype.BoxOID {
			t.delimiter = ';'
		}
	}
	if base != 0 {
		t, err = s.load(ctx, conn, base)
	} else if element != 0 {
		t.element, err = s.load(ctx, conn, element)
	}
	s.byOID[oid] = t
	return t, err
}

func parseOID(text []byte) uint32 {
	oid, _ := strconv.ParseUint(string(text), 10, 32) // 0 means no type
	return uint32(oid)
}

// parameter converts a JSON value to PostgreSQL's text form for a type. It returns nil for NULL.
func (s *sqlTypes) parameter(value json.RawMessage, oid uint32) []byte {
	var list []json.RawMessage
	switch t := s.byOID[oid]; {
	case string(value) == "null":
		return nil
	case t.isJSON():
		return value
	case t.oid != pgtype.TextOID && json.Unmarshal(value, &list) == nil:
		return []byte(t.arrayText(list, 1))
	}
	text, _ := plainText(value)
	return append([]byte{}, text...)
}

// maxDimensions is PostgreSQL's limit for arrays.
const maxDimensions = 6

var arrayEscapes = strings.NewReplacer(`\`, `\\`, `"`, `\"`)

// arrayText returns a list as an array. A nested list is another dimension, unless the elements are JSON.
func (t *sqlType) arrayText(list []json.RawMessage, dimension int) string {
	ofJSON := t.element != nil && t.element.isJSON()
	elements := make([]string, len(list))
	for i, element := range list {
		var nested []json.RawMessage
		switch text, _ := plainText(element); {
		case string(element) == "null":
			elements[i] = "NULL"
		case ofJSON:
			elements[i] = `"` + arrayEscapes.Replace(string(element)) + `"`
		case dimension < maxDimensions && json.Unmarshal(element, &nested) == nil:
			elements[i] = t.arrayText(nested, dimension+1)
		default:
			elements[i] = `"` + arrayEscapes.Replace(text) + `"`
		}
	}
	return "{" + strings.Join(elements, string(rune(t.delimiter))) + "}"
}

// rows returns a result's rows as a JSON list of objects.
func (s *sqlTypes) rows(result *pgconn.ResultReader) (json.RawMessage, error) {
	rows, size := []map[string]any{}, 0
	for result.NextRow() {
		row := map[string]any{}
		for i, column := range result.FieldDescriptions() {
			if _, twice := row[column.Name]; twice {
				return nil, invalidf("the result has two columns named %s; rename one with AS", column.Name)
			}
			t := s.byOID[column.DataTypeOID]
			if t == nil { // the table was altered after the statement was prepared
				t = &sqlType{oid: column.DataTypeOID}
			}
			row[column.Name] = s.column(result.Values()[i], t)
			size += len(column.Name) + len(result.Values()[i])
		}
		if rows = append(rows, row); len(rows) > maxRows || size > maxContent {
			return nil, tooLargef("the result is too large (limit %d rows or %d bytes); add LIMIT, or select fewer columns", maxRows, maxContent)
		}
	}
	if _, err := result.Close(); err != nil {
		return nil, err
	}
	return encode(rows)
}

// column converts a value from PostgreSQL's text form. A type without a JSON equivalent stays text.
func (s *sqlTypes) column(text []byte, t *sqlType) any {
	if text == nil {
		return nil
	}
	switch t.oid {
	case pgtype.BoolOID:
		return string(text) == "t"
	case pgtype.Int2OID, pgtype.Int4OID, pgtype.Int8OID, pgtype.Float4OID, pgtype.Float8OID, pgtype.NumericOID, pgtype.JSONOID, pgtype.JSONBOID:
		if json.Valid(text) { // NaN is not
			return json.RawMessage(slices.Clone(text))
		}
	case pgtype.TimestamptzOID:
		var at time.Time
		if s.standard.Scan(t.oid, pgtype.TextFormatCode, text, &at) == nil {
			return at.UTC().Format(time.RFC3339Nano)
		}
	}
	if t.element != nil {
		if _, elements, ok := strings.Cut(string(text), "{"); ok { // this skips bounds such as [0:1]=
			list, _ := s.array(elements, t, 1)
			return list
		}
	}
	return string(text)
}

// array converts the text that follows an array's opening brace. It also returns the text after the
// closing brace.
func (s *sqlTypes) array(text string, t *sqlType, dimension int) (list []any, rest string) {
	list = []any{}
	for text != "" {
		var element any
		switch c := text[0]; {
		case c == '}':
			return list, text[1:]
		case c == t.delimiter:
			text = text[1:]
			continue
		case c == '{' && dimension < maxDimensions:
			element, text = s.array(text[1:], t, dimension+1)
		default:
			var value []byte
			value, text = cutElement(text, t.delimiter)
			element = s.column(value, t.element)
		}
		list = append(list, element)
	}
	return list, ""
}

// cutElement returns the first element of an array's text, or nil for NULL, and the text after it.
func cutElement(text string, delimiter byte) (value []byte, rest string) {
	value = []byte{}
	i, quoted := 0, false
	for ; i < len(text) && (quoted || text[i] != delimiter && text[i] != '}'); i++ {
		if text[i] == '"' {
			quoted = !quoted
			continue
		}
		if text[i] == '\\' && i+1 < len(text) {
			i++
		}
		value = append(value, text[i])
	}
	if text[:i] == "NULL" {
		return nil, text[i:]
	}
	return value, text[i:]
}
