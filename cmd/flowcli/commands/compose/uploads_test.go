package compose

import "testing"

func TestSourcesAreFoundInEveryFormOfAFile(t *testing.T) {
	for _, text := range []string{
		"processors: {empty: , shop: {gitrepo: /shop, commit: 1234567, branch: null}}",
		"processors: [{name: shop, gitrepo: /shop, commit: '1234567', sockets: {a: }}]",
		`{"processors": {"key": {"name": "shop", "gitrepo": "/shop", "commit": "1234567"}}}`,
	} {
		if got := sourcesIn(text); len(got) != 1 || got["shop"].GetGitrepo() != "/shop" || got["shop"].Commit != "1234567" || got["shop"].Branch != "" {
			t.Errorf("%s: got %v", text, got)
		}
	}
}
