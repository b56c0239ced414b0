package root

import (
	"os"
	"strings"
	"testing"

	"github.com/elasticcode/flow/cmd/flowcli/worktree"
)

// Every spelling of a relative path must work, and the rest of the file must stay unchanged.
func TestComposeResolvesRepositoryRelativeToFile(t *testing.T) {
	top, f, _ := shellIn(t)
	const document = "name: shop # gitrepo: .\r\n" +
		"processors:\r\n" +
		"  - {name: größe, gitrepo: <.>, module: a}\r\n" +
		"  - name: b\r\n" +
		"    gitrepo: &here <'../deploy'>  # .\r\n" +
		"  - {name: c, gitrepo: *here}\r\n" +
		"  - {name: d, gitrepo: <\"./\">, description: .}\r\n" +
		"  - {name: e, gitrepo: https://git.example.org/.}\r\n" +
		"workflows: [{name: w, run: a.f, named: {gitrepo: .}}]\r\n"
	want, address := document, `"`+worktree.FileURL(top+"/shop")+`"`
	for _, path := range []string{`<.>`, `<'../deploy'>`, `<"./">`} {
		want = strings.Replace(want, path, address, 1)
	}
	if err := os.MkdirAll("shop/deploy", 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile("shop/deploy/shop.yaml", []byte("\ufeff"+strings.NewReplacer("<", "", ">", "").Replace(document)), 0o600); err != nil {
		t.Fatal(err)
	}
	f.compose = &fakeCompose{plan: somePlan}
	s := newShell(t, f)
	complains(t, s.run("compose", "apply", "shop/deploy/shop.yaml", "--yes"), 2, "line 3", "not in a git repository")
	if _, err := worktree.Git(t.Context(), "shop", "init", "--quiet"); err != nil {
		t.Fatal(err)
	}
	wants(t, s.run("compose", "apply", "shop/deploy/shop.yaml", "--yes"), 0, someLines)
	if got := f.compose.applied.Text; strings.ReplaceAll(got, "\r", "") != strings.ReplaceAll(want, "\r", "") {
		t.Errorf("the network got\n%s\nwant\n%s", got, want)
	}
}
