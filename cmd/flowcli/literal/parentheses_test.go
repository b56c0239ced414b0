package literal

import "testing"

func TestUnionInParenthesesConvertsWords(t *testing.T) {
	if got, err := Annotated("(typing.Union[str, bytes])", "5"); got != `"5"` || err != nil {
		t.Errorf(`got %s and %v, want "5"`, got, err)
	}
}
