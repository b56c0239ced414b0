package tables_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
)

// testedColumn is a column with its domain. Columns of one domain have values in common.
type testedColumn struct{ name, domain string }

// testedColumns has every column that narrows or orders a table, and some that do not.
var testedColumns = map[string][]testedColumn{
	"call": {{"socket", "name"}, {"state", "state"}, {"name", "name"}, {"id", "call"}, {"tracking", "call"}, {"received", "time"}, {"rowid", "rowid"},
		{"flowparent", "call"}, {"error", "error"}, {"priority", "number"}, {"result", "number"}, {"finished", "time"}, {"socket_id", "object"}},
	"event":     {{"socket", "name"}, {"call_id", "call"}, {"tracking", "call"}, {"received", "time"}, {"rowid", "rowid"}, {"attempt", "number"}},
	"dead":      {{"socket", "name"}, {"error", "error"}, {"died", "time"}, {"id", "call"}, {"state", "state"}, {"rowid", "rowid"}},
	"socket":    {{"name", "name"}, {"id", "object"}, {"processor_id", "object"}, {"rowid", "rowid"}, {"enabled", "number"}},
	"processor": {{"name", "name"}, {"id", "object"}, {"rowid", "rowid"}, {"concurrency", "number"}},
}

// generator writes random SELECT statements whose result does not depend on the query plan.
type generator struct {
	*rand.Rand
	values  map[string][]string // SQL literals by domain
	aliases int
	narrow  bool // use only the first two columns of each table, for which calls are counted and not read
}

// scope is the columns that an expression can use, with their aliases.
type scope []testedColumn

func pick[T any](g *generator, choices ...T) T { return choices[g.IntN(len(choices))] }

func (g *generator) oneIn(n int) bool { return g.IntN(n) == 0 }

func (g *generator) table() (from string, columns scope) {
	name := pick(g, "call", "call", "call", "call", "socket", "socket", "dead", "event", "processor")
	g.aliases++
	for i, c := range testedColumns[name] {
		if !g.narrow || i < 2 || c.name == "rowid" && g.oneIn(4) {
			columns = append(columns, testedColumn{fmt.Sprintf("t%d.%s", g.aliases, c.name), c.domain})
		}
	}
	return fmt.Sprintf("%s t%d", name, g.aliases), columns
}

// partner returns a column that is usually of the given domain.
func (g *generator) partner(in scope, domain string) string {
	same := slices.DeleteFunc(slices.Clone(in), func(c testedColumn) bool { return c.domain != domain })
	if len(same) == 0 || g.oneIn(10) {
		same = in
	}
	return pick(g, same...).name
}

// value returns a literal of the domain, often in another case, length or type.
func (g *generator) value(domain string) string {
	v := pick(g, g.values[domain]...)
	if domain == "state" {
		return pick(g, v, v, strings.ToUpper(v), "'running'", "'expired'", "null", "1")
	}
	if domain == "time" && len(v) > 20 && g.oneIn(2) {
		return v[:pick(g, 5, 11, 17, 20, 22, 25, 27)] + pick(g, "'", "Z'", "z'")
	}
	return pick(g, v, v, v, v, v, v, v, strings.ToUpper(v), strings.ToLower(v), v+" || ' '", "cast("+v+" as blob)", "cast("+v+" as integer)",
		pick(g, "null", "''", "12", "12.0", "'12'", "9999", "'nothing'"))
}

func (g *generator) collate() string {
	if g.oneIn(8) {
		return " collate " + pick(g, "nocase", "nocase", "rtrim", "binary")
	}
	return ""
}

func (g *generator) operator(domain string) string {
	if domain == "time" {
		return pick(g, "<", "<=", ">", ">=", "=")
	}
	return pick(g, "=", "=", "=", "=", "=", "=", "<>", "is", "is not", "<", ">=")
}

func (g *generator) condition(in scope, depth int) string {
	c := pick(g, in...)
	switch kind := g.IntN(16); {
	case depth > 0 && kind < 6:
		return "(" + g.condition(in, depth-1) + pick(g, " or ", " or ", " and ") + g.condition(in, depth-1) + ")"
	case depth > 0 && kind == 6:
		from, inner := g.table()
		return fmt.Sprintf("%s %s (select %s%s from %s where %s)", c.name, pick(g, "in", "in", "not in"),
			fmt.Sprintf(pick(g, "%s", "%s", "upper(%s)"), g.partner(inner, c.domain)), g.collate(), from, g.condition(inner, 0))
	case depth > 0 && kind == 7:
		from, inner := g.table()
		return fmt.Sprintf(pick(g, "exists (select 1 from %s where %s)", "not exists (select 1 from %s where %s)", "(select count(*) from %s where %s) > 1"),
			from, g.partner(inner, c.domain)+" = "+c.name+g.collate())
	case kind == 8 || kind == 9:
		return fmt.Sprintf("%s%s %s (%s, %s, %s)", c.name, g.collate(), pick(g, "in", "in", "in", "not in"), g.value(c.domain), g.value(c.domain), g.value(c.domain))
	case kind == 10:
		return c.name + pick(g, " is null", " is not null", " like "+g.value(c.domain)+" || '%'", " like 'AG%'", " glob '2*'", " between "+g.value(c.domain)+" and "+g.value(c.domain))
	}
	return c.name + " " + g.operator(c.domain) + " " + g.value(c.domain) + g.collate()
}

func (g *generator) from() (from string, in scope) {
	from, in = g.table()
	for range pick(g, 0, 0, 0, 0, 1, 1, 1, 2) {
		table, columns := g.table()
		equal := func() string {
			c := pick(g, columns...)
			return c.name + " = " + g.partner(in, c.domain) + g.collate()
		}
		on := pick(g, equal(), equal(), equal()+" or "+equal(), equal()+" and "+g.condition(columns, 0))
		from += pick(g, " join ", " left join ", " right join ", " full join ", " cross join ") + table + " on " + on
		in = append(in, columns...)
	}
	return from, in
}

// statement returns a statement, and whether the order of its rows is defined.
func (g *generator) statement() (text string, ordered bool) {
	g.aliases, g.narrow = 0, g.oneIn(3)
	from, in := g.from()
	if !g.oneIn(6) {
		from += " where " + g.condition(in, 2)
	}
	a, b := pick(g, in...).name, pick(g, in...).name
	direction := pick(g, "", " desc", " desc", " nulls last")
	limit := pick(g, "", fmt.Sprintf(" limit %d", g.IntN(8)), fmt.Sprintf(" limit %d offset %d", g.IntN(8), g.IntN(5)))
	switch g.IntN(8) {
	case 0:
		return "select count(*) from " + from, true
	case 1:
		return fmt.Sprintf("select count(%s), count(distinct %s), min(%s), max(%[3]s) from %s", a, a, b, from), true
	case 2:
		return fmt.Sprintf("select %s, count(*) from %s group by 1%s", a, from, pick(g, "", " having count(*) > 1")), false
	case 3:
		return fmt.Sprintf("select %s from %s order by 1%s%s", a, from, direction, limit), true
	case 4:
		return fmt.Sprintf("select %s, %s from %s order by %[1]s%[4]s%s, 1, 2%s", a, b, from, g.collate(), direction, limit), true
	case 5:
		other, columns := g.table()
		return fmt.Sprintf("select %s collate binary from %s %s select %s from %s where %s", a, from,
			pick(g, "union", "union all", "except", "intersect"), pick(g, columns...).name, other, g.condition(columns, 1)), false
	}
	return fmt.Sprintf("select %s%s, %s from %s", pick(g, "", "", "distinct "), a, b, from), false
}
