package oidc

import (
	"encoding/json"
	"slices"
	"testing"
)

func TestGroupsOfNestedClaims(t *testing.T) {
	var claims map[string]any
	err := json.Unmarshal([]byte(`{
		"groups": ["a", 1, "b"],
		"team": "one",
		"https://example.com/roles": ["named"],
		"realm_access": {"roles": ["realm"]},
		"resource_access": {"flow.example.com": {"roles": ["client"]}},
		"both.roles": ["flat"],
		"both": {"roles": ["nested"]}
	}`), &claims)
	if err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string][]string{
		"groups":                                 {"a", "b"},
		"team":                                   {"one"},
		"https://example.com/roles":              {"named"},
		"realm_access.roles":                     {"realm"},
		"resource_access.flow.example.com.roles": {"client"},
		"both.roles":                             {"flat"},
		"realm_access":                           nil,
		"realm_access.":                          nil,
		"team.roles":                             nil,
		"missing":                                nil,
	} {
		if got := groupsOf(claims, name); !slices.Equal(got, want) {
			t.Errorf("groups of the claim %q: got %q, want %q", name, got, want)
		}
	}
}
