package code

import (
	"fmt"
	"os/exec"
	"strings"
	"testing"

	"github.com/elasticcode/flow/internal/code/codetest"
)

func TestNodeJSReaderFindsKindsAndSettings(t *testing.T) {
	t.Parallel()
	if _, err := exec.LookPath("node"); err != nil {
		t.Skip("SKIPPED: there is no Node.js")
	}
	cases := []struct{ code, want string }{
		{"/** Ships.\n * @durable per=order.id keyRate=10/s cron='0 3 * * *' rate=null */\nexport async function f(order) { const g = () => 1; g() }\n" +
			"/** @task retries=3 @readonly */ export function* g() {}\n/** Mail me@durable. */ export const h = () => 1",
			`f(order) durable "Ships." per=order.id key_rate=10/s cron=0 3 * * *; g() generator "" retries=3; h() plain "Mail me@durable."`},
		{"class Base { ping() {} }\n/** @actor expire=90d */\nclass Basket extends Base { items = {}; static LIMIT = 3; constructor(n = 1) { super() }\n" +
			"/** @task retries=2 */ add(sku, {n = 1}) {}\n/** @readonly */ count() {}\n/** @durable */ async pay() {}\n get size() {} _own() {} #own() {} static make() {} }\n" +
			"export { Basket as Cart }; export class Other { f() {} }",
			`Cart.ping(actor_id) method "" expire=90d; Cart.add(actor_id,sku,=n?) method "" expire=90d retries=2; ` +
				`Cart.count(actor_id) readonly_method "" expire=90d; Cart.pay(actor_id) durable_method "" expire=90d`},
		{"/** @actor */\nmodule.exports = class Cart { add() {} }", `Cart.add(actor_id) method ""`},
		{"/** @task alone */ export function f() {}", `f() plain "" alone=true`},
		{"/** @task retries=1 alone expire=1d */ export function f() {}", `f() plain "" retries=1 alone=true expire=1d`},
		{"/** @task alone in its process */ export function f() {}", `f() plain "alone in its process"`},
		{"/** @actor alone run_ahead */ export class A { f() {} }", `A.f(actor_id) method "" alone=true run_ahead=true`},
		{"/** @actor run_ahead alone */ export class A { f() {} }", `A.f(actor_id) method "" run_ahead=true alone=true`},
		{"/** @actor retries=1 run_ahead expire=1d */ export class A { f() {} }", `A.f(actor_id) method "" retries=1 run_ahead=true expire=1d`},
		{"\n/** @durable */ export function f() {}", "line 2: f is durable, so it must be async"},
		{"/** @durable */ export async function* f() {}", "line 1: f is durable, so it cannot be a generator"},
		{"export function pay() {}\n/** @durable */ export async function f() {\nawait pay() }", "line 3: f is durable, and calls pay directly"},
		{"export function pay() {}\n/** @durable */ export async function f() { await step('pay', () => pay()) }", `pay() plain ""; f() durable ""`},
		{"/** @actor */ export class A {\n*f() {} }", "line 2: A.f is a method of an actor, so it cannot be a generator"},
		{"/** @actor */ export class A {\n/** @durable @readonly */ async f() {} }", "line 2: A.f cannot be both"},
		{"/** @actor */ export class A {\nf(actor_id) {} }", "line 2: A.f cannot have a parameter named actor_id"},
		{"/** @actor */ export class A {\nf = () => 1 }", "line 2: A.f is a property"},
		{"/** @actor */ export class A {\nstatic all = [] }", "line 2: A.all is static"},
		{"/** @actor */ export class A {\nconstructor(id) {} }", "line 2: the constructor of the actor A cannot require arguments"},
		{"/** @actor name=B */ export class A {}", "export { NewName as OldName }"},
	}
	files := map[string]string{}
	for i, c := range cases {
		files[fmt.Sprintf("m%d.js", i)] = c.code
	}
	r, s := codetest.NewRepository(t, files), newSource(t)
	for i, c := range cases {
		_, functions, err := s.Inspect(t.Context(), r.Processor(fmt.Sprint("m", i)))
		var found []string
		for j, f := range functions {
			text := fmt.Sprintf("%s %s %q", signatures(functions[j:j+1]), f.Kind.Word(), f.Doc)
			for _, setting := range f.Settings {
				text += " " + setting.Name + "=" + setting.Value
			}
			found = append(found, text)
		}
		if got := strings.Join(found, "; "); err == nil && got != c.want || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s\n got %s %v\nwant %s", c.code, got, err, c.want)
		}
	}
}
