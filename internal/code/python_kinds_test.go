package code

import (
	"fmt"
	"os/exec"
	"strings"
	"testing"

	"github.com/elasticcode/flow/internal/code/module"
	runner "github.com/elasticcode/flow/internal/worker/python"
)

func TestPythonReaderFindsKindsAndSettings(t *testing.T) {
	t.Parallel()
	const imports = "from elasticcode import *\n"
	cases := []struct{ code, want string }{
		{imports + "@durable(per='order.id', concurrency=4, rate=None)\nasync def f(order, g):\n  g(); _pure()\n" +
			"@task(no_retry=[ValueError, a.B, 'c'], ordered=True, timelimit=LIMIT)\ndef g():\n  yield\ndef h():\n  def inner(): yield\ndef _pure(): pass",
			"f(order,g) durable per=order.id concurrency=4; g() generator no_retry=ValueError,a.B,c ordered=true timelimit=LIMIT?; h() plain"},
		{"import elasticcode as ec\nfrom elasticcode import readonly as ro\nclass Base:\n  @ec.durable\n  async def pay(self): pass\n" +
			"@ec.actor(name='Cart', expire='90d')\nclass Basket(Base):\n  LIMIT = 3\n  def __init__(self, n=1): pass\n" +
			"  @ec.task(retries=2)\n  def add(self, sku): pass\n  @ro\n  def count(self): pass\n  @property\n  def size(self): pass\n" +
			"  @staticmethod\n  def make(): pass\n  def _own(self): pass\nclass Other:\n  def f(self): pass",
			"Cart.pay(actor_id) durable_method expire=90d; Cart.add(actor_id,sku) method expire=90d retries=2; Cart.count(actor_id) readonly_method expire=90d"},
		{"from other import actor, durable\n@durable\ndef f(): pass\n@actor\nclass A:\n  def g(self): pass", "f() plain"},
		{imports + "@durable\ndef f(): pass", "line 3: f is @durable, so it must be defined with async def"},
		{imports + "@durable\nasync def f(): yield", "line 3: f cannot be a generator"},
		{imports + "def pay(): pass\n@durable\nasync def f():\n  _help()\ndef _help():\n  pay()", "line 7: f is @durable and calls pay directly"},
		{imports + "def pay(): pass\n@durable\nasync def f():\n  await step('pay', lambda: pay())", "pay() plain; f() durable"},
		{imports + "def pay(): pass\n@durable\nasync def f():\n  await step('pay', pay())", "line 5: f is @durable and calls pay directly"},
		{imports + "@readonly\ndef f(): pass", "line 3: f is @readonly, but is not an actor's method"},
		{imports + "class A:\n  @durable\n  async def f(self): pass", "line 4: A.f is @durable, but its class is not an @actor"},
		{imports + "@actor\nclass A:\n  def f(self): yield", "line 4: A.f cannot be a generator"},
		{imports + "@actor\nclass A:\n  @durable\n  @readonly\n  async def f(self): pass", "line 6: A.f cannot be both"},
		{imports + "@actor\nclass A:\n  def f(self, actor_id): pass", "line 4: A.f cannot have a parameter named actor_id"},
		{imports + "@actor\nclass A:\n  def f(): pass", "line 4: A.f needs self"},
		{imports + "@actor\nclass A:\n  items: dict = {}", "line 4: A.items is a mutable class attribute"},
		{imports + "@actor\nclass A:\n  def __init__(self, id): pass", "line 4: A.__init__ requires the argument id"},
		{imports + "@actor\n@dataclass\nclass A:\n  n: int", "line 5: A.n needs a default"},
		{imports + "@actor(name=NAME)\nclass A: pass", "line 2: the name of an @actor must be a valid Python identifier in quotes"},
	}
	for _, c := range cases {
		functions, reason, err := module.DecodeFunctions(module.Module{}, func() ([]byte, error) {
			cmd := exec.CommandContext(t.Context(), "python3", "-I", "-S", "-c", runner.Parser)
			cmd.Stdin = strings.NewReader(c.code)
			return cmd.Output()
		})
		if err != nil {
			t.Fatalf("%s\n%v", c.code, err)
		}
		var found []string
		for i, f := range functions {
			text := fmt.Sprint(signatures(functions[i:i+1]), " ", f.Kind.Word())
			for _, setting := range f.Settings {
				text += " " + setting.Name + "=" + setting.Value + map[bool]string{true: "?"}[setting.Unread]
			}
			found = append(found, text)
		}
		if got := strings.Join(found, "; "); got != c.want && (reason == "" || !strings.HasPrefix(reason, c.want)) {
			t.Errorf("%s\n got %s%s\nwant %s", c.code, got, reason, c.want)
		}
	}
}

func TestPythonReaderFindsBlobTypes(t *testing.T) {
	t.Parallel()
	functions, _, err := module.DecodeFunctions(module.Module{}, func() ([]byte, error) {
		cmd := exec.CommandContext(t.Context(), "python3", "-I", "-S", "-c", runner.Parser)
		cmd.Stdin = strings.NewReader("import elasticcode as ec\nfrom elasticcode import File, Blob as B\nfrom other import Directory\n" +
			"def f(a: File, b: 'B | None', c: ec.Directory, d: Directory, e: bytes, f: list[File], g: Literal['File']): pass")
		return cmd.Output()
	})
	if err != nil || len(functions) != 1 {
		t.Fatal(functions, err)
	}
	var types []string
	for _, p := range functions[0].Parameters {
		types = append(types, p.Type)
	}
	if got, want := strings.Join(types, ","), "file,blob null,directory,,bytes,file[],"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
	if schema := functions[0].InputSchema; !strings.Contains(schema, `"a":{"type":"object","required":["$flow.blob"]}`) || !strings.Contains(schema, `["File"]`) {
		t.Errorf("schema: %s", schema)
	}
}
