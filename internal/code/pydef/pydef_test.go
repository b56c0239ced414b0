package pydef

import (
	"fmt"
	"testing"
)

func TestParametersAreParsedFromSource(t *testing.T) {
	for source, want := range map[string]string{
		"def f(): pass": "[]",
		"@cached(x=1)\nasync def f(a, /, b: str = 'x,)', *rest: int, c: 'dict[str, int]' = {1: 2}, **more: bool) -> str:\n    def g(z): pass": "[{a 0 false } {b 0 false str} {rest 1 false int} {c 0 true 'dict[str, int]'} {more 2 true bool}]",
		"def f[T](\n    a: str,  # one, (two\n    *,\n    b: Callable[[int], str],\n): ...":                                                   "[{a 0 false str} {b 0 true Callable[[int], str]}]",
		"f = lambda x: x": "[]", "def f(a: str": "[]",
	} {
		if got := fmt.Sprint(Parse(source).Parameters); got != want {
			t.Errorf("%s\nhas %s, want %s", source, got, want)
		}
	}
}

func TestReturnAnnotationIsFoundAfterStringsAndComments(t *testing.T) {
	for source, want := range map[string]string{
		"def f(): return {1: 2}":                   "",
		"def f(a=':)') -> int: pass":               "int",
		"def f(\n  a,  # 1) it's first\n) -> int:": "int",
		"def f[T: (int, str)](a: T) -> list[T]:":   "list[T]",
		"def f() -> Literal['a:b']:\n  return 'a'": "Literal['a:b']",
	} {
		if got := Parse(source).Returns; got != want {
			t.Errorf("%q: got %q, want %q", source, got, want)
		}
	}
}

func TestUnionListsAlternatives(t *testing.T) {
	for annotation, want := range map[string]string{
		"typing.Optional[Union[int, a.B]]": "[{int []} {a.B []} {None []}]",
		"dict[str,int|None] | 'list[A]'":   "[{dict [str int|None]} {'list[A]' []}]",
		"Literal['a|b',']']":               "[{Literal ['a|b' ']']}]",
		"Record<string,A|B> | A[]":         "[{Record [string A|B]} {Array [A]}]",
		"list[int":                         "[{ []}]",
	} {
		if got := fmt.Sprint(AnyLanguage.Union(annotation)); got != want {
			t.Errorf("%s: got %s, want %s", annotation, got, want)
		}
	}
}
