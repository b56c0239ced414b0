package pydef

import (
	"fmt"
	"testing"

	"github.com/elasticcode/flow/messages"
)

func TestConvertedFindsAnnotationsThatAreNotJSON(t *testing.T) {
	for source, want := range map[string]string{
		"def f(a: int, b: typing.Optional[list[str]] = DEFAULT) -> None:":               "[] false",
		"@task(retries=1)\nasync def f(\n  a: dict[str, date] = {1: 2},\n  *b: 'X'\n):": "[a b] false",
		"  def f(self: Cart, a: Literal['x'], b=lambda x: y) -> list[Order]: pass":      "[] true",
		"def f(\n  a: str = ')',  # first, or not\n  b: date,\n):":                      "[b] false",
		"function f(a: Date): Order {":                                                  "[] false",
	} {
		parameters, result := Converted(&messages.Function{Source: source, Parameters: []*messages.Parameter{{Name: "a"}, {Name: "b"}}})
		if got := fmt.Sprint(parameters, result); got != want {
			t.Errorf("%q: got %s, want %s", source, got, want)
		}
	}
}

func TestTablesFindsConvertedDataFrames(t *testing.T) {
	for source, want := range map[string]string{
		"@task(convert=True)\ndef f(a: pd.DataFrame, b, *, c: 'DataFrame | None' = None):":    "[a c]",
		"@task(\n  convert = True,\n)\nasync def f(a: dict[str, pandas.DataFrame]):":          "[a]",
		"@task(convert=True)\ndef f(a: pl.DataFrame, b: MyDataFrame, c=pd.DataFrame()): pass": "[]",
		"@task\ndef f(a: pd.DataFrame, convert=True):":                                        "[]",
	} {
		if got := fmt.Sprint(Tables(source)); got != want {
			t.Errorf("%q: got %s, want %s", source, got, want)
		}
	}
}
