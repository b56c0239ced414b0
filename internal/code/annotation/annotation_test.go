package annotation

import "testing"

func TestAnnotationsAsJSONTypes(t *testing.T) {
	for annotation, want := range map[string]string{
		"int": "integer", "typing.Optional[List[str]]": "string[] null", "Union[int, dict[str, int]]": "integer object", "list[int | str]": "array",
		"Array<number> | null": "number[] null", "number[][]": "number[][]", "Order[]": "array",
		"": "", "Order": "", "int | Order": "", "Optional[Any]": "", "'string'": "", "string | (() => number)": "", "list[": "", "Union[str, int | None]": "",
	} {
		if got := Type(annotation, ""); got != want {
			t.Errorf("%s is %q, want %q", annotation, got, want)
		}
	}
}
