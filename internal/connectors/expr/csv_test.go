package expr_test

import (
	"encoding/json"
	"math/rand/v2"
	"strings"
	"testing"
)

func jsonOf(value any) string {
	text, _ := json.Marshal(value)
	return string(text)
}

func TestCSVIsReadAsPeopleSaveIt(t *testing.T) {
	const plain = `[{"a":"1","b":"2"}]`
	for name, c := range map[string]struct{ text, want string }{
		"LF":                               {"a,b\n1,2\n", plain},
		"CRLF and a byte order mark":       {"\ufeff\"a\",b\r\n1,2\r\n", plain},
		"CR and no last line end":          {"a,b\r1,2", plain},
		"tabs":                             {"a\tb\n1\t2", plain},
		"pipes":                            {"a|b\n1|2", plain},
		"a line for Excel":                 {"sep=:\r\na:b\r\n1:2", plain},
		"empty lines and rows":             {"\na,b\n\n1,2\n  \n,\n,\n", plain},
		"delimiters at the end":            {"a,b,,\n1,2,,,\n", plain},
		"spaces":                           {"a , \"b\"\n1, \"2\" \n", plain},
		"decimal commas":                   {"price, net;n\n1,50;2\n3;4", `[{"n":"2","price, net":"1,50"},{"n":"4","price, net":"3"}]`},
		"one column":                       {"price\n1,50\n\"\"", `[{"price":"1,50"},{"price":""}]`},
		"quotes":                           {"a,b\n\"x,\"\"y\"\"\r\nz\",5\" disk", `[{"a":"x,\"y\"\r\nz","b":"5\" disk"}]`},
		"short and cleared rows":           {"a,b\n,\n007", `[{"a":"","b":""},{"a":"007","b":""}]`},
		"empty and repeated names":         {",a,a,\n0,1,2,3", `[{"a":"1","a_3":"2","column_1":"0","column_4":"3"}]`},
		"a value that starts with a quote": {"a\tb\n1\t\"Big\" box", `[{"a":"1","b":"\"Big\" box"}]`},
		"one column with commas":           {"name\nA, B\nC, D", `[{"name":"A, B"},{"name":"C, D"}]`},
		"only a header":                    {"a,b\n", "[]"},
		"nothing":                          {"", "[]"},
	} {
		if got := evaluate(t.Context(), "value", "csv.decode(prev)", jsonOf(c.text)); got != c.want {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
	for _, encoded := range []string{"é\n€", "\xe9\n\x80", "\xff\xfe\xe9\x00\n\x00\xac\x20", "\xfe\xff\x00\xe9\x00\n\x20\xac"} {
		if got := evaluate(t.Context(), "value", "csv.decode(base64.decode(prev))", jsonOf([]byte(encoded))); got != `[{"é":"€"}]` {
			t.Errorf("%q: got %s", encoded, got)
		}
	}
	if got := evaluate(t.Context(), "value", `csv.decode(prev, {"skip": 1, "header": false, "delimiter": ";"})`, `"Report \"May\n1,5;2\n3"`); got != `[["1,5","2"],["3"]]` {
		t.Errorf("with options: got %s", got)
	}
}

func TestCSVIsWritten(t *testing.T) {
	for _, c := range []struct{ text, prev, want string }{
		{"csv.encode(prev)", `[{"b":1,"a":"x,\"y\""},{"c":null,"b":[true]}]`, "a,b,c\r\n\"x,\"\"y\"\"\",1,\r\n,[true],\r\n"},
		{`csv.encode(prev, ["b", "a"])`, `[{"a":12345678901234567890.12,"b":1.5,"c":0}]`, "b,a\r\n1.5,12345678901234567890.12\r\n"},
		{`csv.encode(prev, ["b", "a"])`, `[]`, "b,a\r\n"},
		{`csv.encode(prev, {"escape_formulas": true, "keep_numbers": true})`, `[["-2.50","-2+3","+49"]]`, "-2.50,'-2+3,'+49\r\n"},
		{`csv.encode(csv.decode(b"a\n\xb3", {"encoding": "windows-1250"}))`, "0", "a\r\nł\r\n"},
		{"csv.encode(prev)", `[]`, ""},
		{"csv.encode([[timestamp(prev), false]])", `"2026-01-01T00:00:00Z"`, "2026-01-01T00:00:00Z,false\r\n"},
		{`csv.encode(prev, {"header": false, "delimiter": ";", "bom": true})`, `[{"a":"é","b":"=1"}]`, "\ufeffé;'=1\r\n"},
		{"csv.encode(prev)", `[["=1+1","@a","+49","-2+3"," =1","＝1"]]`, "'=1+1,'@a,'+49,'-2+3,' =1,'＝1\r\n"},
		{"csv.encode(prev)", `[{"=a":"b"}]`, "'=a\r\nb\r\n"},
		{"csv.encode(prev)", `[[-1,"-2.50","-1e3","a=b"]]`, "-1,-2.50,-1e3,a=b\r\n"},
		{`csv.encode(prev, {"keep_numbers": true})`, `[["-2,50","=1"]]`, "\"-2,50\",'=1\r\n"},
		{`csv.encode(prev, {"escape_formulas": false})`, `[["=1+1","+49"]]`, "=1+1,+49\r\n"},
		{`csv.encode(prev, {"escape_formulas": true})`, `[["-2.50"]]`, "'-2.50\r\n"},
		{`csv.encode(prev, ["a", "b"])`, `[{"a":1},{"b":null}]`, "a,b\r\n1,\r\n,\"\"\r\n"},
		{`csv.encode(prev, ["a", "b"])`, `[[1,2]]`, "a,b\r\n1,2\r\n"},
		{`csv.encode(prev, {"columns": ["a", "b"], "check_columns": false})`, `[{"a":1}]`, "a,b\r\n1,\r\n"},
		{`csv.encode(prev, {"escape_formulas": true})`, `[["=1+1","@a",-1,"a=b"]]`, "'=1+1,'@a,-1,a=b\r\n"},
	} {
		if got := evaluate(t.Context(), "value", c.text, c.prev); got != jsonOf(c.want) {
			t.Errorf("%s: got %s, want %q", c.text, got, c.want)
		}
	}
}

func TestCSVErrorsNameTheirCause(t *testing.T) {
	for _, c := range []struct{ text, prev, want string }{
		{"csv.decode(prev)", `"a,b\n\"x\ny\",2\n1,2,3"`, "line 4 has 3 fields, but the header has 2"},
		{"csv.decode(prev)", `"a,b\r\n1,\"2\r\n3,4"`, "line 2 has a quoted field without a closing quote"},
		{"csv.decode(prev)", `"a,b\n1,\"x\n2,y\n3,12\" single"`, "line 2 has a stray quote"},
		{"csv.decode(prev)", `"# Export\na,b\nx,y"`, `{"skip": 1}`},
		{"csv.decode(prev)", `"Report\n\na;b\nx;1,5"`, "on line 3"},
		{`csv.decode(b"", {"encoding": "ansi"})`, "0", "unknown encoding"},
		{`csv.encode(prev, {"columns": ["totl"], "check_columns": true})`, `[{"total":1}]`, `no row has the column "totl"; the rows have ["total"]`},
		{`csv.encode(prev, ["totl"])`, `[{"total":1}]`, `no row has the column "totl"; the rows have ["total"]; if the column is optional`},
		{"csv.decode(prev)", "{}", "expected a string or bytes, but got the type map"},
		{"csv.decode(prev)", jsonOf(strings.Repeat("a,", 2000) + strings.Repeat("\n1", 1001)), "too many fields (limit 2000000)"},
		{`csv.decode(prev, {"seperator": ";"})`, `""`, "unknown option seperator; the options are delimiter, header, skip"},
		{`csv.decode(prev, {"delimiter": ""})`, `""`, "one ASCII character"},
		{`csv.encode(prev, {"header": "no"})`, "[]", "header must be true or false"},
		{"csv.encode(prev, [1])", "[]", "list of one or more names"},
		{"csv.encode(prev)", "{}", "expected a list of rows"},
		{"csv.encode(prev)", "[[], 1]", "row 1 has the type int"},
		{"csv.encode([lists.range(17).map(i, prev)])", jsonOf(strings.Repeat("x", 1<<20)), "too large"},
	} {
		if got := evaluate(t.Context(), "value", c.text, c.prev); !strings.Contains(got, c.want) {
			t.Errorf("%s: got %.200s, want %s", c.text, got, c.want)
		}
	}
}

func TestWrittenCSVIsReadBack(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	var tables [][]map[string]string
	for range 500 {
		columns, rows := []string{"a", "b;c", "d"}[:1+random.IntN(3)], []map[string]string{}
		for range random.IntN(4) {
			row := map[string]string{}
			for _, name := range columns {
				row[name] = ""
				for range random.IntN(3) {
					row[name] += []string{"x", ",", ";", "|", "\t", `"`, " ", "\r", "\n", "é"}[random.IntN(10)]
				}
			}
			rows = append(rows, row)
		}
		tables = append(tables, rows)
	}
	const changed = `prev.filter(rows, csv.decode(csv.encode(rows)) != rows || csv.decode(csv.encode(rows, {"delimiter": ";", "bom": true})) != rows)`
	if got := evaluate(t.Context(), "value", changed, jsonOf(tables)); got != "[]" {
		t.Errorf("these tables changed: %.1000s", got)
	}
}

func TestCSVHandlesAHundredThousandRows(t *testing.T) {
	text := "id,name\r\n" + strings.Repeat("1,Ada\r\n", 100_000)
	if got := evaluate(t.Context(), "value", "csv.encode(csv.decode(prev))", jsonOf(text)); got != jsonOf(text) {
		t.Errorf("got %.200s", got)
	}
}

func TestAPossibleTitleNeedsTheOptionSkip(t *testing.T) {
	for text, want := range map[string]string{
		"March sales,,\r\n,,\r\nid,name,amount\r\n1,Ada,12.50": "line 3",
		"Sales;March;\nid;name;amount\n1;Ada;2":                "line 2",
		",Sales,\nid,name,amount\n1,Ada,2":                     "line 2",
		"\t\nid\t2030\n1\t2":                                   "line 2",
		"a,,\n1,2,3":                                           "line 2",
		"Staff\nname,city\nAda,Rome":                           "line 2",
		"address\nMain St,north\nElm St,12":                    "line 2",
		"#tags\na,b\nc,d":                                      "line 2",
		"name\nLovelace, Ada\nHopper, Grace":                   "",
		"price\n1,50\n2,25":                                    "",
		"a,,\n1,,":                                             "",
		",a\nx,y":                                              "",
		"a,b,\n1,2,3":                                          "",
	} {
		confirmed := evaluate(t.Context(), "value", `csv.decode(prev, {"skip": 0})`, jsonOf(text))
		if confirmed[0] != '[' {
			t.Errorf("%q with skip: got %s", text, confirmed)
		}
		got := evaluate(t.Context(), "value", "csv.decode(prev)", jsonOf(text))
		if want == "" && got != confirmed || want != "" && !strings.Contains(got, "may be a title above a header on "+want) {
			t.Errorf("%q: got %s, want %q", text, got, want)
		}
	}
}

func TestOneColumnCanHaveValuesWithCommas(t *testing.T) {
	if got := evaluate(t.Context(), "value", `csv.decode(prev, {"skip": 0})`, `"address\nMain St,north\nElm St,12"`); got != `[{"address":"Main St,north"},{"address":"Elm St,12"}]` {
		t.Errorf("got %s", got)
	}
}
