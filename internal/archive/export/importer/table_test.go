package importer

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"golang.org/x/text/encoding/unicode"

	"github.com/elasticcode/flow/messages"
)

const accountSchema = `{"properties":{"user":{"type":"string","x-name":"full_name","default":""},"note":{"anyOf":[{"type":"string"},{"type":"null"}],"default":null},
	"total":{"type":"string","format":"decimal","default":"0"},"due":{"type":"string","format":"date","x-constructor":true},"extra":{}},"x-convert":[{"to":"total","from":"cents"}]}`

func importWithSchema(t *testing.T, text string, csv *CSV) (states []string, warnings string, err error) {
	if csv != nil {
		csv.Class, csv.ID = "s.C", "id"
	}
	n := &fakeNetwork{schema: accountSchema}
	_, err = importText(t, text, n, Options{CSV: csv, Force: csv == nil, Warn: func(text string) { warnings += text + "\n" }})
	return n.states, warnings, err
}

func TestSpreadsheetsImportLikeACleanTable(t *testing.T) {
	const clean = "id,user,note,total,due\n01,Zoë,\"a\r\n\"\"b\",1234.50,2027-01-02\n2,,,,2027-01-13\n3,c,\"\",1,\n"
	const moved = `,"cents":{"$flow.moved":"total"}}`
	want := []string{`01{"user":"Zoë","note":"a\r\n\"b","total":"1234.50","due":"2027-01-02"` + moved, `2{"note":null,"due":"2027-01-13"` + moved, `3{"user":"c","note":"","total":"1"` + moved}
	with := func(pairs ...string) string { return strings.NewReplacer(pairs...).Replace(clean) }
	utf16, _ := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(with(",", "\t"))
	for name, text := range map[string]string{
		"clean": clean, "UTF-16": utf16, "UTF-16 without a mark": utf16[2:], "no last newline": strings.TrimSpace(clean),
		"Windows": "\ufeff" + with("\r\n", "\r\n", "\n", "\r\n"), "title": "Total,,\n\n" + clean + ",,,,\n\n", "padded": with(",", ", "),
		"headers": with("id,user", "ID,Full Name"), "empty column": with("\r\n", "\r\n", "\n", ",\n"),
		"German":   "sep=;\n" + with(",", ";", "1234.50", "1.234,50", "2027-01-02", "02.01.2027", "2027-01-13", "13.01.2027"),
		"American": with("1234.50", `"1,234.50"`, "2027-01-02", "1/2/2027", "2027-01-13", "1/13/2027"),
	} {
		if got, _, err := importWithSchema(t, text, new(CSV)); err != nil || !slices.Equal(got, want) {
			t.Errorf("%s: got %s: %v", name, got, err)
		}
	}
}

func TestABadCellIsNamedAndNothingIsWritten(t *testing.T) {
	for text, want := range map[string]string{
		"id,total\n1,1\n\n2,x\n":             `row 4, column 2 (total): "x" is not a number`,
		"id,total\n1,5\n2,\"1,234\"\n":       `row 3, column 2 (total): "1,234" is ambiguous`,
		"id,due\n1,1/1/2027\n2,1/2/2027\n":   "`--dates dmy` if it means 2027-02-01",
		"id,due\n1,13/1/2027\n2,1/13/2027\n": "but row 2 needs `--dates dmy`",
		"id,mail\n1,a\n":                     "row 1, column 2 (mail): class s.C has no field",
		"id,user,full_name\n1,a,b\n":         "column 2 also has the field user",
		"id,user\n1,a\n2,Zo\xeb\n":           "row 3, column 2 (user): the file's encoding",
		"id,us\xebr\n1,a\n":                  "the file's encoding",
		"id,user\n1,\"a\n2,b\n":              "row 2, column 2 (user): the closing quote",
		"id,total,note\n1,1,5,\n":            "the row has 4 cells",
		"id,user\n1,a\n1,b\n":                "repeated from row 2",
		"id,user\n1,a\nid,user\n":            "repeats the header",
		"id,total\n1,1\n,1\n":                "row 3, column 1 (id): the actor's ID is empty",
		"id,\n1,a\n":                         "no header",
		"id\n1.23457E+11\n":                  "rounded",
		"user\na\n":                          "--id",
		"":                                   "empty",
	} {
		got, _, err := importWithSchema(t, text, new(CSV))
		if e, ok := errors.AsType[*messages.Error](err); !ok || !errors.Is(err, messages.Invalid) || !strings.Contains(e.Error()+e.Hint, want) || len(got) > 0 {
			t.Errorf("%q: got %v and %d writes, want %q and none", text, err, len(got), want)
		}
	}
}

func TestFlagsDecideHowColumnsAreRead(t *testing.T) {
	csv := &CSV{Dates: "dmy", Decimal: ",", Columns: map[string]string{"sum": "total", "Mail": ""}}
	got, warnings, err := importWithSchema(t, "id;Sum;due;Mail;extra\n1;1,234;1/2/2027;a;5\n2;;;;6\n", csv)
	if err != nil || !strings.HasPrefix(got[0], `1{"total":"1.234","due":"2027-02-01","extra":"5",`) || strings.Count(warnings, "\n") != 1 || !strings.Contains(warnings, "(extra)") {
		t.Errorf("got %s with the warnings %q: %v", got, warnings, err)
	}
}

func TestPostgresTextIsReadOnlyOnRequest(t *testing.T) {
	const text = "id\tuser\tnote\r\n1\t\"a\\nb\\\\n\\t\\x41\\101\t\\N\n2\t\\\\N\t\n"
	got, warnings, err := importWithSchema(t, text, &CSV{PostgresText: true})
	if err != nil || warnings != "" || !strings.HasPrefix(got[0], `1{"user":"\"a\nb\\n\tAA","note":null,`) || !strings.HasPrefix(got[1], `2{"user":"\\N","note":"",`) {
		t.Errorf("got %s with the warnings %q: %v", got, warnings, err)
	}
	for _, file := range []string{"id,user\n1,C:\\new\n", "id\tuser\n1\t\"C:\\new\"\n"} {
		if got, _, err := importWithSchema(t, file, new(CSV)); err != nil || !strings.HasPrefix(got[0], `1{"user":"C:\\new"`) {
			t.Errorf("%q: got %s: %v", file, got, err)
		}
	}
	if _, _, err := importWithSchema(t, "1\tada\n", new(CSV)); err == nil || !strings.Contains(err.Error(), "option HEADER") {
		t.Errorf("a file without a header: %v", err)
	}
}

func TestADoubtfulCellIsStoredOnlyWithForce(t *testing.T) {
	for file, want := range map[string]string{
		"id\n1\nTotal":              "looks like a total",
		"id\n7.0":                   "reformatted number",
		"id\tuser\n1\tC:\\new\n":    "--postgres-text",
		"id,user\n1,NULL\n":         "only an empty cell is null",
		"id,user\n1,\"NULL\"\n":     "",
		"id,user\n7,a\ntotally,b\n": "",
	} {
		got, _, err := importWithSchema(t, file, new(CSV))
		if want == "" && err != nil || want != "" && (err == nil || !strings.Contains(err.Error(), want) || len(got) > 0) {
			t.Errorf("%q: got %s and %v, want %q", file, got, err, want)
		}
		n := &fakeNetwork{schema: accountSchema}
		if _, err := importText(t, file, n, Options{CSV: &CSV{Class: "s.C", ID: "id"}, Force: true}); err != nil || len(n.states) == 0 {
			t.Errorf("%q with force: got %s: %v", file, n.states, err)
		}
	}
}

func TestLinesThatDoNotFitAreImportedOnlyWithForce(t *testing.T) {
	for state, want := range map[string]string{
		`{"user":"a","note":null,"total":"1.50","extra":[1],"cents":{"$flow.moved":"total"}}`: "",

		`{"cents":5}`:             "",
		`{"later":1}`:             `line 1: the class has no field "later"`,
		`{"full_name":"a"}`:       `stored as "user"`,
		`{"user":1}`:              "is a JSON number",
		`{"total":1.50}`:          `methods store "1.50"`,
		`{"due":"1/2/2027"}`:      "is not a date",
		`{"user":"a","user":"b"}`: "user is repeated",
		`{"cents":5,"total":"1"}`: "both cents and total",
	} {
		n := &fakeNetwork{schema: accountSchema}
		_, err := importText(t, row("0", `"state":{}`)+row("1", `"state":`+state), n, Options{})
		if want == "" && err != nil || want != "" && (!errors.Is(err, messages.Invalid) || !strings.Contains(err.Error(), "line 2") || len(n.states) > 0) {
			t.Errorf("%s: without force, the import stored %s: %v", state, n.states, err)
		}
		got, warnings, err := importWithSchema(t, row("1", `"state":`+state)+row("2", `"state":`+state), nil)
		if state == `{"total":1.50}` { // it gets the marker of its conversion
			state = `{"total":1.50,"cents":{"$flow.moved":"total"}}`
		}
		if err != nil || !slices.Equal(got, []string{"1" + state, "2" + state}) || !strings.Contains(warnings, want) || strings.Count(warnings, "\n") != min(len(want), 1) {
			t.Errorf("%s: got %s with the warnings %q: %v", state, got, warnings, err)
		}
	}
}
