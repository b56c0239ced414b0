package repotest

import (
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func TestCommandPackagesAreSmall(t *testing.T) {
	for _, p := range list(t, "./cmd/...") {
		limit := 45
		if p.short() == "cmd/flowcli" {
			limit = 1
		}
		files, _ := filepath.Glob(p.short() + "/*.go")
		files = slices.DeleteFunc(files, func(name string) bool { return strings.HasSuffix(name, "_test.go") })
		if len(files) > limit {
			t.Errorf("%s has %d source files (limit %d); move one of its jobs to another package", p.short(), len(files), limit)
		}
	}
}

func TestFeatureLevelsAreInOneTable(t *testing.T) {
	const table = "messages/feature.go"
	out, err := exec.Command("git", "grep", "-lE", `^(const |\s+)[lL]evel[A-Z]\w*( +\w+)? += [0-9]+`, "--", "*.go", ":!*_test.go").Output()
	if err != nil {
		t.Fatal(err)
	}
	if files := strings.Fields(string(out)); !slices.Equal(files, []string{table}) {
		t.Errorf("%v declare feature levels, which belong only in %s", files, table)
	}
}
