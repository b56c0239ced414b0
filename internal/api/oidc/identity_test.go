package oidc

import (
	"encoding/json"
	"fmt"
	"testing"
)

func TestEachClaimComesFromTheFirstSourceThatHasIt(t *testing.T) {
	const a, b = `{"preferred_username": "a", "email": "a@", "groups": ["x"]}`, `{"preferred_username": "b", "email": "b@", "groups": ["y"]}`
	for _, c := range []struct{ claim, sources, want string }{
		{"groups", a + "," + b, "a|a@|[x]|true"},
		{"groups", "{}," + b, "b|b@|[y]|true"},
		{"groups", `{"hasgroups": true},` + b, "b|b@|[y]|true"},
		{"groups", `{"hasgroups": true, "groups": []},` + b, "b|b@|[]|true"},
		{"groups", `{"hasgroups": true}, {}`, "refused"},
		{"groups", `{}`, "||[]|false"},
		{"roles", `{"hasgroups": true}`, "||[]|false"},
		{"roles", `{"_claim_names": {"roles": "src1"}}`, "refused"},
	} {
		var sources []map[string]any
		if err := json.Unmarshal([]byte("["+c.sources+"]"), &sources); err != nil {
			t.Fatal(err)
		}
		got := "refused"
		if who, err := identityOf("s", c.claim, sources...); err == nil {
			got = fmt.Sprintf("%s|%s|%v|%t", who.Username, who.Email, who.Groups, who.HasGroups)
		}
		if got != c.want {
			t.Errorf("%+v: got %s", c, got)
		}
	}
}
