package literal

import "testing"

func TestWordsFollowTheAnnotation(t *testing.T) {
	for _, c := range []struct{ annotation, word, want string }{
		{"str", "12345", `"12345"`}, {"str", "01234", `"01234"`}, {"str", "1e5", `"1e5"`}, {"str", "None", `"None"`}, {"str", "[1]", `"[1]"`},
		{"str", `"a=b"`, `"a=b"`}, {"str", "'12'", `"12"`}, {`"str"`, "1", `"1"`},
		{"int", "12", "12"}, {"int", "007", "7"}, {"int", "0", "0"}, {"int", "-00", "-0"}, {"int", "1_000", "1000"}, {"int", "x", `"x"`}, {"int", "9223372036854775809", "9223372036854775809"},
		{"float", "5", "5.0"}, {"float", "1e5", "1e5"}, {"float", "nope", `"nope"`}, {"float", "2.50", "2.50"},
		{"bool", "yes", "true"}, {"bool", "0", "false"}, {"bool", "True", "true"}, {"bool", "maybe", `"maybe"`},
		{"Decimal", "0.12345678901234567890123", `"0.12345678901234567890123"`}, {"decimal.Decimal", "1", `"1"`},
		{"datetime.date", "2026-02-03", `"2026-02-03"`}, {"Path", "2026", `"2026"`},
		{"Optional[str]", "None", "null"}, {"Optional[str]", "5", `"5"`}, {"str | None", "null", "null"}, {"None | int", "05", "5"}, {"typing.Union[int, str]", "x5", `"x5"`}, {"int | str", "5", "5"},
		{"list[int]", "[1, 2]", "[1, 2]"}, {"Literal['1', 2]", "1", `"1"`}, {"Literal['1', 2]", "2", "2"}, {"Color", "3", "3"}, {"", "01", `"01"`}, {"", "1", "1"},
		{"Annotated[str, 'a|b']", "7", `"7"`},
	} {
		if got, err := Annotated(c.annotation, c.word); got != c.want || err != nil {
			t.Errorf("%s for %s becomes %s, %v; want %s", c.word, c.annotation, got, err, c.want)
		}
	}
}
