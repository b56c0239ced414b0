package main

import (
	"archive/zip"
	"bytes"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
	"time"
)

func TestEachModuleHasOnlyItsOwnFiles(t *testing.T) {
	files, err := moduleFiles(fstest.MapFS{
		"VERSION": {Data: []byte("1.2.3\n")}, "go.mod": {}, "sdk/python/a.py": {}, "tools/go.mod": {}, "tools/a.go": {}, "a/vendor/b/c.go": {},
		"sdk/go/go.mod": {Data: []byte("module sdk")}, "sdk/go/flow/a.go": {},
		"sdk/go/flownode/go.mod": {}, "sdk/go/flownode/a.go": {},
	}, time.Unix(0, 0))
	check(t, err)
	for folder, want := range map[string][]string{"": {"VERSION", "go.mod", "sdk/python/a.py"}, "/sdk/go": {"flow/a.go", "go.mod"}, "/sdk/go/flownode": {"a.go", "go.mod"}} {
		packed := files[rootModule+folder+"/@v/v1.2.3.zip"]
		archive, err := zip.NewReader(bytes.NewReader(packed), int64(len(packed)))
		check(t, err)
		var got []string
		for _, f := range archive.File {
			got = append(got, strings.TrimPrefix(f.Name, rootModule+folder+"@v1.2.3/"))
		}
		if !slices.Equal(got, want) {
			t.Errorf("module %q has %v, want %v", folder, got, want)
		}
	}
	if list, mod := files[rootModule+"/sdk/go/@v/list"], files[rootModule+"/sdk/go/@v/v1.2.3.mod"]; string(list) != "v1.2.3\n" || string(mod) != "module sdk" {
		t.Errorf("the SDK has the versions %q and the go.mod %q", list, mod)
	}
}
