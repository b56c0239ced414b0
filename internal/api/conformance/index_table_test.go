package conformance

import (
	"fmt"
	"strings"
	"testing"

	"github.com/elasticcode/flow/messages"
)

// The table actor_index evaluates conditions and orders itself. SQLite is the reference for both.
func TestIndexTableAgreesWithAPlainTable(t *testing.T) {
	onNetwork(t, "mixed types", func(n *network) {
		n.control("sockets shop.Cart.put idle.Cart.put")
		var rows []string
		for i, value := range strings.Fields(`"b" 2 -3 true 2.5 "" 9007199254740993 9007199254740992 false "2" "a" 7 "c" -0.5 3 "ab" "😀"`) {
			class, attribute := "shop.Cart", "n"
			if i%4 == 3 {
				class = "idle.Cart"
			} else if i%5 == 0 {
				attribute = "mail"
			}
			state := fmt.Sprintf(`{%q:%s}`, attribute, value)
			n.do(`Actors/Set {class: %s, actor_id: a%d, state: '%s'}`, class, i, state)
			rows = append(rows, fmt.Sprintf("('%s', '%s', %s, '%s')", class, attribute, strings.ReplaceAll(value, `"`, "'"), state))
		}
		selected := func(table, rest string) string {
			r := n.send("Tables/Select", &messages.SelectRequest{Statement: "with plain(class, attribute, value, state) as (values " +
				strings.Join(rows, ", ") + ") select class, attribute, value, state from " + table + " where " + rest})
			if r.failure != "" {
				n.T.Fatalf("%s: %s", rest, r.failure)
			}
			return n.text(r, "rows")
		}
		for _, indexes := range []string{"class = 'shop.Cart' and attribute = 'n'", "class = 'shop.Cart'", "attribute = 'n'", "true"} {
			for _, condition := range []string{"is not null", "= 2", "= '2'", "= 2.5", ">= 2", "> 'a'", "<= 2.5", "< 'b'", "between 1 and '2'", "between 0 and 3", "< 1e999", "< x'00'", "< cast(x'ff' as text)"} {
				for _, order := range []string{"asc", "desc"} {
					rest := indexes + " and value " + condition + " order by value " + order
					if got, want := selected("actor_index", rest), selected("plain", rest); got != want {
						n.T.Errorf("%s:\ngot  %s\nwant %s", rest, got, want)
					}
				}
			}
		}
	})
}
