package expr_test

import (
	"strings"
	"testing"
)

func TestCopiedNumbersKeepTheirDigits(t *testing.T) {
	for _, number := range []string{"12345678901234567.89", "1.123456789012345678", "-123456789012345678901234", "1e400", "1e-400"} {
		for _, text := range []string{
			"prev.n", "prev['n']", "prev.?n.orValue(0)", "prev.?x.orValue(prev.n)", "prev.n != 7 ? prev.n : 0", "{'a': [prev.n]}.a[0]",
			"(prev.list + [1])[0]", "prev.list.map(x, x)[0]", "prev.list.filter(x, x != 7)[0]", "prev.list.sortBy(x, x)[0]", "[prev.list].flatten().reverse().slice(0, 1).first()",
			"prev.transformMap(k, v, v).n", "cel.bind(x, prev.n, x)", "prev.?n.optMap(x, x)", "json.decode(json.encode(prev)).n", "json.decode(string(prev.n))",
		} {
			if got := evaluate(t.Context(), "value", text, strings.ReplaceAll(`{"n":N,"list":[N,N]}`, "N", number)); got != number {
				t.Errorf("%s: got %s, want %s", text, got, number)
			}
		}
		if got := evaluate(t.Context(), "template", "{{ prev }}", number); got != `"`+number+`"` {
			t.Errorf("template: got %s, want %s", got, number)
		}
		if got := evaluate(t.Context(), "filter", "7 != item", "[7,"+number+"]"); got != "["+number+"]" {
			t.Errorf("filter: got %s, want %s", got, number)
		}
	}
}

func TestLongNumbersComputeLikeDoubles(t *testing.T) {
	const prev = `{"n":N,"list":[2.5,N,N]}`
	for _, text := range []string{
		"[prev.n + 1.0, 1.0 + prev.n, 2.0 * prev.n, 3.0 / prev.n, 1.0 - prev.n, -prev.n, int(prev.n), uint(prev.n), double(prev.n), type(prev.n) == double]",
		"[1 < prev.n, 2.0 > prev.n, prev.n >= prev.n, 1.5 == prev.n, 1.5 != prev.n, 1.5 in prev.list, prev.n in [1.5], {'n': 1.5, 'list': [2.5, 1.5, 1.5]} == prev, optional.of(1.5) == prev.?n]",
		"[math.round(prev.n), math.abs(prev.n), math.sqrt(prev.n), math.isNaN(prev.n), math.least(prev.list), math.greatest(1, prev.n), math.least(2, 3, prev.n)]",
		"[prev.list.sort(), prev.list.distinct(), sets.contains(prev.list, [1.5]), sets.intersects([1.5], prev.list), '%.2f %s'.format([prev.n, prev.list])]",
		"[prev.list.exists(x, 1.5 == x), prev.list.map(x, 2.0 * x), 2.0 * prev.?n.orValue(0.0), 2.0 * prev.?n.value()]",
	} {
		got := evaluate(t.Context(), "value", text, strings.ReplaceAll(prev, "N", "1.50000000000000000001"))
		if want := evaluate(t.Context(), "value", text, strings.ReplaceAll(prev, "N", "1.5")); got != want || got[0] != '[' {
			t.Errorf("%s:\ngot  %s\nwant %s", text, got, want)
		}
	}
}

func TestDecodedLongNumbersComputeLikeDoubles(t *testing.T) {
	if got := evaluate(t.Context(), "value", "[2.0 * json.decode(prev)]", `"1.50000000000000000001"`); got != "[3.0]" {
		t.Errorf("got %s", got)
	}
}

func TestLongNumbersChangeNoErrorOrLimit(t *testing.T) {
	const long = "1.50000000000000000001"
	for _, text := range []string{"1 + prev.missing", "prev.n * 2", "prev.n + 'a'"} {
		if got, want := evaluate(t.Context(), "value", text, `{"n":`+long+`}`), evaluate(t.Context(), "value", text, `{"n":1.5}`); got != want {
			t.Errorf("%s: got %s, want %s", text, got, want)
		}
	}
	rows := "[" + strings.Repeat(long+",", 29_999) + long + "]"
	if got := evaluate(t.Context(), "value", "size(prev.filter(x, prev != null && x > 1.0))", rows); got != "30000" {
		t.Errorf("got %.200s", got)
	}
}
