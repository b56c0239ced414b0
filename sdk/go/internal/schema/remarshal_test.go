package schema

import "testing"

func TestEncodingReusesOnlyEqualText(t *testing.T) {
	for _, text := range []string{"12", "1", "13", "123"} {
		earlier := []byte(text)
		got, err := marshalPlain(12, earlier)
		if err != nil || string(got) != "12" || string(earlier) != text || (&got[0] == &earlier[0]) != (text == "12") {
			t.Errorf("after %s: got %s, %v", text, got, err)
		}
	}
}
