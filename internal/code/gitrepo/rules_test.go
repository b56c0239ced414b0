package gitrepo

import "testing"

// No other spelling of an address may bypass a rule.
func TestRulesNormalizeAddresses(t *testing.T) {
	for _, spelling := range []string{
		"https://git.example/team/secret", "https://GIT.example/team/secret.git", "https://git.example:443/team/secret/", "https://git.example//team/secret",
		"https://git.example/x/../team/secret", "https://git.example/team/%73ecret", "https://name:token@git.example/team/secret", "https://git.example/Team/Secret",
		"git@git.example:team/secret", "ssh://git@git.example:22/team/secret.git", "ssh://git.example/team/secret", "https://git.example./team/secret",
	} {
		a, err := parseAddress(spelling)
		if err != nil {
			t.Fatal(err)
		}
		for _, pattern := range []string{"https://git.example/team/secret", "git.example/team/*", "git@git.example:team/secret.git", "*secret", "ssh://GIT.example:22/team/sec*"} {
			if (rules{deny: []string{pattern}}).admit(a) == nil {
				t.Errorf("%s passes, though %s is refused", spelling, pattern)
			}
		}
	}
	for _, c := range []struct {
		pattern, address string
		admitted         bool
	}{
		{"https://git.example/team/*", "https://git.example/team/x.git", true},
		{"https://git.example/team/*", "https://git.example/other/x", false},
		{"https://git.example/team/*", "https://git.example/team/../other/x", false},
		{"https://git.example/team/*", "https://git.example/Team/x", false},
		{"https://git.example/team/*", "git@git.example:team/x", false}, // ssh would use the node's own keys
		{"git.example/team/*", "git@git.example:team/x", true},
		{"git@git.example:*", "git@git.example:team/x", true},
		{"https://*.example/*", "https://evil.test/a.example/x", false},
		{"https://git.example:8443/*", "https://git.example/x", false},
		{"/srv/git/*", "file:///srv/git/x", true},
		{"/srv/git/*", "/srv/git/../other", false},
	} {
		a, err := parseAddress(c.address)
		if err != nil {
			t.Fatal(err)
		}
		if err := (rules{allow: []string{c.pattern}}).admit(a); (err == nil) != c.admitted {
			t.Errorf("%s admits %s: %v, want %v", c.pattern, c.address, err, c.admitted)
		}
	}
}
